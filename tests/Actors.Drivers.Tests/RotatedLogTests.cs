using Actors.Machine;
using Actors.Testing;
using Xunit;

namespace Actors.Drivers.Tests;

public sealed class RotatedLogTests
{
    [Fact]
    public void A_first_copy_that_was_interrupted_is_not_doubled()
    {
        using var folder = new TemporaryFolder("logs-");

        Copy("line 1\n"u8);
        Copy("line 1\nline 2\n"u8);

        Assert.Equal("line 1\nline 2\n", File.ReadAllText(folder.At("web.stdout.0")));

        void Copy(ReadOnlySpan<byte> output)
        {
            using var log = new RotatedLog(folder.Path, "web.stdout", new LogLimits(), folder.At("position"));
            log.EnsureCheckpoint();
            log.Write(output);
        }
    }
}
