using Actors.Machine;
using Xunit;

namespace Actors.Drivers.Tests;

public sealed class FileSystemUseTests
{
    [Theory]
    [InlineData(250, 210, 40, 0.5)]
    [InlineData(100, 5, 0, 1)]
    [InlineData(0, 0, 0, 0)]
    public void Reserved_blocks_are_neither_used_nor_available(int total, int free, int available, double share) =>
        Assert.Equal(share, FileSystemUse.Share(total, free, available));
}
