using System.Net;
using System.Text.Json;
using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

/// <summary>Names a server by its ID or by its Raft address.</summary>
public sealed record RaftPeer(string? Id, string? Address = null);

public sealed record AutopilotRequest(
    bool CleanupDeadServers, long MinQuorum, long MaxTrailingLogs, string ServerStabilizationTime, string LastContactThreshold);

public sealed record PreemptionRequest(bool ForSystem, bool ForService, bool ForBatch, bool ForSysBatch);

public sealed record SchedulerRequest(
    string Algorithm, long NodeLimit, bool OversubscribesMemory, bool RejectsJobs, bool PausesEvaluations, PreemptionRequest Preemption);

/// <summary>The servers of a region, their settings, keys and snapshots.</summary>
public sealed class OperatorOperations(RegionClient client) : ApiArea(client)
{
    /// <summary>After it has stored a snapshot, the agent waits up to 90 s for the region to accept changes again.</summary>
    private static readonly TimeSpan RestoreTime = TimeSpan.FromMinutes(2);

    public async Task<IReadOnlyList<ApiPeer>> ListPeersAsync(CancellationToken cancellation) =>
        (await Get("/v1/operator/raft/configuration").ReadAsync<ApiPeers>(cancellation).ConfigureAwait(false)).Servers;

    public Task RemovePeerAsync(RaftPeer peer, CancellationToken cancellation) =>
        Delete("/v1/operator/raft/peer").With("id", peer.Id).With("address", peer.Address).SendAsync(cancellation);

    /// <param name="peer">Null: any healthy server.</param>
    public Task<ApiLeaderTransfer> TransferLeadershipAsync(RaftPeer? peer, CancellationToken cancellation) =>
        Put("/v1/operator/raft/transfer-leadership").With("id", peer?.Id).With("address", peer?.Address).ReadAsync<ApiLeaderTransfer>(cancellation);

    public Task<ApiAutopilotHealth> GetHealthAsync(CancellationToken cancellation) =>
        Get("/v1/operator/autopilot/health").OrUnhealthy(HttpStatusCode.TooManyRequests).ReadAsync<ApiAutopilotHealth>(cancellation);

    public Task<ApiAutopilot> GetAutopilotAsync(CancellationToken cancellation) =>
        Get("/v1/operator/autopilot/configuration").ReadAsync<ApiAutopilot>(cancellation);

    /// <returns>False: the configuration has another modify index.</returns>
    public async Task<bool> TrySetAutopilotAsync(AutopilotRequest settings, long? expectedIndex, CancellationToken cancellation)
    {
        var request = Put("/v1/operator/autopilot/configuration").With("cas", expectedIndex).Members(json => json
            .Add("CleanupDeadServers", settings.CleanupDeadServers)
            .Add("MinQuorum", settings.MinQuorum)
            .Add("MaxTrailingLogs", settings.MaxTrailingLogs)
            .Add("ServerStabilizationTime", settings.ServerStabilizationTime)
            .Add("LastContactThreshold", settings.LastContactThreshold));
        return (await request.SendAsync(cancellation).ConfigureAwait(false)).Body.ValueKind == JsonValueKind.True;
    }

    public Task<ApiSchedulerState> GetSchedulerAsync(CancellationToken cancellation) =>
        Get("/v1/operator/scheduler/configuration").ReadAsync<ApiSchedulerState>(cancellation);

    /// <returns>False: the configuration has another modify index.</returns>
    public async Task<bool> TrySetSchedulerAsync(SchedulerRequest settings, long? expectedIndex, CancellationToken cancellation)
    {
        var request = Put("/v1/operator/scheduler/configuration").With("cas", expectedIndex).Members(json => json
            .Add("SchedulerAlgorithm", settings.Algorithm)
            .Add("NodeLimitForFeasibilityChecks", settings.NodeLimit)
            .Add("MemoryOversubscriptionEnabled", settings.OversubscribesMemory)
            .Add("RejectJobRegistration", settings.RejectsJobs)
            .Add("PauseEvalBroker", settings.PausesEvaluations)
            .AddObject("PreemptionConfig", preemption => preemption
                .Add("SystemSchedulerEnabled", settings.Preemption.ForSystem)
                .Add("ServiceSchedulerEnabled", settings.Preemption.ForService)
                .Add("BatchSchedulerEnabled", settings.Preemption.ForBatch)
                .Add("SysBatchSchedulerEnabled", settings.Preemption.ForSysBatch)));
        return (await request.ReadAsync<ApiSchedulerState>(cancellation).ConfigureAwait(false)).Updated;
    }

    public Task<ApiList<ApiKey>> ListKeysAsync(CancellationToken cancellation) => Get("/v1/operator/keyring/keys").ListAsync<ApiKey>(cancellation);

    /// <param name="full">Also encrypt all variables again.</param>
    public Task<ApiKeyRotation> RotateKeyAsync(bool full, CancellationToken cancellation) =>
        Put("/v1/operator/keyring/rotate").With("full", full).NoMembers().ReadAsync<ApiKeyRotation>(cancellation);

    public Task RemoveKeyAsync(string id, bool force, CancellationToken cancellation) =>
        Delete($"/v1/operator/keyring/key/{id}").With("force", force).SendAsync(cancellation);

    /// <returns>A snapshot, with its <see cref="AnswerStream.Digest"/>.</returns>
    public Task<AnswerStream> OpenSnapshotAsync(CancellationToken cancellation) => Get("/v1/operator/snapshot").OpenAsync(cancellation);

    public Task<ApiSnapshot> RestoreSnapshotAsync(ReadOnlyMemory<byte> snapshot, CancellationToken cancellation) =>
        Put("/v1/operator/snapshot").Body(snapshot).Allow(RestoreTime).ReadAsync<ApiSnapshot>(cancellation);

    public Task<ApiSnapshotSchedule> GetSnapshotScheduleAsync(CancellationToken cancellation) =>
        Get("/v1/operator/snapshot/scheduled").ReadAsync<ApiSnapshotSchedule>(cancellation);

    public Task CollectGarbageAsync(CancellationToken cancellation) => Put("/v1/system/gc").NoMembers().SendAsync(cancellation);

    public Task ReconcileSummariesAsync(CancellationToken cancellation) => Put("/v1/system/reconcile/summaries").NoMembers().SendAsync(cancellation);

    public Task<ApiRecoveryKey> GetRecoveryKeyAsync(CancellationToken cancellation) =>
        Get("/v1/operator/recovery-key").ReadAsync<ApiRecoveryKey>(cancellation);

    public Task ConfirmRecoveryKeyAsync(string copy, CancellationToken cancellation) =>
        Put("/v1/operator/recovery-key").Members(json => json.Add("Key", copy)).SendAsync(cancellation);
}
