using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Tests.Support;

namespace Actors.Scheduling.Tests.Placement;

public sealed class CanaryPlacementSpecs
{
    [Fact]
    public void The_instances_of_an_application_stay_on_different_nodes_through_updates()
    {
        var region = new Region();
        region.Add(Any.Node(1), Any.Node(2));
        var update = new UpdateStrategy { MaxParallel = 2, Canary = 2, AutoPromote = true, HealthCheck = "task_states" };
        var group = Any.Group("web", count: 2) with { Update = update };

        for (var build = 0; build < 4; build++)
        {
            var task = group.Tasks[0] with { Env = EquatableMap.Of(("BUILD", $"{build}")) };
            var job = region.Register(Any.Job() with { Application = ApplicationKinds.Source, TaskGroups = [group with { Tasks = [task] }] });
            region.Settle();

            Assert.Equal([1, 1], region.Live(job).CountBy(allocation => allocation.NodeId).Select(node => node.Value));

            // Bin packing prefers the small node, also once each node has an instance.
            if (build == 0) region.Add(Any.Node(3, memory: 1000));
        }
    }
}
