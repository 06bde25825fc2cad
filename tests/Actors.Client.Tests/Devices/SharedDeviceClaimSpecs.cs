using Actors.Client.Allocations;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Xunit;

namespace Actors.Client.Tests.Devices;

public sealed class SharedDeviceClaimSpecs
{
    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(true, true, true)]
    public void A_task_waits_for_a_leaving_holder_only_if_it_may_have_got_its_room(bool isShared, bool isPreempted, bool waits)
    {
        var leaving = ClaimOf("leaving", isShared) with { Started = true, Leaving = true, IsPreempted = isPreempted };

        Assert.Equal(waits, ClaimOf("next", isShared).WaitsFor(leaving) is not null);
    }

    private static ResourceClaim ClaimOf(string id, bool isShared)
    {
        var job = Given.Job(Given.Shell("main", "true")) with { Id = id };
        var held = new AllocatedTaskResources(100, 64, Devices: [new AllocatedDevice("nvidia", "gpu", "L4", ["GPU-a"]) { IsShared = isShared }]);
        var allocation = Given.Allocation(job) with { Resources = new AllocatedResources(EquatableMap.Of(("main", held)), 100, []) };
        return ResourceClaim.Of(allocation, job, started: false);
    }
}
