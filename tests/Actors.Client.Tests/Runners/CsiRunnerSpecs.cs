using Actors.Client.Agent;
using Actors.Client.Allocations;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Akka.Actor;
using Xunit;

namespace Actors.Client.Tests.Runners;

/// <summary>Allocations that are storage plugins or use their volumes, on a node that reaches neither a plugin nor a server.</summary>
public sealed class CsiRunnerSpecs : RunnerKit
{
    private const string Main = "main";

    private static readonly Job Plugin = Given.Job(NewTask(Main) with
    {
        CsiPluginConfig = new CsiPluginConfig { Id = "test", Type = "monolith", HealthTimeout = TimeSpan.FromSeconds(10) },
    });

    [Fact]
    public async Task A_plugin_that_misses_its_health_timeout_is_shown_as_unhealthy_and_stopped()
    {
        var runner = await CreateAsync(Plugin);
        Run(await ExpectCallAsync<StartCall>(Main));
        await TestClient.Until(() => Client.Csi.Records.Plugins[0].Info.HealthDescription == "The plugin does not answer on its socket", "a probe");
        Assert.False(Client.Csi.Records.Plugins[0].Info.IsHealthy);

        await TestClient.Until(HasCalledDriverLater, "the stop");
        await ExitWhenStoppedAsync(Main);
        await RemoveAsync(runner);
        Assert.Empty(Client.Csi.Records.Plugins);

        bool HasCalledDriverLater()
        {
            if (!Driver.HasMessages) Advance(TimeSpan.FromMilliseconds(200));
            return Driver.HasMessages;
        }
    }

    [Fact]
    public async Task An_allocation_shows_all_its_requests_waits_for_them_and_withdraws_them_when_it_is_removed()
    {
        var request = new VolumeRequest { Type = "csi", Source = "db", AccessMode = CsiModes.SingleNodeWriter, AttachmentMode = VolumeModes.FileSystem };
        var volumes = EquatableMap.Of(("a", request with { ReadOnly = true }), ("b", request), ("c", request with { Source = "wal", PerAlloc = true }));
        var runner = await CreateAsync(Given.Job(NewTask(Main)).With(group => group with { Volumes = volumes }));

        var waiting = await Parent.ExpectMsgAsync<AllocationChanged>();

        Assert.Equal(AllocationClientStatus.Pending, waiting.Report.ClientStatus);
        Assert.Equal("Waiting for a server to grant volume db", waiting.Report.TaskStates[Main].Events[^1].DisplayMessage);
        Assert.Equal([("db", false), ("wal[0]", false)], Client.Csi.Records.Mounts.Select(mount => (mount.Shown.VolumeId, mount.Shown.Access.IsReadOnly)));
        await RemoveAsync(runner);
        Assert.Empty(Client.Csi.Records.Mounts);
        Assert.False(Driver.HasMessages);
    }

    [Fact]
    public void A_plugin_stops_after_system_jobs_when_the_machine_shuts_down() =>
        Assert.True(ShutdownOrder.RankOf(Plugin, "group") < ShutdownOrder.RankOf(Given.Job(NewTask(Main)) with { Type = JobTypes.System }, "group"));

    private async Task<IActorRef> CreateAsync(Job job)
    {
        var origin = new AllocationOrigin(Given.Allocation(job), job, Node, "global", Remembered: null);
        return await Parent.ChildActorOfAsync(Props.Create(() => new AllocationRunner(Client, origin)));
    }

    private async Task RemoveAsync(IActorRef runner)
    {
        runner.Tell(new RemoveAllocation(KeepLogs: false));
        await Parent.FishForMessageAsync(message => message is AllocationRemoved);
    }
}
