using Actors.Deploy.Databases;

namespace Actors.Cli.Tests.Deploy;

public sealed class StandbyConnectionSpecs
{
    [Theory]
    [InlineData(0, 45)]
    [InlineData(2, 22)]
    [InlineData(3, 15)]
    [InlineData(50, 5)]
    public void Pools_leave_room_for_successors(int instances, int size) =>
        Assert.Equal($";Cancellation Timeout=-1;Keepalive=2;Maximum Pool Size={size}", StandbyConnections.OptionsFor(instances));
}
