using System.Text.Json.Serialization;
using Actors.Api.Explaining;
using Actors.Api.Http;
using Actors.Api.Mapping;
using Actors.Api.Models;
using Actors.Contracts.Volumes;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Api.Volumes;

internal sealed record DeletedVolumeModel(
    [property: JsonPropertyName("ID")] string Id, string Name, string Namespace, string NodeName, DateTimeOffset DeletedAt, DateTimeOffset ExpiresAt);

/// <summary>The host volumes whose nodes still have the files after their deletion.</summary>
internal static class DeletedVolumeEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Volumes";
        routes.Get("/v1/volumes/deleted", "Lists the deleted host volumes that can return", ListAsync).Answers<List<DeletedVolumeModel>>();
        routes.Put("/v1/volume/host/{id}/undelete", "Brings back a deleted host volume", AnswerUndeleteAsync).Answers<VolumeModel>();
    }

    /// <summary>The deleted volume with an ID in the namespace of the request, or null.</summary>
    public static HostVolume? Find(ApiRequest request, RegionState state, string id) => state.ListDeletedVolumes(request.Time.GetUtcNow())
        .Select(deleted => deleted.Volume).FirstOrDefault(volume => volume.Id == id && volume.Namespace == request.Query.Namespace);

    /// <exception cref="VolumeException">Another volume has its name.</exception>
    public static async Task<HostVolume> UndeleteAsync(ApiRequest request, RegionState state, HostVolume deleted)
    {
        var (volume, problem) = DeletedVolumes.PlanReturn(state, deleted, request.Region.CreateId(), request.Time.GetUtcNow());
        await new VolumeRecords(request.Region, request.Time).AddAsync(volume ?? throw new VolumeException(problem), request.Aborted);
        return volume;
    }

    private static async Task ListAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var models =
            from deleted in state.ListDeletedVolumes(request.Time.GetUtcNow())
            let volume = deleted.Volume
            where request.Query.AllNamespaces ? request.Sees(volume.Namespace) : volume.Namespace == request.Query.Namespace
            let node = request.HideNodes(state, state.NodeNameOf(volume))
            select new DeletedVolumeModel(volume.Id, volume.Name, volume.Namespace, node, deleted.At, deleted.ExpiresAt());
        await request.WriteJsonAsync(models.ToList(), state.Index);
    }

    private static async Task AnswerUndeleteAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var deleted = Find(request, state, request.Id) ?? throw ApiException.NotFound("No node keeps a deleted volume with this ID");
        var volume = await UndeleteAsync(request, state, deleted);
        var after = request.Region.State;
        await request.WriteJsonAsync(VolumeMapping.ToModel(volume, after), after.Index);
    }
}
