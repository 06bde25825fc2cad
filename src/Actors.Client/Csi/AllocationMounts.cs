using System.Text.Json;
using Actors.Client.Allocations.Hooks;
using Actors.Client.Streams;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;

namespace Actors.Client.Csi;

/// <summary>An allocation cannot get a volume on this node.</summary>
internal sealed class CsiRefusedException(string message) : Exception(message);

/// <summary>Gets the volumes of one allocation from the servers, and has them mounted.</summary>
internal sealed class AllocationMounts(AllocationScope scope)
{
    private static readonly TimeSpan AskInterval = TimeSpan.FromSeconds(1);

    /// <summary>A step that takes longer is worth an event.</summary>
    private static readonly TimeSpan SlowStep = TimeSpan.FromSeconds(5);

    private NodeCsi Csi => scope.Client.Csi;

    /// <summary>The volumes that a group asks for. One that it names twice is mounted once, for writing if either does.</summary>
    public static List<CsiMount> WantedBy(AllocationScope scope) =>
    [
        .. from request in scope.Group.Volumes.Values
           where request.IsCsi()
           group request by request.SourceFor(scope.Allocation.NameIndex) into same
           let access = same.Select(CsiAccess.Of).MinBy(access => access.IsReadOnly)
           select new CsiMount(scope.Allocation.JobId.Namespace, same.Key, "", scope.Allocation.Id, access),
    ];

    /// <summary>The node's record of a volume that the group names, or null.</summary>
    public static CsiMount? Find(AllocationScope scope, VolumeRequest request) => scope.Client.Csi.Records.MountsOf(scope.Allocation.Id)
        .Find(record => record.Shown.VolumeId == request.SourceFor(scope.Allocation.NameIndex))?.Shown;

    /// <summary>Waits until all volumes are mounted. What is mounted already needs no server and no plugin.</summary>
    /// <param name="tell">Gets what the allocation waits for, and what else its owner should know.</param>
    /// <exception cref="CsiRefusedException">The servers or the plugin have refused one for good.</exception>
    public async Task MountAllAsync(Action<string> tell, CancellationToken cancellationToken)
    {
        var wanted = WantedBy(scope);
        string? told = null;

        // After a power cut, the servers can send an allocation again whose volumes are being released.
        if (Csi.Records.MountsOf(scope.Allocation.Id).Exists(record => record.Shown.State == CsiMountState.Releasing))
            await Csi.Mounter.ReleaseAsync(scope.Allocation.Id).WaitAsync(cancellationToken).ConfigureAwait(false);

        // All at once, so that two allocations cannot each hold a volume that the other one waits for.
        var stopsAfter = CsiLease.DurationOf(scope);
        var requests = wanted.ConvertAll(mount => new MountRecord(CsiLease.Covers(mount) ? mount with { StopsAfter = stopsAfter } : mount));
        await Csi.Records.ChangeMountsAsync(all => all.AddRange(requests.Where(request => !all.Exists(found => found.Is(request.Shown))))).ConfigureAwait(false);
        foreach (var mount in wanted) await MountAsync(mount, TellOnce, cancellationToken).ConfigureAwait(false);

        void TellOnce(string reason)
        {
            if (reason != told) tell(told = reason);
        }
    }

    /// <returns>Null if no server answers.</returns>
    public async Task<CsiVolumeAnswer?> AskAsync(CsiMount mount, bool isRenewal, CancellationToken cancellationToken)
    {
        var query = new CsiVolumeQuery { AllocId = mount.AllocationId.ToString(), Task = scope.Group.Tasks[0].Name, VolumeId = mount.VolumeId, IsRenewal = isRenewal };
        var (answer, _) = await scope.Client.Variables.AskAsync(
            (link, node, secret, call) => link.ClaimCsiVolumeAsync(new CsiVolumeQuery(query) { NodeId = node, SecretId = secret }, call),
            cancellationToken).ConfigureAwait(false);
        return answer;
    }

    private async Task MountAsync(CsiMount mount, Action<string> tell, CancellationToken cancellationToken)
    {
        for (var attempt = 0; !await Csi.Mounter.IsUsableAsync(mount).ConfigureAwait(false); attempt++)
        {
            var grant = await AwaitGrantAsync(mount, tell, cancellationToken).ConfigureAwait(false);
            var plugins = Csi.Records.Plugins;
            try
            {
                // A call that was sent keeps its place in the volume's queue when the allocation stops.
                var mounting = Csi.Mounter.MountAsync(mount, grant);
                await mounting.WaitAsync(SlowStep, scope.Client.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                if (!mounting.IsCompleted && attempt == 0) tell($"Waiting for plugin {grant.Volume.PluginId} to mount volume {mount.VolumeId}");
                await Csi.Mounter.WatchAsync(mount, grant.Volume.PluginId, mounting, cancellationToken).ConfigureAwait(false);
                await ShowProblemAsync(mount, null).ConfigureAwait(false);
                if (grant.Volume.NeedsNodeExpansion) await ExpandAsync(grant, tell, cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (StreamException e) when (e.Status is CsiStatus.Invalid or CsiStatus.NotFound or CsiStatus.Unimplemented)
            {
                throw new CsiRefusedException($"Plugin {grant.Volume.PluginId} refuses to mount volume {mount.VolumeId}: {e.Message}");
            }
            catch (Exception e) when (e is StreamException or IOException or UnauthorizedAccessException)
            {
                tell($"Cannot mount volume {mount.VolumeId}: {e.Message.TrimEnd('.')}. Retrying");
                await ShowProblemAsync(mount, e.Message).ConfigureAwait(false);
                await Csi.Mounter.WaitToRetryAsync(attempt, plugins, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task<CsiGrant> AwaitGrantAsync(CsiMount mount, Action<string> tell, CancellationToken cancellationToken)
    {
        while (true)
        {
            var answer = await AskAsync(mount, isRenewal: false, cancellationToken).ConfigureAwait(false);
            if (answer is { GrantJson.IsEmpty: false }) return JsonSerializer.Deserialize(answer.GrantJson.Span, StreamJson.Default.CsiGrant)!;
            if (answer is { Refusal.Length: > 0 }) throw new CsiRefusedException(answer.Refusal);

            // Nobody attaches a volume for it any more, and a task that waits would keep the node's other volumes.
            if (answer is not null && scope.IsGivenUp) throw new CsiRefusedException($"The allocation was stopped, and no longer has volume {mount.VolumeId}");
            tell(answer?.WaitsFor ?? $"Waiting for a server to grant volume {mount.VolumeId}");
            await Task.Delay(AskInterval, scope.Client.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task ExpandAsync(CsiGrant grant, Action<string> tell, CancellationToken cancellationToken)
    {
        try
        {
            await Csi.Mounter.ExpandAsync(grant.Volume, grant.Secrets).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (StreamException e)
        {
            tell($"Cannot grow the file system of volume {grant.Volume.Id}: {e.Message}");
        }
    }

    private Task ShowProblemAsync(CsiMount mount, string? problem) =>
        Csi.Records.ChangeAsync(mount, found => found with { Shown = found.Shown with { Problem = problem } });
}
