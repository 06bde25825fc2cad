using Actors.Contracts.Allocations;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Scheduling.Tests.Support;
using Actors.State;
using Actors.State.Collection;
using Actors.State.Csi;
using static Actors.Scheduling.Tests.Volumes.CsiRegion;

namespace Actors.Scheduling.Tests.Volumes;

/// <summary>The simulation tries these rules under random faults. Each test here begins with a job whose volume is mounted on node n1.</summary>
public sealed class CsiAttachmentSpecs
{
    private readonly CsiRegion _csi = new();
    private Job _job = JobOn("data");
    private Node _node = null!;
    private Allocation _first = null!;

    private Region Region => _csi.Region;

    private CsiVolume Volume => _csi.Find("data");

    [Fact]
    public void A_volume_stays_attached_until_its_node_has_unmounted_it()
    {
        Start();
        Region.Stop(_job);
        Region.Settle();
        _csi.Show(_first, CsiMountState.Releasing);
        _csi.Converge("data", _node.Id);
        Assert.StartsWith("volume in use: data", _csi.Send(new ApplyCsiVolume(Region.Context, Volume with { IsDeleting = true })));
        Assert.StartsWith("volume in use: data", _csi.Send(new DeregisterCsiVolume(Region.Context, Volume.Key, IsForced: false)));

        _csi.Show(_first, state: null);
        _csi.Converge("data", _node.Id);

        Assert.Null(_csi.Send(new DeregisterCsiVolume(Region.Context, Volume.Key, IsForced: false)));
    }

    [Fact]
    public void Force_does_not_deregister_a_volume_that_a_job_uses()
    {
        Start();

        Assert.Contains($"Allocation {_first.Id.Short} of job db", _csi.Send(new DeregisterCsiVolume(Region.Context, Volume.Key, IsForced: true)));
    }

    [Fact]
    public void Without_an_attach_step_a_replacement_waits_for_a_person()
    {
        // The job has just given up the lease that the node still shows.
        Start(stopsAfter: TimeSpan.FromSeconds(40));
        var next = LoseNode();
        Region.Now += TimeSpan.FromDays(1);

        Assert.IsType<AttachmentStep.Wait>(_csi.Converge("data", _node.Id));
        Assert.EndsWith($"pbm volume detach data {_node.Id.Short}", Assert.IsType<CsiVerdict.Waiting>(Ask(next)).Reason);
    }

    [Theory]
    [InlineData(40, 40, 70)]
    [InlineData(10, 40, 70)]
    [InlineData(40, 10, 70)]
    public void A_node_that_stops_its_writer_by_itself_loses_the_volume_after_the_longer_of_two_settings(int ofJob, int ofNode, int waited)
    {
        var disconnect = new DisconnectStrategy { StopOnClientAfter = TimeSpan.FromSeconds(ofJob) };
        _job = _job with { TaskGroups = [_job.TaskGroups[0] with { Disconnect = disconnect }] };
        Start(stopsAfter: TimeSpan.FromSeconds(ofNode));
        Region.Set(_node, NodeStatus.Down, [_job]);
        Region.Settle(clients: false);
        Assert.Equal(new AttachmentStep.Wait(TimeSpan.FromSeconds(waited)), _csi.Converge("data", _node.Id));

        Region.Now += TimeSpan.FromSeconds(waited);
        _csi.Converge("data", _node.Id);

        Assert.Empty(Volume.Attachments);
    }

