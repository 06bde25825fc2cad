using Actors.Api.Explaining;
using Actors.Api.Filtering;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Link;
using Actors.Server.Csi;
using Actors.State;
using Actors.State.Access;
using Actors.State.Csi;

namespace Actors.Api.Csi;

/// <summary>The routes of storage plugins (CSI), their volumes and their snapshots.</summary>
internal sealed class CsiEndpoints(CsiVolumeService service, CsiConfirmation confirmation)
{
    private static readonly Requirement ListPlugins = Requirement.Of(AccessKinds.Plugin, Capabilities.List);
    private static readonly Requirement ReadPlugins = Requirement.Of(AccessKinds.Plugin, Capabilities.Read);

    public void Map(ApiRoutes routes)
    {
        routes.Group = "CSI";
        routes.Get("/v1/plugins", "Lists the storage plugins", ListPluginsAsync).Answers<List<CsiPluginStub>>();
        routes.Get("/v1/plugin/csi/{id}", "Reads a storage plugin", ReadPluginAsync).Answers<CsiPluginModel>();
        routes.Get("/v1/volume/csi/{id}", "Reads a CSI volume", ReadAsync).Answers<CsiVolumeModel>();
        routes.Put("/v1/volumes", "Registers or updates CSI volumes", RegisterAsync).Takes<CsiVolumesRequest>().Answers<CsiVolumesResponse>();
        routes.Put("/v1/volume/csi/{id}", "Registers or updates a CSI volume", RegisterAsync).Takes<CsiVolumesRequest>().Answers<CsiVolumesResponse>();
        routes.Put("/v1/volume/csi/{id}/create", "Creates or updates a CSI volume", CreateAsync).Takes<CsiVolumesRequest>().Answers<CsiVolumesResponse>();
        routes.Delete("/v1/volume/csi/{id}", "Deregisters a CSI volume, which its provider keeps", DeregisterAsync);
        routes.Delete("/v1/volume/csi/{id}/delete", "Destroys a CSI volume that is not in use", DeleteAsync);
        routes.Delete("/v1/volume/csi/{id}/detach", "Takes a CSI volume from a node", DetachAsync);
        routes.Put("/v1/volume/csi/{id}/confirm", "Confirms that no node uses a restored CSI volume unseen", ConfirmAsync);
        routes.Map("/v1/volume/csi/{id}/{action}", ["PUT", "POST", "DELETE"], "Any other action does not exist", _ => throw UnknownAction());
        routes.Get("/v1/volumes/external", "Lists the volumes that a provider has", ListExternalAsync).Answers<CsiExternalVolumesResponse>();
        routes.Get("/v1/volumes/snapshot", "Lists the snapshots that a provider has", ListSnapshotsAsync).Answers<CsiSnapshotsResponse>();
        routes.Put("/v1/volumes/snapshot", "Takes snapshots of CSI volumes", CreateSnapshotsAsync).Takes<CsiSnapshotsRequest>().Answers<CsiSnapshotsResponse>();
        routes.Delete("/v1/volumes/snapshot", "Deletes a snapshot", DeleteSnapshotAsync);
    }

    /// <summary>Whether a list is one of the type <c>csi</c>.</summary>
    public static bool IsAsked(ApiRequest request) => request.Parameter("type") == "csi";

    /// <summary>The volumes in the namespace of the query that the caller may list.</summary>
    public static IEnumerable<CsiVolume> Visible(ApiRequest request, RegionState state, string prefix) =>
        from volume in state.Operator.CsiVolumes.Values
        where request.Query.AllNamespaces || volume.Namespace == request.Query.Namespace
        where volume.Id.StartsWith(prefix, StringComparison.Ordinal)
        where Requirement.InNamespace(volume.Namespace, Capabilities.CsiListers).IsMetBy(request.Caller.Rights)
        select volume;

    public static async Task ListAsync(ApiRequest request)
    {
        var (state, index) = await WaitAsync(request, WatchTarget.Nodes, WatchTarget.Allocations);
        var plugin = request.Parameter("plugin_id");
        var node = request.Parameter("node_id");
        var volumes = Visible(request, state, request.Query.Prefix)
            .Where(volume => plugin.Length == 0 || volume.PluginId == plugin)
            .Where(volume => node.Length == 0 || NodesOf(volume).Any(id => id.ToString() == node));
        var mapping = new CsiMapping(state);
        await request.WriteListAsync(index, ItemFilter.Wanted(volumes, request.Query.Filter, mapping.ToStub), ListOrders.CsiVolumes, mapping.ToStub);

        IEnumerable<NodeId> NodesOf(CsiVolume volume) =>
            volume.Attachments.Select(attachment => attachment.NodeId).Concat(state.ClaimsOf(volume).Select(claim => claim.Allocation.NodeId));
    }

