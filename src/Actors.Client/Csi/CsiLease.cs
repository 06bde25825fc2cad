using System.Globalization;
using System.Text;
using Actors.Client.Allocations;
using Actors.Client.Allocations.Hooks;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Drivers;
using Actors.Ingress.Leases;
using Actors.Machine;

namespace Actors.Client.Csi;

/// <summary>
/// The time until which an allocation with <c>stop_on_client_after</c> may be the only writer of its volumes. Each grant of the servers renews it.
/// They give the volumes to another node when it must have ended.
/// </summary>
internal sealed class CsiLease
{
    private const int RenewalsPerLease = 4;

    /// <summary>A shorter lease would end with every election.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(10);

    private readonly NodeCsiRecords _records;
    private volatile AllocationScope _scope;
    private volatile bool _isUnenforceable;
    private long _renewAt;

    public CsiLease(AllocationScope scope)
    {
        _scope = scope;
        _records = scope.Client.Csi.Records;
        FilePath = Path.Combine(scope.Directory, AllocationDirectory.ControlName, "csi-lease");
    }

    /// <summary>What the guards of the tasks read: an uptime in seconds, and the boot that it belongs to.</summary>
    public string FilePath { get; }

    public bool IsBound => Shown is not null;

    public bool HasLapsed => IsBound && BootClock.ReadLinuxUptime() >= ReadEnd();

    private List<CsiMount> Covered => [.. _records.MountsOf(_scope.Allocation.Id).Select(record => record.Shown).Where(Covers)];

    private TimeSpan? Shown => Covered.Max(mount => mount.StopsAfter);

    /// <summary>Whether a use of a volume tolerates no second writer.</summary>
    public static bool Covers(CsiMount mount) => mount.Access is { IsReadOnly: false, Sharing: CsiSharing.Exclusive or CsiSharing.SingleWriter };

    /// <summary>Whether a task mounts a volume that tolerates no second writer.</summary>
    public static bool Covers(AllocationScope scope, JobTask task)
    {
        var covered = AllocationMounts.WantedBy(scope).Where(Covers).Select(mount => mount.VolumeId);
        var requests = task.VolumeMounts.Select(mount => scope.Group.Volumes.GetValueOrDefault(mount.Volume)).OfType<VolumeRequest>();
        return requests.Any(request => request.IsCsi() && covered.Contains(request.SourceFor(scope.Allocation.NameIndex)));
    }

    /// <summary>Null if the group does not ask for it, or has a writer without a cgroup, which nothing could kill while the agent is away.</summary>
    public static TimeSpan? DurationOf(AllocationScope scope)
    {
        if (scope.Group.Disconnect?.StopOnClientAfter is not { } after) return null;
        var drivers = scope.Group.Tasks.Where(task => Covers(scope, task)).Select(task => scope.Client.Drivers.GetValueOrDefault(task.Driver));
        if (drivers.Any(driver => driver?.Capabilities.Isolation is null or FileSystemIsolation.None)) return null;
        return after > Shortest ? after : Shortest;
    }

    /// <summary>Takes the setting of a job that was updated in place.</summary>
    public void Follow(AllocationScope scope) => _scope = scope;

    /// <summary>A writer cannot be guarded, so the servers must not rely on the lease.</summary>
    public void Withdraw() => _isUnenforceable = true;

    public async Task RenewIfDueAsync(CancellationToken cancellationToken)
    {
        var wanted = _isUnenforceable ? null : DurationOf(_scope);
        if (wanted != Shown) await ChangeAsync(wanted).ConfigureAwait(false);
        if (wanted is not { } duration) return;

        // It counts from the request, so a late answer cannot extend it beyond what the servers wait for.
        var asked = BootClock.ReadLinuxUptime();
        if (asked < _renewAt) return;

        // Only an unbroken lease proves that no other node has had the volume meanwhile, which servers with older state do not know.
        var isRenewal = !HasLapsed;
        var mounts = new AllocationMounts(_scope);
        var answers = await Task.WhenAll(Covered.Select(mount => mounts.AskAsync(mount, isRenewal, cancellationToken))).ConfigureAwait(false);
        if (!answers.All(answer => answer is { GrantJson.IsEmpty: false })) return;
        WriteEnd(asked, duration);
        _renewAt = asked + ((long)duration.TotalSeconds / RenewalsPerLease);
    }

    private async Task ChangeAsync(TimeSpan? wanted)
    {
        // The servers do not rely on a lease that they have not been shown, so its first period needs no grant.
        if (Shown is null || wanted is null) WriteEnd(BootClock.ReadLinuxUptime(), wanted);
        _renewAt = 0;
        foreach (var mount in Covered)
            await _records.ChangeAsync(mount, found => found with { Shown = found.Shown with { StopsAfter = wanted } }).ConfigureAwait(false);
    }

    private long ReadEnd()
    {
        var words = File.Exists(FilePath) ? File.ReadAllText(FilePath).Split(' ') : [];
        if (words is not [var end, var boot, ..] || boot != ThisMachine.Facts.BootId) return 0;
        return end == LeaseFile.Unbound ? long.MaxValue : long.Parse(end, CultureInfo.InvariantCulture);
    }

    // In place and at the same length, so that a full disk cannot refuse it.
    private void WriteEnd(long from, TimeSpan? duration)
    {
        var end = duration is { } lasts ? (from + (long)lasts.TotalSeconds).ToString(CultureInfo.InvariantCulture) : LeaseFile.Unbound;
        using var file = File.OpenHandle(FilePath, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, Encoding.ASCII.GetBytes($"{$"{end} {ThisMachine.Facts.BootId}",-80}\n"), fileOffset: 0);
    }
}
