using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Contracts.Volumes;
using Actors.State.Volumes;
using Xunit;

namespace Actors.State.Tests;

/// <summary>Directories on nodes that are made while the nodes run.</summary>
public sealed class HostVolumeSpecs
{
    private readonly TestRegion region = new();
    private readonly Node node;

    public HostVolumeSpecs()
    {
        var id = region.AddNode("n1");
        node = region.State.FindNode(id)!;
    }

    [Fact]
    public void A_volume_gets_what_it_left_unsaid_and_survives_a_snapshot()
    {
        var accepted = (CommandAccepted)region.Send(new ApplyHostVolume(region.Context(), Wanted()));

        var made = region.State.Operator.HostVolumes.Values.Single();
        Assert.Equal((HostVolume.Mkdir, "default", accepted.Index, accepted.Index), (made.PluginId, made.NodePool, made.CreateIndex, made.ModifyIndex));
        Assert.Equal([new HostVolumeCapability("file-system", "single-node-writer")], made.RequestedCapabilities);
        Assert.Equal(region.State.Operator, RegionState.FromChunks(region.State.ToChunks()).Operator);
        Assert.Contains(node.Id, region.Changes.Nodes);
    }

    [Fact]
    public void A_volume_is_ready_while_its_node_lives_and_shows_it()
    {
        region.Send(new ApplyHostVolume(region.Context(), Wanted()));
        Assert.Equal(HostVolumes.Pending, Status());

        Shows("another volume");
        Assert.Equal(HostVolumes.Pending, Status());
        Shows(Wanted().Id);
        Assert.Equal(HostVolumes.Ready, Status());
        region.Send(new UpdateNodeStatus(region.Context(), node.Id, NodeStatus.Down, "no heartbeat"));
        Assert.Equal(HostVolumes.Unavailable, Status());
        region.Send(new PurgeNode(region.Context(), node.Id));
        Assert.Equal(HostVolumes.Unavailable, Status());
    }

    [Fact]
    public void A_volume_in_use_is_neither_changed_nor_deleted_until_its_allocations_have_ended()
    {
        region.Send(new ApplyHostVolume(region.Context(), Wanted()));
        var job = TestRegion.NewJob();
        var group = job.TaskGroups[0] with { Volumes = EquatableMap.Of(("data", new VolumeRequest { Type = "host", Source = "database" })) };
        var allocation = region.Run(job with { TaskGroups = [group with { Count = 1 }] }, node.Id).Single();

        Assert.Contains(allocation.Id.ToString(), Refused(new DeleteHostVolume(region.Context(), Wanted().Id), RefusalKind.Conflict), StringComparison.Ordinal);
        var changed = Wanted() with { Parameters = EquatableMap.Of(("mode", "0700")) };
        Assert.Contains(allocation.Id.ToString(), Refused(new ApplyHostVolume(region.Context(), changed), RefusalKind.Conflict), StringComparison.Ordinal);

        region.Report(region.State.FindAllocation(allocation.Id)!, AllocationClientStatus.Complete);
        Assert.IsType<CommandAccepted>(region.Send(new ApplyHostVolume(region.Context(), changed)));
        Assert.Equal("0700", region.State.Operator.HostVolumes.Values.Single().Parameters["mode"]);
        Assert.IsType<CommandAccepted>(region.Send(new DeleteHostVolume(region.Context(), Wanted().Id)));
        Assert.Empty(region.State.Operator.HostVolumes);
        Refused(new DeleteHostVolume(region.Context(), Wanted().Id), RefusalKind.NotFound);
    }

    [Fact]
    public void A_volume_that_was_deleted_without_its_node_is_remembered_for_the_node_until_it_is_made_again()
    {
        var (asked, left) = (Wanted() with { Id = region.NewId().ToString() }, Wanted());
        foreach (var (volume, isLeft) in ((HostVolume, bool)[])[(asked, false), (left, true)])
        {
            region.Send(new ApplyHostVolume(region.Context(), volume));
            region.Send(new DeleteHostVolume(region.Context(), volume.Id, isLeft));
        }

        Shows(left.Id);
        Assert.Equal([left.Id], region.State.LeftVolumesOf(region.State.FindNode(node.Id)!));
        Assert.Equal([left.Id], RegionState.FromChunks(region.State.ToChunks()).Operator.LeftVolumes);
        Shows(asked.Id);
        Assert.Empty(region.State.LeftVolumesOf(region.State.FindNode(node.Id)!));

        Shows(left.Id);
        region.Send(new ApplyHostVolume(region.Context(), left));
        Assert.Empty(region.State.Operator.LeftVolumes);
    }

