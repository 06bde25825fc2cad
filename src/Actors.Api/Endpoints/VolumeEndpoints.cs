using System.Text.Json;
using Actors.Api.Csi;
using Actors.Api.Filtering;
using Actors.Api.Http;
using Actors.Api.Mapping;
using Actors.Api.Models;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Server;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/volumes</c>, <c>/v1/volume/host/…</c>.</summary>
internal static class VolumeEndpoints
{
    private const string HostType = "host";

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Volumes";
        routes.Get("/v1/volumes", "Lists the volumes of a type", ListAsync).Answers<List<VolumeListStub>>();
        routes.Put("/v1/volume/host/create", "Creates or updates a host volume", CreateAsync).Takes<HostVolumeRequest>().Answers<HostVolumeResponse>();
        routes.Put("/v1/volume/host/register", "Registers a directory of a node as a host volume", RegisterAsync).Takes<HostVolumeRequest>().Answers<HostVolumeResponse>();
        routes.Get("/v1/volume/host/{id}", "Reads a host volume", ReadAsync).Answers<VolumeModel>();
        routes.Delete("/v1/volume/host/{id}", "Deletes an unused host volume, whose files stay for 7 days unless destroy is set", DeleteAsync);
        routes.Delete("/v1/volume/host/{id}/delete", "Deletes an unused host volume, whose files stay for 7 days unless destroy is set", DeleteAsync);
    }

    private static Task ListAsync(ApiRequest request) => CsiEndpoints.IsAsked(request) ? CsiEndpoints.ListAsync(request) : ListHostAsync(request);

    private static async Task ListHostAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Nodes);
        var (query, node, pool) = (request.Query, request.Parameter("node_id"), request.Parameter("node_pool"));
        var volumes = request.Parameter("type") != HostType ? [] : state.Operator.HostVolumes.Values.Where(v =>
            (query.AllNamespaces ? request.Sees(v.Namespace) : v.Namespace == query.Namespace)
            && (node.Length == 0 || v.NodeId == node)
            && (pool.Length == 0 || v.NodePool == pool)
            && (v.Id.StartsWith(query.Prefix, StringComparison.Ordinal) || v.Name.StartsWith(query.Prefix, StringComparison.Ordinal)));
        var wanted = ItemFilter.Wanted(volumes, query.Filter, v => VolumeMapping.ToStub(v, state));
        await request.WriteListAsync(index, wanted, ListOrders.HostVolumes, v => VolumeMapping.ToStub(v, state));
    }

    private static async Task ReadAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Nodes);
        await request.WriteJsonAsync(VolumeMapping.ToModel(Find(request, state), state), index);
    }

    private static Task CreateAsync(ApiRequest request) => ApplyAsync(request, registers: false);

    private static Task RegisterAsync(ApiRequest request) => ApplyAsync(request, registers: true);

    /// <summary>The region knows of the volume before its node makes it: what a node has is always known, and a server that ends in between leaves something that can be made again or deleted.</summary>
    private static async Task ApplyAsync(ApiRequest request, bool registers)
    {
        var body = await request.ReadJsonAsync<HostVolumeRequest>(request.Options.MaxBodyBytes, "a host volume");
        var said = body.Volume ?? throw ApiException.BadRequest("missing volume definition: expected {\"Volume\": {…}}");
        var command = request.NewRepeatableCommand();
        var state = await request.ReadOnceAsync();
        var isNew = said.Id.Length == 0;
        if (!isNew && !state.Operator.HostVolumes.ContainsKey(said.Id)) throw ApiException.NotFound($"cannot update volume {said.Id}: it does not exist");

        if (isNew && request.Region.IsOlderThanNodes)
        {
            const string Advice = "Let them connect as pbm node status says, and try again a minute later";
            throw new ApiException(409, $"The region's state is older than its nodes, which may have a volume {said.Name} already. {Advice}");
        }

        // A repeated request means the same volume.
        var id = isNew ? command.RequestId : said.Id;
        var wanted = said with { Id = id, Namespace = said.Namespace.Length == 0 && isNew ? request.SingleNamespace : said.Namespace };
        await request.SendAsync<CommandAccepted>(new ApplyHostVolume(command, wanted) { IsRegistration = registers });
        var volume = request.Region.State.Operator.HostVolumes.GetValueOrDefault(id) ?? throw ApiException.NotFound($"volume {id} was deleted while it was being created");
        try
        {
            var brief = new VolumeArguments { Volume = volume with { Backup = null, Data = null } };
            if (isNew || ConcernsNode(state, state.Operator.HostVolumes[id], said))
                await AskNodeAsync(request, brief, volume.HostPath.Length > 0 ? StreamMethods.RegisterVolume : StreamMethods.CreateVolume);
        }
        catch (Exception e) when (isNew && e is ClientCallException or ClientUnreachableException)
        {
            await request.SendAuthorizedAsync(new DeleteHostVolume(command with { RequestId = $"{command.RequestId}-undo" }, volume.Id));
            throw;
        }

        var after = request.Region.State;
        await request.WriteJsonAsync(new HostVolumeResponse { Volume = VolumeMapping.ToModel(volume, after) }, after.TableIndex(StateTable.Nodes));
    }

    /// <summary>Whether a node must hear of an update. It creates a directory only for a volume whose creation was interrupted.</summary>
    private static bool ConcernsNode(RegionState state, HostVolume known, HostVolume said)
    {
        if (state.ClaimsOf(known).Any() || known.Data?.Operation is not null) return false;
        if (said.HostPath.Length > 0) return true;
        return state.StatusOf(known) switch
        {
            HostVolumes.Ready => !said.Parameters.IsEmpty || !said.RequestedCapabilities.IsEmpty,
            HostVolumes.Pending => known is { Generation: 0, Data: null },
            _ => false,
        };
    }

    /// <summary>
    /// The node lets go of it first: what the region has forgotten, no node has any more. By force it is forgotten also when
    /// the node can't be asked, or can't let go of it; then the node is told when it comes back.
    /// </summary>
    private static async Task DeleteAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        if (request.Flag("destroy") && Volumes.DeletedVolumeEndpoints.Find(request, state, request.Id) is { } deleted)
        {
            await AskNodeAsync(request, VolumeArguments.ToDelete(deleted, destroys: true), StreamMethods.DeleteVolume);
            return;
        }

        var volume = Find(request, state);
        if (state.ClaimsOf(volume).FirstOrDefault() is { } claim)
            throw new ApiException(409, $"cannot delete volume {volume.Id}: allocation {claim.Id} uses it");
        if (volume.Data?.Operation is { } operation) throw new ApiException(409, VolumeOperations.Busy(volume, operation));
        if (state.NodeOf(volume) is not null) await LetGoAsync(request, volume);
        request.SetIndex((await request.SendAsync<CommandAccepted>(new DeleteHostVolume(request.NewCommand(), volume.Id, IsLeft: true))).Index);
    }

    private static async Task LetGoAsync(ApiRequest request, HostVolume volume)
    {
        try
        {
            await AskNodeAsync(request, VolumeArguments.ToDelete(volume, request.Flag("destroy")), StreamMethods.DeleteVolume);
        }
        catch (Exception e) when (request.Flag("force") && e is ClientCallException or ClientUnreachableException)
        {
            // The node is told at its next registration.
        }
    }

    private static async Task AskNodeAsync(ApiRequest request, VolumeArguments brief, string method)
    {
        var arguments = JsonSerializer.SerializeToUtf8Bytes(brief, StreamJson.Default.VolumeArguments);
        await using var call = await request.Region.CallClientAsync(NodeId.Parse(brief.Volume.NodeId), method, arguments, request.Aborted);
        await ClientReply.ReadWholeAsync(request, call);
    }

    public static HostVolume Find(ApiRequest request, RegionState state) =>
        state.Operator.HostVolumes.GetValueOrDefault(request.Id) is { } found && (request.Query.AllNamespaces || found.Namespace == request.Query.Namespace)
            ? found
            : throw ApiException.NotFound("volume not found");
}
