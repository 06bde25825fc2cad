using System.Text.Json;
using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

/// <summary>Storage plugins (CSI), their volumes and their snapshots.</summary>
public sealed class CsiOperations(RegionClient client) : ApiArea(client)
{
    /// <summary>A request can need several calls to a plugin, and each may take two minutes.</summary>
    private static readonly TimeSpan PluginTime = TimeSpan.FromMinutes(5);

    public Task<ApiList<ApiCsiPlugin>> ListPluginsAsync(CancellationToken cancellation, string? prefix = null) =>
        Get("/v1/plugins").With("type", "csi").With("prefix", prefix).ListAsync<ApiCsiPlugin>(cancellation);

    public Task<ApiCsiPlugin> GetPluginAsync(string id, CancellationToken cancellation) => Get($"/v1/plugin/csi/{id}").ReadAsync<ApiCsiPlugin>(cancellation);

    /// <param name="prefix">The beginning of an ID.</param>
    public Task<ApiList<ApiCsiVolume>> ListVolumesAsync(string? jobNamespace, CancellationToken cancellation, string? prefix = null, string? nodeId = null) =>
        Get("/v1/volumes").With("type", "csi").With("prefix", prefix).With("node_id", nodeId).In(jobNamespace).ListAsync<ApiCsiVolume>(cancellation);

    public Task<ApiCsiVolume> GetVolumeAsync(ApiCsiVolume listed, CancellationToken cancellation) =>
        Get($"/v1/volume/csi/{listed.Id}").In(listed.Namespace).ReadAsync<ApiCsiVolume>(cancellation);

    /// <summary>Registers a volume that the provider has already, or updates the one with its ID.</summary>
    /// <param name="volume">The volume in the JSON of the API.</param>
    /// <param name="skipsPlugin">Its plugin need not run yet.</param>
    public Task<ApiCsiVolumeChange> RegisterAsync(JsonElement volume, string? jobNamespace, CancellationToken cancellation, bool skipsPlugin = false) =>
        ApplyAsync(Put($"/v1/volume/csi/{volume.Text("ID")}").In(jobNamespace).With("skip_plugin", skipsPlugin), volume, cancellation);

    /// <summary>Has the provider create a volume, or updates the one with its ID.</summary>
    /// <param name="volume">The volume in the JSON of the API.</param>
    public Task<ApiCsiVolumeChange> CreateAsync(JsonElement volume, string? jobNamespace, CancellationToken cancellation) =>
        ApplyAsync(Put($"/v1/volume/csi/{volume.Text("ID")}/create").In(jobNamespace), volume, cancellation);

    /// <summary>Forgets a volume. The provider keeps it.</summary>
    public Task DeregisterAsync(ApiCsiVolume volume, bool force, CancellationToken cancellation) =>
        Delete($"/v1/volume/csi/{volume.Id}").In(volume.Namespace).With("force", force).SendAsync(cancellation);

    /// <summary>Has the provider destroy a volume.</summary>
    public Task DeleteAsync(ApiCsiVolume volume, IReadOnlyDictionary<string, string> secrets, CancellationToken cancellation) =>
        ToPlugin(Delete($"/v1/volume/csi/{volume.Id}/delete").In(volume.Namespace), secrets).SendAsync(cancellation);

    /// <param name="node">The name or ID of a node, which need not exist any more.</param>
    public Task DetachAsync(ApiCsiVolume volume, string node, bool force, CancellationToken cancellation) =>
        Delete($"/v1/volume/csi/{volume.Id}/detach").In(volume.Namespace).With("node", node).With("force", force).SendAsync(cancellation);

    /// <summary>Confirms that no node uses a restored volume without the servers' knowledge.</summary>
    public Task ConfirmAsync(ApiCsiVolume volume, bool force, CancellationToken cancellation) =>
        Put($"/v1/volume/csi/{volume.Id}/confirm").In(volume.Namespace).With("force", force).SendAsync(cancellation);

    public Task<ApiCsiSnapshots> CreateSnapshotAsync(
        ApiCsiVolume volume, string name, IReadOnlyDictionary<string, string> parameters, IReadOnlyDictionary<string, string> secrets,
        CancellationToken cancellation)
    {
        return Put("/v1/volumes/snapshot").In(volume.Namespace).Allow(PluginTime).Members(Write).ReadAsync<ApiCsiSnapshots>(cancellation);

        void Write(Utf8JsonWriter json)
        {
            json.WriteStartArray("Snapshots");
            json.WriteStartObject();
            json.Add("SourceVolumeID", volume.Id).Add("PluginID", volume.PluginId).Add("Name", name).Add("Parameters", parameters).Add("Secrets", secrets);
            json.WriteEndObject();
            json.WriteEndArray();
        }
    }

    public Task DeleteSnapshotAsync(string pluginId, string id, IReadOnlyDictionary<string, string> secrets, CancellationToken cancellation) =>
        ToPlugin(Delete("/v1/volumes/snapshot").With("plugin_id", pluginId).With("snapshot_id", id), secrets).SendAsync(cancellation);

    public Task<ApiCsiSnapshots> ListSnapshotsAsync(
        string pluginId, ListOptions page, IReadOnlyDictionary<string, string> secrets, CancellationToken cancellation) =>
        ToPlugin(Get("/v1/volumes/snapshot").With("plugin_id", pluginId).With(page), secrets).ReadAsync<ApiCsiSnapshots>(cancellation);

    private static ApiRequest ToPlugin(ApiRequest request, IReadOnlyDictionary<string, string> secrets)
    {
        if (secrets.Count > 0) request.Header("X-Nomad-CSI-Secrets", string.Join(',', secrets.Select(secret => $"{secret.Key}={secret.Value}")));
        return request.Allow(PluginTime);
    }

    private static Task<ApiCsiVolumeChange> ApplyAsync(ApiRequest request, JsonElement volume, CancellationToken cancellation) =>
        request.Allow(PluginTime).Members(json => json.Add("Volumes", JsonText.Array([volume]))).ReadAsync<ApiCsiVolumeChange>(cancellation);
}
