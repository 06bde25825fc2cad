using System.Text.Json;
using Actors.Connection.Answers;
using Actors.Contracts.Serialization;
using Actors.Contracts.Volumes;

namespace Actors.Connection.Operations;

public sealed class VolumeOperations(RegionClient client) : ApiArea(client)
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);

    /// <param name="prefix">The beginning of an ID or a name.</param>
    public Task<ApiList<ApiVolume>> ListAsync(string? jobNamespace, CancellationToken cancellation, string? prefix = null) =>
        Get("/v1/volumes").With("type", "host").With("prefix", prefix).In(jobNamespace).ListAsync<ApiVolume>(cancellation);

    /// <summary>Creates a volume, or updates the one with its ID. It is pending until its node has made it.</summary>
    public Task<ApiVolume> CreateAsync(HostVolume volume, CancellationToken cancellation) => ApplyAsync(Put("/v1/volume/host/create"), volume, cancellation);

    /// <summary>Returns the volume when it is not pending any more.</summary>
    public async Task<ApiVolume> WaitAsync(ApiVolume volume, CancellationToken cancellation)
    {
        while (volume.State == "pending")
        {
            var request = Get($"/v1/volume/host/{volume.Id}").In(volume.Namespace).After(new BlockingQuery(volume.StateIndex, Wait));
            volume = await request.ReadAsync<ApiVolume>(cancellation).ConfigureAwait(false);
        }

        return volume;
    }

    public Task SetBackupSettingsAsync(string id, BackupSettings settings, string? jobNamespace, CancellationToken cancellation)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(settings, ContractsJson.Default.BackupSettings);
        return Put($"/v1/volume/host/{id}/backup-settings").In(jobNamespace).Body(body).SendAsync(cancellation);
    }

    private async Task<ApiVolume> ApplyAsync(ApiRequest request, HostVolume volume, CancellationToken cancellation)
    {
        var change = await request.Members(writer =>
        {
            writer.WritePropertyName("Volume");
            JsonSerializer.Serialize(writer, volume, ContractsJson.Default.HostVolume);
        }).ReadAsync<ApiVolumeChange>(cancellation).ConfigureAwait(false);
        return change.Volume ?? throw Client.Failure("the agent did not return the volume");
    }
}
