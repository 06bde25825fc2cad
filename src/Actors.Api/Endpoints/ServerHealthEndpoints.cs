using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Operators;
using Actors.Server;
using Actors.Server.Backups;
using Actors.Server.Storage;
using Actors.Server.Variables;
using Actors.State.Csi;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/operator/autopilot/…</c>, <c>/v1/operator/raft/…</c> and <c>/v1/operator/snapshot</c>: how the region's servers are, and what they keep.</summary>
internal static class ServerHealthEndpoints
{
    /// <summary>The state itself, and the position of the log in front of it.</summary>
    private const int MaxBackupBytes = RestoreRegion.MaxBytes + (4 << 20);

    private static readonly TimeSpan RestoreStepTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LeaderPollInterval = TimeSpan.FromMilliseconds(100);

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Operator";
        routes.Get("/v1/operator/autopilot/configuration", "Returns the autopilot configuration", ReadConfigurationAsync).Answers<AutopilotConfigurationModel>();
        routes.Map("/v1/operator/autopilot/configuration", ["PUT"], "Changes the autopilot configuration", ConfigureAsync).Takes<AutopilotConfigurationRequest>();
        routes.Get("/v1/operator/autopilot/health", "Returns the health of the servers", HealthAsync).Answers<AutopilotHealthResponse>();
        routes.Get("/v1/operator/raft/configuration", "Lists the servers in the Raft cluster", PeersAsync).Answers<RaftConfigurationResponse>();
        routes.Delete("/v1/operator/raft/peer", "Removes a failed server from the Raft cluster", RemoveAsync);
        routes.Put("/v1/operator/raft/transfer-leadership", "Transfers leadership to another server", TransferAsync).Answers<LeadershipTransferResponse>();
        routes.Get("/v1/operator/snapshot", "Saves a snapshot of the region's state", SaveAsync);
        routes.Put("/v1/operator/snapshot", "Restores the region's state from a snapshot", RestoreAsync).Answers<RestoredModel>();
        routes.Get("/v1/operator/snapshot/scheduled", "Lists the scheduled backups", BackupsAsync).Answers<BackupsModel>();
    }

    private static IReplicatedLog Log(ApiRequest request) => request.Http.RequestServices.GetService<IReplicatedLog>() ?? throw new ApiException(501, "This agent has no replicated log.");

    private static async Task RemoveAsync(ApiRequest request)
    {
        var query = request.Http.Request.Query;
        var peer = query["id"].ToString() is { Length: > 0 } id ? id : query["address"].ToString();
        if (peer.Length == 0)
            throw ApiException.BadRequest("Must specify either ?id with the server's ID or ?address with IP:port of peer to remove");
        await ChangeAsync(() => Log(request).RemoveServerAsync(peer, request.Aborted));
        await request.WriteJsonAsync("");
    }

    private static async Task TransferAsync(ApiRequest request)
    {
        var query = request.Http.Request.Query;
        var next = query["id"].ToString() is { Length: > 0 } id ? id : query["address"].ToString();
        var (from, to) = (Peer(request, request.Region.Leader?.Name), "");
        await ChangeAsync(async () => to = await Log(request).TransferLeadershipAsync(next.Length > 0 ? next : null, request.Aborted));
        await request.WriteJsonAsync(new LeadershipTransferResponse(from, Peer(request, to), from.Id == to));
    }

    private static RaftPeerModel Peer(ApiRequest request, string? name) => new(name ?? "", request.Region.Members.FirstOrDefault(m => m.Name == name)?.Log?.Address ?? "");

    private static async Task ChangeAsync(Func<Task> change)
    {
        try
        {
            await change();
        }
        catch (ArgumentException e)
        {
            throw new ApiException(400, e.Message, e);
        }
        catch (NotSupportedException e)
        {
            throw new ApiException(501, e.Message, e);
        }
    }

    private static async Task SaveAsync(ApiRequest request)
    {
        var operations = request.Http.RequestServices.GetService<IServerOperations>() ?? throw new ApiException(501, "This agent is not a server.");
        await using var backup = await SaveStateAsync(operations, request.Aborted);
        var response = request.Http.Response;
        request.SetIndex(backup.Index);
        response.ContentType = "application/x-gzip";
        response.ContentLength = backup.Content.Length;
        response.Headers["Digest"] = $"sha-256={Convert.ToBase64String(Convert.FromHexString(backup.Sha256))}";
        await backup.Content.CopyToAsync(response.Body, request.Aborted);
    }

    private static async Task<StateBackup> SaveStateAsync(IServerOperations operations, CancellationToken cancellationToken)
    {
        try
        {
            return await operations.SaveStateAsync(cancellationToken);
        }
        catch (IOException e)
        {
            throw new ApiException(500, $"This server cannot store the snapshot on its disk: {e.Message}", e);
        }
    }

    private static async Task RestoreAsync(ApiRequest request)
    {
        var body = await request.ReadBodyAsync(MaxBackupBytes, "a snapshot that is restored while the region runs. Restore a larger one to a new data directory");
        BackupSummary summary;
        IReadOnlyList<SavedChunk> state;
        try
        {
            (summary, state) = await Task.Run(() => StateBackups.Read(body, MaxBackupBytes));
        }
        catch (StorageException e)
        {
            throw new ApiException(400, e.Message, e);
        }

        var restored = await request.SendAsync<CommandAccepted>(new RestoreRegion(request.NewCommand(), state));
        var index = await WaitForNextTermAsync(request, Math.Max(restored.Index, summary.HighestIndex));
        List<string> warnings = [.. CheckMasterKey(request)];
        if (request.Region.State.HasUnconfirmedVolumes()) warnings.Add(CsiTexts.AfterRestore);
        var answer = new RestoredModel(summary.Index, index, summary.Jobs, summary.Nodes, summary.Allocations) { Warnings = warnings };
        await request.WriteJsonAsync(answer, index);
    }

    private static string[] CheckMasterKey(ApiRequest request)
    {
        try
        {
            request.Http.RequestServices.GetRequiredService<Keyring>().CheckMaster(request.Region.State.Operator.Variables);
            return [];
        }
        catch (KeyringException e)
        {
            return [$"The restored variables cannot be read yet. {e.Message}"];
        }
    }

    /// <returns>The index at which the region continues.</returns>
    private static async Task<ulong> WaitForNextTermAsync(ApiRequest request, ulong index)
    {
        try
        {
            var replica = request.Region.Replica;
            var state = await replica.WaitForIndexAsync(index, request.Aborted).WaitAsync(RestoreStepTimeout, request.Time);
            await replica.WaitForIndexAsync(state.RestoredIndex + 1, request.Aborted).WaitAsync(RestoreStepTimeout, request.Time);
            await WaitForLeaderAsync(request);
            return replica.State.RestoredIndex;
        }
        catch (TimeoutException e)
        {
            throw new ApiException(503, "The snapshot was restored, but the region does not accept changes yet. Check the servers with: pbm doctor", e);
        }
    }

    // A leader stores the start of its term before it takes requests.
    private static async Task WaitForLeaderAsync(ApiRequest request)
    {
        for (var began = request.Time.GetTimestamp(); request.Time.GetElapsedTime(began) < RestoreStepTimeout;)
        {
            try
            {
                await request.Region.Replica.ReadConsistentAsync(request.Aborted);
                return;
            }
            catch (RegionUnavailableException)
            {
                await Task.Delay(LeaderPollInterval, request.Time, request.Aborted);
            }
        }

        throw new TimeoutException();
    }

    private static async Task BackupsAsync(ApiRequest request)
    {
        var schedule = request.Http.RequestServices.GetService<IBackupSchedule>() ?? throw new ApiException(501, "This agent makes no backups.");
        var status = await schedule.ReadStatusAsync(request.Aborted);
        List<BackupModel> backups = [.. status.Backups.Select(b => new BackupModel(b.Name, b.At, b.Index, b.Bytes))];
        var whole = FindRegionBackup(request);
        await request.WriteJsonAsync(new BackupsModel(status.Target, GoDuration.Format(status.Interval), status.Keep, status.Problem, backups)
        {
            RecoveryPoint = whole?.At,
            HasLatestVolumes = whole?.HasVolumesOf(request.Region.State) == true,
            RecoveryProblem = whole?.Problem,
        });
    }

    private static RegionBackupStatus? FindRegionBackup(ApiRequest request)
    {
        try
        {
            return request.Http.RequestServices.GetRequiredService<RegionRecords>().Find(request.Region.State, RegionBackupStatus.Key);
        }
        catch (KeyringException e)
        {
            return new RegionBackupStatus(null, "", e.Message);
        }
    }

    private static async Task ReadConfigurationAsync(ApiRequest request)
    {
        var state = (await request.ReadOnceAsync()).Operator;
        await request.WriteJsonAsync(
            new AutopilotConfigurationModel
            {
                CleanupDeadServers = state.Autopilot.CleanupDeadServers,
                LastContactThreshold = GoDuration.Format(state.Autopilot.LastContactThreshold),
                MaxTrailingLogs = state.Autopilot.MaxTrailingLogs,
                MinQuorum = state.Autopilot.MinQuorum,
                ServerStabilizationTime = GoDuration.Format(state.Autopilot.ServerStabilizationTime),
                CreateIndex = state.AutopilotIndex,
                ModifyIndex = state.AutopilotIndex,
            },
            state.AutopilotIndex);
    }

    private static async Task ConfigureAsync(ApiRequest request)
    {
        var wanted = await request.ReadJsonAsync<AutopilotConfigurationRequest>(request.Options.MaxBodyBytes, "an autopilot configuration");
        if (wanted.EnableRedundancyZones || wanted.EnableCustomUpgrades)
            throw ApiException.BadRequest("EnableRedundancyZones and EnableCustomUpgrades are features of Nomad Enterprise, which Actors does not have.");
        var configuration = new AutopilotConfiguration
        {
            CleanupDeadServers = wanted.CleanupDeadServers,
            LastContactThreshold = wanted.LastContactThreshold,
            MaxTrailingLogs = wanted.MaxTrailingLogs,
            MinQuorum = wanted.MinQuorum,
            ServerStabilizationTime = wanted.ServerStabilizationTime,
        };
        var cas = request.ExpectedIndex;
        var reply = await request.SendOrConflictAsync(new ConfigureAutopilot(request.NewCommand(), configuration, cas));
        await request.WriteJsonAsync(reply is not null, reply?.Index ?? request.Region.State.Operator.AutopilotIndex);
    }

    private static Task HealthAsync(ApiRequest request)
    {
        var health = HealthOf(request.Region);
        return request.WriteJsonAsync(health, status: health.Healthy ? 200 : 429);
    }

    /// <summary>Whether the servers are well, and how many of them may fail.</summary>
    public static AutopilotHealthResponse HealthOf(IRegion region)
    {
        var state = region.State;
        var maxTrailing = (long)Math.Min(state.Operator.Autopilot.MaxTrailingLogs, long.MaxValue / 2);
        List<ServerHealthModel> servers =
        [
            .. region.Members.OrderBy(m => m.Name, StringComparer.Ordinal).Select(m => new ServerHealthModel
            {
                Id = m.Name,
                Name = $"{m.Name}.{region.Name}",
                Address = m.RpcAddress,
                SerfStatus = m.Status,
                Version = m.Version,
                Leader = m.IsLeader,
                LastTerm = (ulong)(m.Log?.Term ?? state.Term),
                LastIndex = (ulong?)m.Log?.LastEntry ?? state.Index,
                Voter = IsKnownVoter(region, m),
                Healthy = m.Status == "alive" && HasHealthyLog(region, m, maxTrailing),
            }),
        ];
        var voters = region.Leader?.Log?.Voters.Count ?? (servers.Count + region.UnknownServers);
        var alive = servers.Count(s => s is { Healthy: true, Voter: true });
        var unlisted = region.Leader?.Log?.FindUnlistedVoters(region.Members).Count ?? region.UnknownServers;
        var acceptsWrites = region.Leader is not null && region.WriteProblem is null;
        var isHealthy = acceptsWrites && unlisted == 0 && servers.TrueForAll(s => s.Healthy);
        return new AutopilotHealthResponse(isHealthy, Math.Max(0, alive - ((voters / 2) + 1)), servers);
    }

    private static bool HasHealthyLog(IRegion region, ServerMember server, long maxTrailing)
    {
        if (server.Log is not { } log) return true;

        // One that counts for the majority and has lost its log is not well, however short the log is.
        var hasLostLog = !log.IsVoter && IsVoter(region, server);
        var isBehind = log.LastEntry + maxTrailing < region.Leader?.Log?.LastEntry;
        return log.Fault is null && !hasLostLog && !isBehind;
    }

    /// <summary>The leader knows who votes; a server that is away may have missed that it no longer does.</summary>
    private static bool IsVoter(IRegion region, ServerMember member) =>
        member.Log is not { } log || (region.Leader?.Log is { } leader ? leader.Voters.Contains(log.Address) : log.IsVoter);

    /// <summary>Whether all live voters know that this server votes. Followers learn that after the leader, and cannot count its vote until then.</summary>
    private static bool IsKnownVoter(IRegion region, ServerMember member) =>
        IsVoter(region, member) && (member.Log is not { } log || region.Members
            .Where(other => other is { Status: "alive", Log.LastEntry: > 0 } && IsVoter(region, other))
            .All(other => other.Log!.Voters.Contains(log.Address)));

    private static Task PeersAsync(ApiRequest request)
    {
        var region = request.Region;
        var members = region.Members;
        List<RaftServerModel> peers =
        [
            .. members.Where(m => m.Status == "alive" || IsVoter(region, m))
                .Select(m => new RaftServerModel(m.Name, $"{m.Name}.{region.Name}", m.Log?.Address ?? m.RpcAddress, m.IsLeader, IsKnownVoter(region, m), "3")),
            .. (region.Leader?.Log?.FindUnlistedVoters(members) ?? [])
                .Select(voter => new RaftServerModel(voter, "(unknown)", voter, false, true, "3")),
        ];
        return request.WriteJsonAsync(new RaftConfigurationResponse([.. peers.OrderBy(p => p.Id, StringComparer.Ordinal)], region.State.Index));
    }
}
