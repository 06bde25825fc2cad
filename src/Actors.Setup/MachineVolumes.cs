using Actors.Connection;
using Actors.Connection.Answers;
using Actors.Connection.Operations;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;

namespace Actors.Setup;

/// <summary>The volumes of a machine that is being removed. Previews have no backups, so those of a machine that is gone are removed with it.</summary>
/// <param name="Previews">The previews that have lost a volume.</param>
/// <param name="Problems">For each other volume, what the user must do first.</param>
internal sealed record MachineVolumes(IReadOnlyList<JobId> Previews, IReadOnlyList<string> Problems)
{
    public static async Task<MachineVolumes> FindAsync(RegionClient region, IReadOnlyList<ApiNode> nodes, bool isGone, CancellationToken cancellation)
    {
        var volumes = await region.Volumes.ListAsync("*", cancellation);
        var statuses = await region.Volumes.ListStatusAsync("*", cancellation);
        List<JobId> previews = [];
        List<string> problems = [];
        foreach (var volume in volumes)
        {
            if (nodes.FirstOrDefault(node => node.Id == volume.NodeId) is not { } node)
                continue;
            var status = statuses.FirstOrDefault(known => known.Id == volume.Id);
            var isOfLostPreview = isGone && await HoldsPreviewsAsync(region, volume.Namespace, cancellation);
            if (isOfLostPreview && status is { Jobs.Count: > 0 })
                previews.AddRange(status.Jobs.Select(job => new JobId(volume.Namespace, job)));
            else
                problems.Add($"{node.Name} has the volume {volume.Name}. {FindRemedy(volume, status, isGone)}");
        }

        return new MachineVolumes([.. previews.Distinct()], problems);
    }

    /// <exception cref="SetupException">A preview could not be removed.</exception>
    public async Task RemovePreviewsAsync(RegionClient region, Action<string> report, CancellationToken cancellation)
    {
        foreach (var preview in Previews)
        {
            if (await TryRemoveAsync(region, preview, cancellation) is { } problem)
            {
                var command = $"pbm remove {ShellWord.InNamespace(preview.Namespace, preview.Id)}";
                throw new SetupException($"Cannot remove preview {preview.Id}: {problem.TrimEnd('.')}. Run \"{command}\", and then this command again.");
            }

            report($"preview {preview.Id}");
        }
    }

    private static async Task<bool> HoldsPreviewsAsync(RegionClient region, string name, CancellationToken cancellation) =>
        (await region.Namespaces.FindAsync(name, cancellation))?.Previews is not null;

    /// <param name="status">Null if the token may not read it.</param>
    private static string FindRemedy(ApiVolume volume, ApiVolumeStatus? status, bool isGone)
    {
        var argument = ShellWord.InNamespace(volume.Namespace, volume.Name);
        if (!isGone)
            return $"Move it first: pbm volume move -node <node> {argument}";
        if (status is null || status.Data.Backups.Count > 0 || status.Data.UnlistedBackups > 0)
            return $"Restore it on another node first: pbm volume restore {argument}";
        if (status.Copies.Count > 0 || status.Standby.Length > 0)
            return $"It has no backup, but another node may have its files. To see how to continue with them: pbm volume status {argument}";
        return $"It has no backup, so its data is lost with the machine. Delete it first: pbm volume delete -force {argument}";
    }

    /// <returns>Why the preview is still there, or null.</returns>
    private static async Task<string?> TryRemoveAsync(RegionClient region, JobId preview, CancellationToken cancellation)
    {
        try
        {
            var request = new AppChangeRequest(AppChangeKind.Remove);
            var plan = await region.Changes.PlanAsync(preview.Id, request, preview.Namespace, cancellation);
            if (plan.Obstacle.Length > 0)
                return plan.Obstacle;
            var begun = await region.Changes.BeginAsync(preview.Id, request with { Version = plan.Version }, preview.Namespace, cancellation);
            var ended = await region.Changes.FollowAsync(preview.Id, begun.ChangeId, preview.Namespace, _ => { }, cancellation);
            return ended is { HasFailed: true } ? ended.Summary : null;
        }
        catch (ApiException e) when (e is { IsNotFound: true, IsUnknownRoute: false })
        {
            // It has expired meanwhile.
            return null;
        }
    }
}
