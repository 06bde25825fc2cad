using System.Text.Json;
using Actors.Connection.Answers;
using Actors.Contracts.Serialization;
using Actors.Contracts.Volumes;

namespace Actors.Connection.Operations;

/// <summary>An operation on the data of a volume.</summary>
public sealed record VolumeDataRequest
{
    private VolumeDataRequest(string action) => Action = action;

    public static VolumeDataRequest Backup => new("backup");

    public static VolumeDataRequest Verify => new("verify");

    public static VolumeDataRequest Open => new("open");

    public static VolumeDataRequest Move => new("move");

    public static VolumeDataRequest Failover => new("failover");

    public static VolumeDataRequest Restore => new("restore");

    public string? NodeId { get; init; }

    /// <summary>The ID of a backup, an age or a time; null: the newest backup.</summary>
    public string? At { get; init; }

    /// <summary>An age or a time to which a restore takes a database from its archive, or <c>latest</c>.</summary>
    public string? To { get; init; }

    /// <summary>The volume whose backup a restore takes; null: its own.</summary>
    public string? SourceId { get; init; }

    public string? MaxPause { get; init; }

    /// <summary>Leave the volumes alone that are used together with this one.</summary>
    public bool IsAlone { get; init; }

    /// <summary>The user confirms that the machine of an unreachable node is switched off.</summary>
    public bool IsMachineOff { get; init; }

    /// <summary>A failover does not wait for the old node.</summary>
    public bool IsForced { get; init; }

    public bool IsDryRun { get; init; }

    internal string Action { get; }

    internal string? NewName { get; private init; }

    internal string? Generation { get; private init; }

    public static VolumeDataRequest RestoreAs(string name) => new("restore-as") { NewName = name };

    public static VolumeDataRequest RestoreCopy(string generation) => new("restore-copy") { Generation = generation };
}