    private static async Task ListPluginsAsync(ApiRequest request)
    {
        var (state, index) = await WaitAsync(request, WatchTarget.Nodes, WatchTarget.Jobs, WatchTarget.Allocations);
        var ids = IsAsked(request) ? state.CsiPluginIds().Where(id => id.StartsWith(request.Query.Prefix, StringComparison.Ordinal)) : [];
        await request.WriteJsonAsync(ids.Select(new CsiMapping(state).ToPluginStub).ToList(), index);
    }

    private static async Task ReadPluginAsync(ApiRequest request)
    {
        var (state, index) = await WaitAsync(request, WatchTarget.Nodes, WatchTarget.Jobs, WatchTarget.Allocations);
        if (!state.CsiPluginIds().Contains(request.Id)) throw ApiException.NotFound("plugin not found");
        await request.WriteJsonAsync(new CsiMapping(state).ToPlugin(request.Id, request.Sees), index);
    }

    private static async Task ReadAsync(ApiRequest request)
    {
        var (state, index) = await WaitAsync(request, WatchTarget.Nodes, WatchTarget.Allocations);
        var volume = state.FindCsiVolume(request.SingleNamespace, request.Id) ?? throw ApiException.NotFound("volume not found");
        await request.WriteJsonAsync(ToModel(request, state, volume), index);
    }

    // With skip_plugin, the import copies registrations before their plugins run.
    private Task RegisterAsync(ApiRequest request) =>
        ApplyAsync(request, (volume, secrets) => service.RegisterAsync(volume, secrets, request.Flag("skip_plugin"), request.Aborted));

    private Task CreateAsync(ApiRequest request) => ApplyAsync(request, (volume, secrets) => service.CreateAsync(volume, secrets, request.Aborted));

    // As in Nomad, the body decides which volumes are meant, and not the path.
    private static async Task ApplyAsync(ApiRequest request, Func<CsiVolume, CsiSecrets, Task<CsiVolume>> apply)
    {
        request.Demand(ReadPlugins);
        var body = await request.ReadJsonAsync<CsiVolumesRequest>(request.Options.MaxBodyBytes, "CSI volumes");
        var wanted = (body.Volumes ?? []).OfType<CsiVolumeSpec>()
            .Select(spec => (Volume: spec.ToVolume(spec.Namespace is { Length: > 0 } home ? home : request.SingleNamespace), Secrets: spec.ToSecrets()))
            .ToList();
        if (wanted.Count == 0) throw new ApiException(500, "missing volume definition");
        request.Subject = string.Join(' ', wanted.Select(item => item.Volume.Key));
        foreach (var (volume, _) in wanted) request.Demand(volume.Namespace);

        List<CsiVolume> applied = [];
        foreach (var (volume, secrets) in wanted) applied.Add(await apply(volume, secrets));
        var state = request.Region.State;
        await request.WriteJsonAsync(new CsiVolumesResponse([.. applied.Select(volume => ToModel(request, state, volume))]), state.Index);
    }

    private async Task DeregisterAsync(ApiRequest request)
    {
        var force = request.Parameter("force") switch
        {
            "" or "0" or "f" or "F" or "false" or "False" or "FALSE" => false,
            "1" or "t" or "T" or "true" or "True" or "TRUE" => true,
            _ => throw ApiException.BadRequest("invalid force value"),
        };
        await service.DeregisterAsync(request.SingleNamespace, request.Id, force, request.Aborted);
        request.SetIndex(request.Region.State.Index);
    }

    private async Task DeleteAsync(ApiRequest request)
    {
        request.Demand(ReadPlugins);
        await service.DeleteAsync(request.SingleNamespace, request.Id, SecretsOf(request), request.Aborted);
        request.SetIndex(request.Region.State.Index);
    }

    private async Task DetachAsync(ApiRequest request)
    {
        request.Demand(ReadPlugins);
        var node = request.Parameter("node");
        if (node.Length == 0) throw ApiException.BadRequest("detach requires node ID");
        request.Subject = node;
        await service.DetachAsync(request.SingleNamespace, request.Id, node, request.Flag("force"), request.Aborted);
        request.SetIndex(request.Region.State.Index);
    }

