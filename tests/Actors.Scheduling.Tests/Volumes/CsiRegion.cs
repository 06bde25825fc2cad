using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Contracts.Volumes;
using Actors.Scheduling.Explaining;
using Actors.Scheduling.Tests.Support;
using Actors.State;
using Actors.State.Csi;
using Actors.State.Operators;

namespace Actors.Scheduling.Tests.Volumes;

/// <summary>A region whose nodes have a storage plugin.</summary>
internal sealed class CsiRegion
{
    public const string Plugin = "disks";

    public Region Region { get; } = new();

    public RegionState State => Region.State;

    public static Job JobOn(string source, string mode = CsiModes.SingleNodeWriter, string id = "db", int count = 1, bool isReadOnly = false)
    {
        var request = new VolumeRequest
        {
            Name = "data",
            Type = "csi",
            Source = source.Replace("[]", ""),
            PerAlloc = source.EndsWith("[]", StringComparison.Ordinal),
            AccessMode = mode,
            AttachmentMode = VolumeModes.FileSystem,
            ReadOnly = isReadOnly,
        };
        var job = Any.Job(id, count, cpu: 100);
        return job with { TaskGroups = [job.TaskGroups[0] with { Volumes = EquatableMap.Of(("data", request)) }] };
    }

    public Node AddNode(int number, int maxVolumes = 0, string zone = "a", bool isHealthy = true, bool attaches = false)
    {
        var plugin = new CsiPluginInfo
        {
            PluginId = Plugin,
            AllocationId = new AllocationId(Any.Id(700 + number)),
            IsHealthy = isHealthy,
            Node = new CsiNodeInfo($"i-{number}", maxVolumes, EquatableMap.Of(("zone", zone), ("host", $"n{number}")), CsiNodeFeatures.None),
            Controller = attaches ? CsiControllerFeatures.AttachDetach : null,
        };
        var node = Any.Node(number) with { CsiPlugins = [plugin], HttpAddress = $"n{number}:4646" };
        Region.Add(node);
        return node;
    }

    public CsiVolume AddVolume(string id, string? externalId = null, string? zone = null)
    {
        var volume = new CsiVolume
        {
            Namespace = JobId.DefaultNamespace,
            Id = id,
            PluginId = Plugin,
            ExternalId = externalId ?? id,
            Capabilities = [.. CsiModes.Access.Except([CsiModes.SingleNodeReader]).Select(mode => new CsiCapability(mode, VolumeModes.FileSystem))],
            Topologies = zone is null ? [] : [new CsiTopology(EquatableMap.Of(("zone", zone)))],
        };
        Assert.Null(Send(new ApplyCsiVolume(Region.Context, volume)));
        return Find(id);
    }

    public CsiVolume Find(string id) => State.FindCsiVolume(JobId.DefaultNamespace, id)!;

    /// <returns>The refusal, or null.</returns>
    public string? Send(IOperatorCommand command)
    {
        var decision = OperatorDecisions.Decide(State, command, new DecisionContext(Region.Now, Guid.NewGuid));
        foreach (var happened in decision.Events) Region.Append("operator", happened);
        return (decision.Reply(State.Index) as CommandRefused)?.Message;
    }

    public IReadOnlyList<Allocation> Run(Job job)
    {
        Region.Register(job);
        Region.Settle();
        return Region.Live(job);
    }

    public string WhyBlocked(Job job) => Shortfalls.Describe(BlockedPlacements.Of(State, Any.IdOf(job)).Values.Single());

    /// <summary>Lets the node of an allocation show its mount in a state, or no longer if that is null.</summary>
    public void Show(Allocation allocation, CsiMountState? state, TimeSpan? stopsAfter = null)
    {
        var node = State.FindNode(allocation.NodeId)!;
        var request = State.FindJobVersion(allocation.JobId, allocation.JobVersion)!.TaskGroups[0].Volumes["data"];
        var mount = new CsiMount(JobId.DefaultNamespace, request.Source, Plugin, allocation.Id, CsiAccess.Of(request)) { StopsAfter = stopsAfter };
        var mounts = (node.CsiMounts ?? []).ToList();
        if (!mounts.Exists(known => known.AllocationId == allocation.Id)) mounts.Add(mount);
        var changed = mounts.Select(known => known.AllocationId == allocation.Id ? mount with { State = state ?? default } : known);
        Region.Add(node with { CsiMounts = [.. changed.Where(known => state is not null || known.AllocationId != allocation.Id)] });
    }

    /// <summary>Takes the steps of an attachment with a provider that agrees, until one waits or asks whether the machine answers.</summary>
    public AttachmentStep Converge(string volumeId, NodeId node)
    {
        while (true)
        {
            var volume = Find(volumeId);
            var step = AttachmentRules.Next(State, volume, node, Region.Now);
            if (step is AttachmentStep.Wait or AttachmentStep.StoreIfUnreachable) return step;
            var after = (step as AttachmentStep.Store)?.Attachment ?? (step as AttachmentStep.Attach)?.Result;
            Assert.Null(Send(new ChangeCsiAttachment(Region.Context, volume.Key, node, volume.AttachmentTo(node), after, State.Term)));
        }
    }
}