public sealed class VolumeOperations(RegionClient client) : ApiArea(client)
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);

    /// <summary>The answer begins only after a whole capture or upload.</summary>
    private static readonly TimeSpan TransferLimit = TimeSpan.FromHours(24);

    /// <param name="prefix">The beginning of an ID or a name.</param>
    public Task<ApiList<ApiVolume>> ListAsync(
        string? jobNamespace, CancellationToken cancellation, string? prefix = null, string? nodeId = null, string? nodePool = null) =>
        Get("/v1/volumes").With("type", "host").With("prefix", prefix).With("node_id", nodeId).With("node_pool", nodePool).In(jobNamespace)
            .ListAsync<ApiVolume>(cancellation);

    public Task<ApiVolume> GetAsync(string id, string? jobNamespace, CancellationToken cancellation, BlockingQuery? after = null) =>
        Get($"/v1/volume/host/{id}").In(jobNamespace).After(after).ReadAsync<ApiVolume>(cancellation);

    /// <summary>Backups, operations and problems. Empty for Nomad, and for a token that may not read volumes.</summary>
    /// <param name="id">Null: all volumes.</param>
    public async Task<IReadOnlyList<ApiVolumeStatus>> ListStatusAsync(string? jobNamespace, CancellationToken cancellation, string? id = null)
    {
        try
        {
            return await Get("/v1/volumes/data").With("id", id).In(jobNamespace).ListAsync<ApiVolumeStatus>(cancellation).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.IsNotFound || e.IsForbidden)
        {
            return [];
        }
    }

    /// <returns>A list with the status of the volume, or an empty one if it was deleted.</returns>
    public Task<ApiList<ApiVolumeStatus>> WatchStatusAsync(ApiVolume volume, BlockingQuery after, CancellationToken cancellation) =>
        Get("/v1/volumes/data").With("id", volume.Id).In(volume.Namespace).After(after).ListAsync<ApiVolumeStatus>(cancellation);

    /// <summary>Registers a directory that a node has already.</summary>
    public Task<ApiVolume> RegisterAsync(HostVolume volume, CancellationToken cancellation) =>
        ApplyAsync(Put("/v1/volume/host/register"), volume, cancellation);

    /// <summary>Creates a volume, or updates the one with its ID. It is pending until its node has made it.</summary>
    public Task<ApiVolume> CreateAsync(HostVolume volume, CancellationToken cancellation) => ApplyAsync(Put("/v1/volume/host/create"), volume, cancellation);

    /// <summary>Returns the volume when it is not pending any more.</summary>
    public async Task<ApiVolume> WaitAsync(ApiVolume volume, CancellationToken cancellation)
    {
        while (volume.State == "pending")
            volume = await GetAsync(volume.Id, volume.Namespace, cancellation, new BlockingQuery(volume.StateIndex, Wait)).ConfigureAwait(false);
        return volume;
    }

    public Task SetBackupSettingsAsync(string id, BackupSettings settings, string? jobNamespace, CancellationToken cancellation)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(settings, ContractsJson.Default.BackupSettings);
        return Put($"/v1/volume/host/{id}/backup-settings").In(jobNamespace).Body(body).SendAsync(cancellation);
    }

    /// <summary>Deletes a volume and its files.</summary>
    /// <param name="force">Without it, the node must answer: see <see cref="ApiException.IsNodeUnreachable"/>.</param>
    /// <param name="destroys">The node deletes the files at once.</param>
    public Task DeleteAsync(ApiVolume volume, bool force, bool destroys, CancellationToken cancellation) =>
        Delete($"/v1/volume/host/{volume.Id}/delete").In(volume.Namespace).With("force", force).With("destroy", destroys).SendAsync(cancellation);

    public Task<ApiList<ApiDeletedVolume>> ListDeletedAsync(CancellationToken cancellation) => Get("/v1/volumes/deleted").ListAsync<ApiDeletedVolume>(cancellation);

    /// <returns>The volume, which is pending until its node offers it.</returns>
    public Task<ApiVolume> UndeleteAsync(ApiDeletedVolume volume, CancellationToken cancellation) =>
        Put($"/v1/volume/host/{volume.Id}/undelete").In(volume.Namespace).ReadAsync<ApiVolume>(cancellation);

    public Task DeregisterAsync(ApiVolume volume, CancellationToken cancellation) =>
        Delete($"/v1/volume/host/{volume.Id}").In(volume.Namespace).SendAsync(cancellation);

    public Task<ApiVolumePlan> BeginAsync(ApiVolume volume, VolumeDataRequest request, CancellationToken cancellation) =>
        Put($"/v1/volume/host/{volume.Id}/{request.Action}").In(volume.Namespace)
            .With("name", request.NewName)
            .With("node_id", request.NodeId)
            .With("generation", request.Generation)
            .With("only", request.IsAlone)
            .With("source_id", request.SourceId)
            .With("at", request.At)
            .With("to", request.To)
            .With("max_pause", request.MaxPause)
            .With("machine_is_off", request.IsMachineOff)
            .With("force", request.IsForced)
            .With("dry_run", request.IsDryRun)
            .NoMembers().ReadAsync<ApiVolumePlan>(cancellation);

    public Task<ApiVolumePlan> RehearseUpgradeAsync(ApiVolume volume, DatabaseUpgrade upgrade, CancellationToken cancellation) =>
        Put($"/v1/volume/host/{volume.Id}/upgrade").In(volume.Namespace)
            .With("image", upgrade.Image)
            .With("folder", upgrade.Folder)
            .With("data_folder", upgrade.DataFolder)
            .NoMembers().ReadAsync<ApiVolumePlan>(cancellation);

    public Task CancelAsync(ApiVolume volume, CancellationToken cancellation) =>
        Delete($"/v1/volume/host/{volume.Id}/operation").In(volume.Namespace).SendAsync(cancellation);

    public Task<ApiMergeResult> MergeCopyAsync(ApiVolume volume, string generation, bool isDryRun, CancellationToken cancellation) =>
        Put($"/v1/volume/host/{volume.Id}/merge-copy").In(volume.Namespace).With("generation", generation).With("dry_run", isDryRun)
            .ReadAsync<ApiMergeResult>(cancellation);

    public Task DiscardCopyAsync(ApiVolume volume, string generation, CancellationToken cancellation) =>
        Delete($"/v1/volume/host/{volume.Id}/copy").In(volume.Namespace).With("generation", generation).SendAsync(cancellation);

    /// <returns>The files as a tar archive.</returns>
    public Task<AnswerStream> ExportAsync(ApiVolume volume, CancellationToken cancellation) =>
        Get($"/v1/volume/host/{volume.Id}/files").In(volume.Namespace).OpenAsync(cancellation, within: TransferLimit);

    /// <summary>Begins to replace the files by those of a tar archive.</summary>
    public async Task<ApiVolumePlan> ImportAsync(ApiVolume volume, Stream archive, CancellationToken cancellation)
    {
        using var content = new StreamContent(archive);
        var request = Put($"/v1/volume/host/{volume.Id}/files").In(volume.Namespace);
        await using var answer = await request.OpenAsync(cancellation, content, TransferLimit).ConfigureAwait(false);
        return new ApiVolumePlan { Json = JsonElement.Parse(await answer.ReadToEndAsync(cancellation).ConfigureAwait(false)) };
    }

    /// <summary>Where restic finds the backups of a volume, also of a deleted one.</summary>
    public Task<ApiRepository> GetRepositoryAsync(string id, CancellationToken cancellation) =>
        Get($"/v1/volume/host/{id}/repository").ReadAsync<ApiRepository>(cancellation);

    /// <summary>Forgets the backups that the target lacks.</summary>
    public Task<ApiForgottenBackups> ResetBackupsAsync(bool isDryRun, CancellationToken cancellation) =>
        Put("/v1/operator/backups/reset").With("dry_run", isDryRun).NoMembers().ReadAsync<ApiForgottenBackups>(cancellation);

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
