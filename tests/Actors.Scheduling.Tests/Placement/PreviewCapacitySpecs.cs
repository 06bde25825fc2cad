using Actors.Contracts.Operators;
using Actors.Scheduling.Tests.Support;

namespace Actors.Scheduling.Tests.Placement;

public sealed class PreviewCapacitySpecs
{
    private const string Previews = "shop-previews";

    [Theory]
    [InlineData(Previews, "default", true)]
    [InlineData(Previews, Previews, false)]
    [InlineData("default", "default", false)]
    [InlineData("default", Previews, false)]
    public void With_the_default_settings_only_previews_make_room_and_only_for_other_jobs(string ofRunning, string ofNew, bool isPlaced)
    {
        var region = new Region();
        var home = new Namespace { Name = Previews, Previews = new PreviewPolicy("shop", Max: 2, TimeSpan.FromHours(1)) };
        region.Append("operator", new NamespaceApplied(home, "", region.Now));
        region.Add(Any.Node(1, memory: 1000));
        var running = region.Register(Any.Job("shop-pr-1", memory: 800) with { Namespace = ofRunning, Priority = 1 });
        region.Settle();

        var added = region.Register(Any.Job("shop-pr-2", memory: 800) with { Namespace = ofNew });
        region.Settle();

        Assert.Equal(isPlaced ? (0, 1) : (1, 0), (region.Live(running).Count, region.Live(added).Count));
    }
}
