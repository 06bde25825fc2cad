using Actors.Contracts.Nodes;
using Actors.Server.Admission;
using Actors.State.Access;
using Actors.Web.Access;
using Actors.Web.Events;
using Actors.Web.Parts;

namespace Actors.Web.Tests.Models;

public sealed class TimelineTests
{
    private static readonly TimelineEvent[] Items =
    [
        At(10 * 60, "Allocations"),
        At(10 * 60 - 5, "Versions"),
        At(1, "Versions"),
        At(0, "Versions"),
    ];

    [Fact]
    public void Quiet_hours_are_folded()
    {
        var timeline = TimelineModel.Of(Items, null, null, FixedTime.Now);

        Assert.Equal([null, TimeSpan.FromMinutes(594)], timeline.Stretches.Select(s => s.QuietBefore));
        Assert.Equal(["Allocations", "Versions"], timeline.Lanes);
        Assert.All(timeline.Marks, mark => Assert.InRange(mark.X, 0, TimelineModel.Width));
        Assert.Equal(timeline.Marks.OrderByDescending(m => m.At), timeline.Marks.OrderByDescending(m => m.X));
    }

    [Fact]
    public void A_chosen_span_narrows_the_list_and_not_the_picture()
    {
        var timeline = TimelineModel.Of(Items, Items[2].At, Items[1].At, FixedTime.Now);

        Assert.Equal(Items[1..3], timeline.Items);
        Assert.Equal(4, timeline.Marks.Count);
    }

    [Fact]
    public void Equal_events_of_many_nodes_are_one()
    {
        var region = new InMemoryRegion(new JobAdmission("global"), new FixedTime());
        for (var number = 1; number <= 5; number++) region.Append(new NodeRegistered(Samples.Node(number), [], FixedTime.Now));

        var happened = History.OfRegion(region.State, new PageAccess(region.State, Rights.Management), 100);

        Assert.NotEmpty(happened);
        Assert.All(happened, e => Assert.Equal(("5 nodes", "clients"), (e.Subject, e.Link)));
    }

    [Fact]
    public void Without_events_there_is_no_picture() => Assert.Empty(TimelineModel.Of([], null, null, FixedTime.Now).Lanes);

    private static TimelineEvent At(int minutes, string lane) => new(FixedTime.Now.AddMinutes(minutes - 700), Tone.Ok, "web", "", "changed") { Lane = lane };
}
