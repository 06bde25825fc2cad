using Actors.Client.Allocations;
using Actors.Contracts;
using Xunit;

namespace Actors.Client.Tests;

public class AllocationRegistryTests
{
    private const int Most = 20_000;

    [Fact]
    public async Task It_is_read_while_allocations_come_and_go()
    {
        var registry = new AllocationRegistry();
        using var over = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        var changes = Task.Run(() =>
        {
            while (!over.IsCancellationRequested)
            {
                var ids = Enumerable.Range(0, Most).Select(_ => new AllocationId(Guid.NewGuid())).ToList();
                foreach (var id in ids)
                    registry.Set(id, new RegisteredAllocation("", null!, [], Akka.Actor.ActorRefs.Nobody) { Allocation = null! });
                foreach (var id in ids) registry.Remove(id);
            }
        });

        while (!over.IsCancellationRequested) Assert.InRange(registry.All.Count, 0, Most);

        await changes;
    }
}