    private async Task ConfirmAsync(ApiRequest request)
    {
        request.Demand(ReadPlugins);
        await confirmation.ConfirmAsync(request.SingleNamespace, request.Id, request.Flag("force"), request.Aborted);
        request.SetIndex(request.Region.State.Index);
    }

    private Task ListExternalAsync(ApiRequest request) => ListOfProviderAsync(request, async plugin =>
    {
        var page = await service.ListExternalAsync(plugin, request.Query.PerPage, request.Query.NextToken, request.Aborted);
        return new CsiExternalVolumesResponse([.. page.Volumes.Select(CsiExternalVolumeModel.Of)], page.NextToken);
    });

    private Task ListSnapshotsAsync(ApiRequest request) => ListOfProviderAsync(request, async plugin =>
    {
        var page = await service.ListSnapshotsAsync(plugin, SecretsOf(request), request.Query.PerPage, request.Query.NextToken, request.Aborted);
        return new CsiSnapshotsResponse([.. page.Snapshots.Select(CsiSnapshotModel.Of)], page.NextToken);
    });

    private static async Task ListOfProviderAsync<T>(ApiRequest request, Func<string, Task<T>> list)
    {
        var plugin = request.Parameter("plugin_id");
        var state = await request.ReadOnceAsync();
        if (plugin.Length == 0 || !state.CsiPluginIds().Any())
        {
            await request.WriteJsonAsync(new List<string>(), state.Index);
            return;
        }

        // A provider knows no namespaces, so its lists show the volumes of all.
        request.DemandAgain();
        request.Demand(ListPlugins);
        await request.WriteJsonAsync(await list(plugin), state.Index);
    }

    private async Task CreateSnapshotsAsync(ApiRequest request)
    {
        request.Demand(ReadPlugins);
        var body = await request.ReadJsonAsync<CsiSnapshotsRequest>(request.Options.MaxBodyBytes, "snapshots");
        var wanted = (body.Snapshots ?? []).OfType<CsiSnapshotSpec>().ToList();
        if (wanted.Count == 0) throw ApiException.BadRequest("missing snapshot definition: expected {\"Snapshots\": [{\"SourceVolumeID\": …}]}");
        request.Subject = string.Join(' ', wanted.Select(spec => spec.SourceVolumeId));

        List<CsiSnapshot> taken = [];
        foreach (var spec in wanted)
        {
            var secrets = spec.Secrets is { IsEmpty: false } ? CsiVolumeSpec.Complete(spec.Secrets) : SecretsOf(request);
            var parameters = CsiVolumeSpec.Complete(spec.Parameters);
            taken.Add(await service.CreateSnapshotAsync(request.SingleNamespace, spec.SourceVolumeId ?? "", spec.Name ?? "", secrets, parameters, request.Aborted));
        }

        await request.WriteJsonAsync(new CsiSnapshotsResponse([.. taken.Select(CsiSnapshotModel.Of)]), request.Region.State.Index);
    }

    private async Task DeleteSnapshotAsync(ApiRequest request)
    {
        request.Demand(ReadPlugins);
        var plugin = request.Parameter("plugin_id");
        var snapshot = request.Parameter("snapshot_id");
        if (plugin.Length == 0 || snapshot.Length == 0) throw ApiException.BadRequest("deleting a snapshot requires plugin_id and snapshot_id");
        request.Subject = $"{plugin} {snapshot}";
        var state = await request.ReadOnceAsync();
        await service.DeleteSnapshotAsync(plugin, snapshot, SecretsOf(request), request.Aborted);
        request.SetIndex(state.Index);
    }

    private static async Task<(RegionState State, ulong Index)> WaitAsync(ApiRequest request, params WatchTarget[] targets)
    {
        var read = await request.ReadAsync(targets);
        request.DemandAgain();
        return read;
    }

    private static CsiVolumeModel ToModel(ApiRequest request, RegionState state, CsiVolume volume) =>
        new CsiMapping(state).ToModel(volume, text => request.HideNodes(state, text));

    private static EquatableMap<string> SecretsOf(ApiRequest request)
    {
        var secrets = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var pair in request.Http.Request.Headers["X-Nomad-CSI-Secrets"].ToString().Split(','))
        {
            if (pair.Split('=', 2) is [var key, var value]) secrets[key] = value;
        }

        return secrets.ToEquatableMap();
    }

    private static ApiException UnknownAction() =>
        ApiException.NotFound("resource not found: the actions are create, delete, detach and confirm. Write a slash in the ID of a volume as %2F");
}