    [Fact]
    public void With_an_attach_step_only_a_machine_that_does_not_answer_loses_the_volume()
    {
        Start(attaches: true);
        LoseNode();

        Assert.True(Assert.IsType<AttachmentStep.StoreIfUnreachable>(_csi.Converge("data", _node.Id)).Attachment.IsForced);

        Region.SendToNode(new PurgeNode(Region.Context, _node.Id));
        Assert.Equal("n1:4646", Assert.IsType<AttachmentStep.StoreIfUnreachable>(_csi.Converge("data", _node.Id)).Node.HttpAddress);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_controller_that_is_lost_during_a_call_is_awaited_until_it_returns_or_the_call_must_have_ended(bool returns)
    {
        Start(attaches: true);
        var other = _csi.AddNode(2, attaches: true);
        Store(Volume.Attachments[0] with { State = CsiAttachmentState.Attaching, ControllerNodeId = other.Id });
        Region.Set(other, NodeStatus.Down);

        Assert.Equal(new AttachmentStep.Wait(AttachmentRules.LongestCall), _csi.Converge("data", _node.Id));
        if (returns) Region.Set(other, NodeStatus.Ready);
        else Region.Now += AttachmentRules.LongestCall;
        Assert.IsType<CsiVerdict.Granted>(Ask(_first));
    }

    [Theory]
    [InlineData(CsiAttachmentState.Attaching, false, true)]
    [InlineData(CsiAttachmentState.Attaching, true, true)]
    [InlineData(CsiAttachmentState.Detaching, false, false)]
    public void A_running_writer_keeps_its_lease_while_a_controller_repeats_the_attachment(CsiAttachmentState state, bool isRefused, bool isRenewed)
    {
        Start(attaches: true, stopsAfter: TimeSpan.FromSeconds(40));
        Store(Volume.Attachments[0] with { State = state, IsRefused = isRefused });

        Assert.Equal(isRenewed, CsiGrants.Decide(_csi.State, _first, "data", isRenewal: true) is CsiVerdict.Granted);
        Assert.IsNotType<CsiVerdict.Granted>(CsiGrants.Decide(_csi.State, _first, "data"));
    }

    [Fact]
    public void A_detachment_that_has_raced_with_a_grant_is_taken_back()
    {
        Start(attaches: true);
        Store(Volume.Attachments[0] with { State = CsiAttachmentState.Detaching });

        var step = AttachmentRules.Next(_csi.State, Volume, _node.Id, Region.Now);

        Assert.Equal(CsiAttachmentState.Attaching, Assert.IsType<AttachmentStep.Store>(step).Attachment?.State);
    }

    [Fact]
    public void A_node_on_which_only_readers_remain_gives_up_the_right_to_write()
    {
        _job = JobOn("data", CsiModes.MultiNodeSingleWriter);
        Start();
        var reader = Assert.Single(_csi.Run(JobOn("data", CsiModes.MultiNodeSingleWriter, id: "reader", isReadOnly: true)));
        _csi.Show(reader, CsiMountState.Requested);
        Assert.IsType<CsiVerdict.Granted>(Ask(reader));

        Region.Stop(_job);
        Region.Settle();
        _csi.Show(_first, state: null);

        Assert.Equal(CsiSharing.Reader, Assert.IsType<CsiVerdict.Granted>(Ask(reader)).Attachment.Access.Sharing);
    }

    [Fact]
    public void A_conflicting_attachment_and_a_step_of_an_earlier_leader_are_refused()
    {
        Start();
        var other = _csi.AddNode(2);
        var own = Volume.Attachments[0];

        Assert.NotNull(_csi.Send(new ChangeCsiAttachment(Region.Context, Volume.Key, other.Id, null, own with { NodeId = other.Id }, _csi.State.Term)));
        Assert.NotNull(_csi.Send(new ChangeCsiAttachment(Region.Context, Volume.Key, own.NodeId, own, null, _csi.State.Term - 1)));
    }

    [Fact]
    public void A_snapshot_of_the_state_has_the_volume_its_attachment_and_the_mounts()
    {
        Start(attaches: true);

        var loaded = RegionState.FromChunks(_csi.State.ToChunks());

        Assert.Equal(Volume, loaded.Operator.CsiVolumes[Volume.Key]);
        Assert.IsType<CsiVerdict.Granted>(CsiGrants.Decide(loaded, _first, "data"));
    }

    [Theory]
    [InlineData(NodeStatus.Ready)]
    [InlineData(NodeStatus.Down)]
    public void A_restore_leaves_a_volume_with_the_node_that_has_mounted_it_since_the_snapshot(NodeStatus savedStatus)
    {
        var lease = TimeSpan.FromSeconds(40);
        Region.Set(_csi.AddNode(1, attaches: true), savedStatus);
        List<SavedChunk> saved = [.. _csi.State.ToChunks().Select(chunk => new SavedChunk(chunk.Manifest, chunk.Payload))];
        Region.Now += TimeSpan.FromDays(1);
        Region.Set(_csi.State.Nodes.Single(), NodeStatus.Ready);
        Start(attaches: true, stopsAfter: lease);

        Assert.Null(_csi.Send(new RestoreRegion(Region.Context, saved)));
        _csi.Converge("data", _node.Id);

        Assert.Equal(CsiAttachmentState.Attached, Assert.Single(Volume.Attachments).State);
    }

    [Fact]
    public void A_person_can_end_an_attachment_that_only_the_provider_knows()
    {
        Start(attaches: true);
        var other = _csi.AddNode(2, attaches: true);
        var forced = AttachmentRules.Assume(_csi.State, Volume, other, Region.Now)! with { State = CsiAttachmentState.Detaching, IsForced = true };

        Assert.Null(_csi.Send(new ChangeCsiAttachment(Region.Context, Volume.Key, other.Id, null, forced, _csi.State.Term)));
        _csi.Converge("data", other.Id);

        Assert.Equal(_node.Id, Assert.Single(Volume.Attachments).NodeId);
    }

    [Fact]
    public void An_unconfirmed_volume_is_neither_granted_nor_detached_nor_deleted_but_its_writer_keeps_an_unbroken_lease()
    {
        Start(attaches: true, stopsAfter: TimeSpan.FromSeconds(40));
        SetUnconfirmed(true);

        Assert.EndsWith("pbm volume confirm data", Assert.IsType<CsiVerdict.Waiting>(Ask(_first)).Reason);
        Assert.IsType<CsiVerdict.Granted>(CsiGrants.Decide(_csi.State, _first, "data", isRenewal: true));
        Region.Stop(_job);
        Region.Settle();
        _csi.Show(_first, state: null);
        _csi.Converge("data", _node.Id);
        Assert.Single(Volume.Attachments);
        Assert.EndsWith("pbm volume confirm data", _csi.Send(new ApplyCsiVolume(Region.Context, Volume with { IsDeleting = true })));

        SetUnconfirmed(false);
        _csi.Converge("data", _node.Id);
        Assert.Empty(Volume.Attachments);
    }

    [Theory]
    [InlineData(CsiAttachmentState.Attached, true)]
    [InlineData(CsiAttachmentState.Attached, false)]
    [InlineData(CsiAttachmentState.Detaching, true)]
    public void After_a_lost_history_an_attachment_of_the_older_state_neither_grants_a_mount_nor_ends(CsiAttachmentState state, bool isReported)
    {
        Start(stopsAfter: TimeSpan.FromSeconds(40));
        Store(Volume.Attachments[0] with { State = state, IsForced = state == CsiAttachmentState.Detaching });
        var newer = new NewerNode(new(Any.Id(98)), "n3", new LogPoint(_csi.State.Index + 100, Region.Now.AddDays(-1)));

        Assert.Null(_csi.Send(isReported ? new ReportLostHistory(Region.Context, newer) : new AcceptLostHistory(Region.Context)));

        Assert.IsType<CsiVerdict.Granted>(CsiGrants.Decide(_csi.State, _first, "data", isRenewal: true));
        _csi.Show(_first, CsiMountState.Requested);
        Assert.EndsWith("pbm volume confirm data", Assert.IsType<CsiVerdict.Waiting>(Ask(_first)).Reason);
        Assert.Single(Volume.Attachments);
    }

    [Fact]
    public void A_confirmed_volume_is_detached_from_the_node_of_the_lost_history_before_another_one_gets_it()
    {
        Start(attaches: true);
        SetUnconfirmed(true);
        var later = _csi.AddNode(2, attaches: true);
        var unknown = _first with { Id = new(Any.Id(99)), NodeId = later.Id };
        _csi.Show(unknown, CsiMountState.Granted);
        _csi.Converge("data", later.Id);
        SetUnconfirmed(false);

        _csi.Show(unknown, state: null);
        Assert.IsType<CsiVerdict.Waiting>(Ask(_first));
        _csi.Converge("data", later.Id);

        Assert.IsType<CsiVerdict.Granted>(Ask(_first));
    }

    [Theory]
    [InlineData(CsiModes.MultiNodeMultiWriter, false, true)]
    [InlineData(CsiModes.MultiNodeSingleWriter, true, true)]
    [InlineData(CsiModes.MultiNodeSingleWriter, false, false)]
    public void A_use_that_nothing_can_conflict_with_needs_no_confirmation(string mode, bool isReadOnly, bool isGranted)
    {
        _job = JobOn("data", mode, isReadOnly: isReadOnly);
        Start(attaches: true);
        var restored = Volume with { IsUnconfirmed = true, Capabilities = [Volume.Attachments[0].Access.Capability] };

        Assert.Null(_csi.Send(new ApplyCsiVolume(Region.Context, restored)));

        Assert.Equal(isGranted, Ask(_first) is CsiVerdict.Granted);
    }

    [Fact]
    public void A_restore_leaves_unconfirmed_only_the_volumes_that_the_region_did_not_have_and_those_that_are_registered_meanwhile()
    {
        Start();
        List<SavedChunk> saved = [.. _csi.State.ToChunks().Select(chunk => new SavedChunk(chunk.Manifest, chunk.Payload))];
        var fresh = new CsiRegion();

        Assert.Null(_csi.Send(new RestoreRegion(Region.Context, saved)));
        Assert.Null(fresh.Send(new RestoreRegion(Region.Context, saved)));

        Assert.False(Volume.IsUnconfirmed);
        Assert.True(fresh.Find("data").IsUnconfirmed);
        Assert.Null(fresh.Send(new ApplyCsiVolume(Region.Context, Volume with { Id = "later", ModifyIndex = 0 })));
        Assert.True(fresh.Find("later").IsUnconfirmed);
    }

    [Fact]
    public void A_volume_whose_deletion_was_under_way_can_be_confirmed()
    {
        _csi.AddVolume("data");
        Assert.Null(_csi.Send(new ApplyCsiVolume(Region.Context, Volume with { IsDeleting = true })));

        SetUnconfirmed(true);
        SetUnconfirmed(false);

        Assert.False(Volume.IsDeleting);
    }

    [Fact]
    public void A_volume_whose_namespace_a_restore_has_removed_can_still_be_changed()
    {
        Region.Append("operator", new CsiVolumeApplied(_csi.AddVolume("data") with { Namespace = "gone" }, "", Region.Now));

        Assert.Null(_csi.Send(new ApplyCsiVolume(Region.Context, _csi.State.FindCsiVolume("gone", "data")! with { IsUnconfirmed = true })));
    }

    [Fact]
    public void A_node_that_is_down_is_not_collected_while_a_volume_is_unconfirmed()
    {
        _csi.AddVolume("data");
        Region.Set(_csi.AddNode(1), NodeStatus.Down);
        Assert.Single(StateGc.Collectable(_csi.State, Region.Now, GcThresholds.None).Nodes);

        SetUnconfirmed(true);

        Assert.Empty(StateGc.Collectable(_csi.State, Region.Now, GcThresholds.None).Nodes);
    }

    [Fact]
    public void An_allocation_that_was_stopped_on_a_lost_node_keeps_its_volume_only_as_long_as_its_attachment()
    {
        Start();
        Region.Stop(_job);
        Region.Settle(clients: false);
        Region.Set(_node, NodeStatus.Down);
        Assert.EndsWith($"pbm volume detach data {_node.Id.Short}", _csi.State.DescribeUse(Volume));

        Store(Volume.Attachments[0] with { State = CsiAttachmentState.Detaching, IsForced = true });
        _csi.Converge("data", _node.Id);

        Assert.Null(_csi.State.DescribeUse(Volume));
    }

    private void SetUnconfirmed(bool isUnconfirmed) => Assert.Null(_csi.Send(new ApplyCsiVolume(Region.Context, Volume with { IsUnconfirmed = isUnconfirmed })));

    private void Start(bool attaches = false, TimeSpan? stopsAfter = null)
    {
        _node = _csi.AddNode(1, attaches: attaches);
        _csi.AddVolume("data");
        _first = Assert.Single(_csi.Run(_job));
        Assert.IsType<CsiVerdict.Waiting>(Ask(_first));
        _csi.Show(_first, CsiMountState.Requested, stopsAfter);
        Assert.IsType<CsiVerdict.Granted>(Ask(_first));
        _csi.Show(_first, CsiMountState.Granted, stopsAfter);
    }

    /// <returns>The replacement, which has asked for the volume.</returns>
    private Allocation LoseNode()
    {
        _csi.AddNode(2, attaches: Volume.NeedsController);
        Region.Set(_node, NodeStatus.Down, [_job]);
        Region.Settle(clients: false);
        var next = Assert.Single(Region.Live(_job));
        _csi.Show(next, CsiMountState.Requested);
        return next;
    }

    private CsiVerdict Ask(Allocation allocation)
    {
        _csi.Converge("data", allocation.NodeId);
        return CsiGrants.Decide(_csi.State, allocation, "data");
    }

    private void Store(CsiAttachment attachment) =>
        Assert.Null(_csi.Send(new ChangeCsiAttachment(Region.Context, Volume.Key, _node.Id, Volume.Attachments[0], attachment, _csi.State.Term)));
}