    [Fact]
    public void A_deleted_volume_can_return_for_seven_days_while_its_node_has_the_files()
    {
        region.Send(new ApplyHostVolume(region.Context(), Wanted()));
        region.Send(new DeleteHostVolume(region.Context(), Wanted().Id, IsLeft: true));
        var deletedAt = region.State.Operator.DeletedVolumes![0].At;
        Assert.Empty(region.State.ListDeletedVolumes(deletedAt));

        region.Send(new RegisterNode(region.Context(), node with { VolumeCopies = [new VolumeCopy(Wanted().Id, 0, "/data/x")] }));
        Assert.Empty(region.State.ListDeletedVolumes(deletedAt.AddDays(7)));
        var deleted = Assert.Single(RegionState.FromChunks(region.State.ToChunks()).ListDeletedVolumes(deletedAt.AddDays(6)));
        var returning = DeletedVolumes.PlanReturn(region.State, deleted.Volume, region.NewId(), deletedAt).Volume!;

        Refused(new AddHostVolume(region.Context(), deleted.Volume), RefusalKind.Conflict);
        Assert.IsType<CommandAccepted>(region.Send(new AddHostVolume(region.Context(), returning)));
        Assert.Empty(region.State.ListDeletedVolumes(deletedAt));
        Assert.Empty(region.State.Operator.LeftVolumes);
        Assert.Null(DeletedVolumes.PlanReturn(region.State, deleted.Volume, region.NewId(), deletedAt).Volume);
    }

    [Fact]
    public void A_node_has_one_volume_of_a_name()
    {
        region.Send(new ApplyHostVolume(region.Context(), Wanted()));
        var twin = Wanted() with { Id = region.NewId().ToString() };
        Assert.Contains(Wanted().Id, Refused(new ApplyHostVolume(region.Context(), twin), RefusalKind.Conflict), StringComparison.Ordinal);

        region.Send(new RegisterNode(region.Context(), node with { HostVolumes = new Dictionary<string, HostVolumeInfo> { ["certificates"] = new("/etc/ssl", true) } }));
        Assert.Contains("configuration", Refused(new ApplyHostVolume(region.Context(), twin with { Name = "certificates" }), RefusalKind.Conflict), StringComparison.Ordinal);
    }

    [Fact]
    public void A_volume_is_of_a_namespace_and_on_a_node_that_there_are_and_stays_there()
    {
        Assert.Contains("pbm namespace apply none", Refused(new ApplyHostVolume(region.Context(), Wanted() with { Namespace = "none" }), RefusalKind.Invalid), StringComparison.Ordinal);
        Assert.Contains("does not exist", Refused(new ApplyHostVolume(region.Context(), Wanted() with { NodeId = region.NewId().ToString() }), RefusalKind.Invalid), StringComparison.Ordinal);
        Assert.Contains("not in pool \"gpu\"", Refused(new ApplyHostVolume(region.Context(), Wanted() with { NodePool = "gpu" }), RefusalKind.Invalid), StringComparison.Ordinal);

        region.Send(new ApplyHostVolume(region.Context(), Wanted()));
        var other = region.AddNode("n2");
        Assert.Contains("can't be changed", Refused(new ApplyHostVolume(region.Context(), Wanted() with { NodeId = other.ToString() }), RefusalKind.Invalid), StringComparison.Ordinal);
        Assert.Contains("can't become", Refused(new ApplyHostVolume(region.Context(), Wanted() with { Name = "other" }), RefusalKind.Invalid), StringComparison.Ordinal);
    }

    [Fact]
    public void Neither_a_late_step_nor_an_update_nor_a_restored_state_lowers_a_generation()
    {
        region.Send(new ApplyHostVolume(region.Context(), Wanted()));
        var (read, saved) = (region.State.Operator.HostVolumes.Values.Single(), region.State.ToChunks());
        region.Send(new ChangeVolumeData(region.Context(), [read.WithOwners(["shop.db[0]"]).SwitchTo(node, 5)]));

        Refused(new ChangeVolumeData(region.Context(), [read]), RefusalKind.Conflict);
        region.Send(new ApplyHostVolume(region.Context(), Wanted()));
        Assert.Equal(region.State.Operator, RegionState.FromChunks(region.State.ToChunks()).Operator);
        region.Send(new RestoreRegion(region.Context(), [.. saved.Select(c => new SavedChunk(c.Manifest, c.Payload))]));

        Assert.Equal(5, region.State.Operator.HostVolumes.Values.Single().Generation);
    }

