using Actors.Server.Leader.Writing;
using Actors.Server.RegionLog;
using Actors.State;
using Xunit;

namespace Actors.Server.Tests.Leader;

public sealed class IndexAdvanceTests
{
    [Fact]
    public void The_event_is_written_once_when_it_is_needed()
    {
        var advance = new IndexAdvance(new RegionLogOptions { Region = "global", Server = "server-1" });
        Assert.Null(advance.Take(RegionState.Empty));

        advance.IsNeeded = true;

        Assert.NotNull(advance.Take(RegionState.Empty));
        Assert.Null(advance.Take(RegionState.Empty));
    }
}
