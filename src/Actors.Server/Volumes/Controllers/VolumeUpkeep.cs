using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Volumes;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Volumes.Controllers;

/// <param name="IsScheduled">It begins a scheduled backup or verification.</param>
internal sealed record VolumeStep(Func<CancellationToken, Task> RunAsync, bool IsScheduled = false);

/// <summary>Finds the short steps that begin and end operations, and that keep the records of volumes and the nodes in agreement. Not thread-safe.</summary>
internal sealed class VolumeUpkeep(VolumeServices services, long term)
{
    /// <summary>A node needs a moment to report the result of a call. One that lacks a directory has nothing new to report.</summary>
    private static readonly TimeSpan RepeatCallAfter = TimeSpan.FromSeconds(15);

    private readonly Dictionary<string, DateTimeOffset> _recentCalls = [];
    private ILookup<string, Node>? _holders;
    private ulong _holdersIndex;

    private DateTimeOffset Now => services.Time.GetUtcNow();

    /// <summary>A step that does not wait for the volume's operation, or null.</summary>
    public VolumeStep? FindUrgent(RegionState state, HostVolume volume)
    {
        if (state.NewOwnersOf(volume).Any()) return Change(volume, (current, known) => [known.WithOwners(current.NewOwnersOf(known))]);
        if (volume.Data?.Operation is not { } operation) return null;

        var isOutranked = BeginDue(state, volume).Count > 0;
        if (isOutranked) return Change(volume, BeginDue);
        if (VolumeDuties.Interruption(state, volume, operation) is not { } problem) return null;
        return new VolumeStep(token => new OperationRun(services, operation.Id, term, token).FailAsync(problem));
    }

    public VolumeStep? FindRepair(RegionState state, HostVolume volume) => VolumeRepairs.Next(state, volume, HoldersOf(state)[volume.Id]) switch
    {
        VolumeRepair.Store => Change(volume, Repair),
        VolumeRepair.Call call => CallUnlessRecent(call),
        VolumeRepair.Stop stop => new VolumeStep(token => services.Records.StopAsync(stop.Allocation, token)),
        _ => null,
    };

    public VolumeStep? FindBeginning(RegionState state, HostVolume volume)
    {
        if (BeginDue(state, volume) is not [var due, ..]) return null;
        return Change(volume, BeginDue) with { IsScheduled = due.Data!.Operation.IsScheduled() };
    }

    public VolumeStep? FindAdoption(RegionState state, string volumeId)
    {
        if (VolumeAdoption.Unrecorded(state).FirstOrDefault(found => found.Id == volumeId) is not { } volume) return null;
        services.Log.LogWarning("Node {Node} has volume {Volume}, which the region does not know. Adopting it", state.NodeNameOf(volume), volume.Name);
        return new VolumeStep(token => services.Records.AddAsync(volume, token));
    }

    private static IEnumerable<HostVolume> Repair(RegionState state, HostVolume volume)
    {
        if (volume.Data?.Operation is not null) return [];
        return VolumeRepairs.Next(state, volume, VolumeRepairs.HoldersOf(state)[volume.Id]) is VolumeRepair.Store store ? [store.Volume] : [];
    }

    private IReadOnlyList<HostVolume> BeginDue(RegionState state, HostVolume volume) =>
        VolumeDuties.Begin(state, volume, services.Region.HasBackupTarget, Now, services.Region.CreateId);

    // It reads all nodes, and all volumes ask at about the same time.
    private ILookup<string, Node> HoldersOf(RegionState state)
    {
        if (_holders is null || _holdersIndex != state.Index) _holders = VolumeRepairs.HoldersOf(state);
        _holdersIndex = state.Index;
        return _holders;
    }

    private VolumeStep? CallUnlessRecent(VolumeRepair.Call call)
    {
        foreach (var (expired, _) in _recentCalls.Where(recent => recent.Value <= Now).ToList()) _recentCalls.Remove(expired);
        if (!_recentCalls.TryAdd($"{call.Method} {call.Node.Id} {call.Volume.Id} {call.Volume.ModifyIndex}", Now + RepeatCallAfter)) return null;
        return new VolumeStep(token => services.Region.AskAsync(call.Node.Id, call.Method, new VolumeWork([call.Volume]), token));
    }

    private VolumeStep Change(HostVolume volume, Func<RegionState, HostVolume, IEnumerable<HostVolume>> change) =>
        new(token => services.Records.ChangeAsync(state => state.FindVolume(volume.Id) is { } known ? change(state, known) : [], token));
}
