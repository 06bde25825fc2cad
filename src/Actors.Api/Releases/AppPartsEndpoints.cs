using Actors.Api.Changes;
using Actors.Api.Http;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Operations.Changes;
using Actors.Operations.Volumes;
using Actors.Server.Releases;
using Actors.Server.Variables;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Access;
using Actors.State.Jobs;
using Actors.State.Volumes;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Releases;

/// <summary>Lists, removes and restores what belongs to the application of a job.</summary>
internal sealed class AppPartsEndpoints(RegionRecords records)
{
    private const string Route = "/v1/job/{id}/parts";

    public void Map(ApiRoutes routes)
    {
        routes.Group = "Jobs";
        routes.Get(Route, "Lists the volumes, variables, images and certificates that only this job uses", ListAsync).Answers<AppPartsModel>();
        routes.Delete(Route, "Deletes the variables and certificates of a stopped job, and remembers them and its backups for 7 days", RetireAsync);
        routes.Put(Route, "Restores the variables and volumes of a removed job", RestoreAsync).Answers<AppPartsModel>();
    }

    private static AppRemovals RemovalsOf(ApiRequest request) => request.Http.RequestServices.GetRequiredService<AppRemovals>();

    private static JobState FindJob(ApiRequest request, RegionState state) => state.FindJob(request.JobId) ?? throw ApiException.NotFound("job not found");

    private static async Task ListAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var job = FindJob(request, state);
        await WriteAsync(request, state, RemovalsOf(request).Find(state, job));
    }

    private static async Task RetireAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var job = FindJob(request, state);
        ChangeEndpoints.DemandIdle(job);
        if (job.Job.Stop != true) throw new ApiException(409, "The job runs. Stop it first");
        var parts = RemovalsOf(request).Find(state, job);

        // Whoever cannot finish the removal must not begin it.
        foreach (var right in RemovalOrder.RightsFor(job, parts)) request.Demand(right);
        await RemovalsOf(request).RetireAsync(job.Id, parts, request.Aborted);
        request.SetIndex(request.Region.State.Index);
    }

    private async Task RestoreAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var id = request.JobId;
        var removed = records.Find(state, RemovedApp.KeyOf(id)) ?? throw ApiException.NotFound($"No job \"{id.Id}\" was removed in the last 7 days");
        if (state.FindJob(id) is not null) throw new ApiException(409, $"A job \"{id.Id}\" exists again, and its secrets would be replaced. Remove it first");
        foreach (var values in removed.Variables) request.Demand(Requirement.OfVariable(id.Namespace, values.Path, Capabilities.Write));
        foreach (var volume in removed.ReadVolumes()) request.Demand(new Requirement(AccessKinds.HostVolume, volume.Name, [Capabilities.MountReadWrite]));

        foreach (var values in removed.Variables) await ReleaseEndpoints.RecordsOf(request).WriteSecretsAsync(id, values, request.Aborted);
        List<HostVolume> restored = [];
        foreach (var together in removed.ReadVolumes().GroupBy(volume => volume.NodeId))
        {
            var node = state.NodeOf(together.First()) is { Status: NodeStatus.Ready, AcceptsAllocations: true } ? together.Key : null;
            foreach (var volume in together)
            {
                if (await RestoreAsync(request, volume, node) is not { } back) continue;
                restored.Add(back);
                node = back.NodeId;
            }
        }

        await WriteAsync(request, state, new AppParts(restored, removed.Variables, [], []));
    }

    /// <summary>Leaves a volume alone that exists, so that the command can be repeated.</summary>
    /// <returns>Null if neither its node nor a backup has its files.</returns>
    private static async Task<HostVolume?> RestoreAsync(ApiRequest request, HostVolume removed, string? node)
    {
        var state = request.Region.State;
        if (state.Operator.HostVolumes.Values.FirstOrDefault(other => other.Name == removed.Name && other.Namespace == removed.Namespace) is { } existing)
            return existing;
        var deleted = Volumes.DeletedVolumeEndpoints.Find(request, state, removed.Id);
        var prefersBackup = removed.LastBackup() is not null && node != removed.NodeId;
        if (deleted is not null && !prefersBackup) return await Volumes.DeletedVolumeEndpoints.UndeleteAsync(request, state, deleted);
        if (removed.LastBackup() is null) return null;

        var order = new VolumeOrder(VolumeOperationKind.Restore) { Source = removed, NodeId = node, At = removed.LastBackup()!.Id };
        var wanted = order.NewVolume(Guid.NewGuid(), removed.Name) with { Backup = removed.Backup, CreateTime = removed.CreateTime };
        var (volumes, problem) = order.PlanNew(state, wanted, request.Time.GetUtcNow());
        if (volumes.Count == 0) throw new VolumeException(problem);
        await new VolumeRecords(request.Region, request.Time).AddAsync(volumes[0], request.Aborted);
        return volumes[0];
    }

    private static Task WriteAsync(ApiRequest request, RegionState state, AppParts parts)
    {
        var volumes = parts.Volumes.Select(volume => new AppVolumeModel(
            volume.Id,
            volume.Name,
            volume.Namespace,
            state.NodeNameOf(volume),
            HasBackup: volume.LastBackup() is not null,
            CanBackUp: request.Region.HasBackupTarget && RemovalOrder.CanBackUp(state, volume),
            volume.Data?.Operation?.Id ?? ""));
        var model = new AppPartsModel([.. volumes], [.. parts.Variables.Select(values => values.Path)], parts.Images, parts.Hosts);
        return request.WriteJsonAsync(model, state.Index);
    }
}