    [Theory]
    [InlineData("")]
    [InlineData("/srv/database")]
    public void Backup_settings_change_nothing_else_while_the_volume_is_used(string path)
    {
        var wanted = Wanted() with { HostPath = path, Parameters = EquatableMap.Of(("mode", "0777")), RequestedCapacityMinBytes = 5, NodePool = "all" };
        region.Send(new ApplyHostVolume(region.Context(), wanted));
        var job = TestRegion.NewJob(count: 1);
        var request = new VolumeRequest { Type = "host", Source = "database" };
        region.Run(job with { TaskGroups = [job.TaskGroups[0] with { Volumes = EquatableMap.Of(("data", request)) }] }, node.Id);
        var (before, settings) = (region.State.Operator.HostVolumes.Values.Single(), new BackupSettings { KeepDaily = 2 });

        for (var attempt = 0; attempt < 2; attempt++)
            Assert.IsType<CommandAccepted>(region.Send(new ApplyHostVolume(region.Context(), Wanted() with { Backup = settings })));

        var after = region.State.Operator.HostVolumes.Values.Single();
        Assert.Equal(before with { Backup = settings, ModifyIndex = after.ModifyIndex, ModifyTime = after.ModifyTime }, after);
    }

    [Fact]
    public void A_restored_state_keeps_newer_volumes_and_brings_back_no_deleted_one()
    {
        region.Send(new ApplyHostVolume(region.Context(), Wanted()));
        var saved = region.State.ToChunks();
        region.Send(new DeleteHostVolume(region.Context(), Wanted().Id, IsLeft: true));
        region.Send(new ApplyNamespace(region.Context(), new Namespace { Name = "prod" }));
        var newer = Wanted() with { Id = region.NewId().ToString(), Name = "uploads", Namespace = "prod" };
        region.Send(new ApplyHostVolume(region.Context(), newer));

        region.Send(new RestoreRegion(region.Context(), [.. saved.Select(chunk => new SavedChunk(chunk.Manifest, chunk.Payload))]));

        var kept = Assert.Single(region.State.Operator.HostVolumes.Values);
        Assert.Equal(newer.Id, kept.Id);
        Assert.Equal([Wanted().Id], region.State.Operator.LeftVolumes);
        Assert.EndsWith("pbm namespace apply prod", VolumeCopies.Problem(region.State, kept));
    }

    [Fact]
    public void A_volume_that_a_node_shows_is_adopted_in_place_of_an_outdated_record()
    {
        var shown = region.NewId().ToString();
        region.Send(new ApplyHostVolume(region.Context(), Wanted()));
        var info = new HostVolumeInfo($"/data/{shown}.7", false) { Id = shown, Generation = 7, Parameters = EquatableMap.Of(("mode", "0777")) };
        region.Send(new RegisterNode(region.Context(), node with { HostVolumes = new Dictionary<string, HostVolumeInfo> { ["database"] = info } }));
        var empty = Wanted() with { Id = region.NewId().ToString(), NodeId = region.AddNode("n2").ToString() };
        Assert.Contains("is adopting", Refused(new ApplyHostVolume(region.Context(), empty), RefusalKind.Conflict), StringComparison.Ordinal);

        region.Send(new AddHostVolume(region.Context(), VolumeAdoption.Unrecorded(region.State).Single()));

        var adopted = Assert.Single(region.State.Operator.HostVolumes.Values);
        Assert.Equal((shown, 7, "", "0777", HostVolumes.Ready), (adopted.Id, adopted.Generation, adopted.HostPath, adopted.Parameters["mode"], Status()));
        Assert.Empty(region.State.Operator.LeftVolumes);
        Assert.Equal(region.State.Operator, RegionState.FromChunks(region.State.ToChunks()).Operator);

        region.Send(new DeleteHostVolume(region.Context(), shown, IsLeft: true));
        Assert.Empty(VolumeAdoption.Unrecorded(region.State));
    }

    private HostVolume Wanted() => new() { Id = "0d3a1f2e-6f0c-4a7e-9d0a-3b7d4c1f5e22", Name = "database", Namespace = "default", NodeId = node.Id.ToString() };

    private string Status() => region.State.StatusOf(region.State.Operator.HostVolumes.Values.Single());

    private void Shows(string id) =>
        region.Send(new RegisterNode(region.Context(), node with { HostVolumes = new Dictionary<string, HostVolumeInfo> { ["database"] = new("/data/x", false) { Id = id } } }));

    private string Refused(IRegionCommand command, RefusalKind kind)
    {
        var refused = Assert.IsType<CommandRefused>(region.Send(command));
        Assert.Equal(kind, refused.Kind);
        return refused.Message;
    }
}
