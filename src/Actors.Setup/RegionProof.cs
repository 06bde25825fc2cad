using Actors.Connection;
using Actors.Connection.Answers;
using Actors.Connection.Operations;
using Actors.Contracts.Jobs;
using Actors.JobSpec;

namespace Actors.Setup;

/// <summary>Finds out from the user's side whether a region works.</summary>
internal sealed class RegionProof(SetupSession session, RegionClient region)
{
    private const string JobId = "pbm-machine-check";

    // Every Debian and Ubuntu has Perl, so the proof needs no image.
    private const string JobText = $$"""
        job "{{JobId}}" {
          type      = "system"
          node_pool = "all"
          priority  = 1
          group "listener" {
            ephemeral_disk { size = 10 }
            network {
              mode = "bridge"
              port "check" { to = 7000 }
            }
            service {
              name     = "{{JobId}}"
              port     = "check"
              provider = "nomad"
            }
            task "listener" {
              driver = "DRIVER"
              config {
                command = "/usr/bin/perl"
                args    = ["-MIO::Socket::INET", "-e", "$s = IO::Socket::INET->new(LocalPort => 7000, Listen => 64) or die $!; $s->accept while 1"]
              }
              logs {
                max_files     = 1
                max_file_size = 1
              }
              resources {
                cpu    = 1
                memory = 16
              }
            }
          }
        }
        """;

    /// <summary>The region lets at most 10 nodes connect to 50 instances.</summary>
    private const int MaxSources = 10, MaxTargets = 50;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static bool IsReady(ApiNode node) => node.Status == "ready";

    /// <summary>The others forget the name of a server that has stopped in order, and list it by its address.</summary>
    public static bool IsNameless(ApiPeer peer) => peer.Id == peer.Address;

    public async Task<List<ApiNode>> ListReadyNodesAsync() => [.. (await region.Nodes.ListAsync(session.Cancellation).ConfigureAwait(false)).Where(IsReady)];

    /// <summary>Without all servers, a layout would appoint further ones.</summary>
    public async Task CheckServersAreKnownAsync(IEnumerable<string> names)
    {
        var peers = await region.Operator.ListPeersAsync(session.Cancellation).ConfigureAwait(false);
        SetupException.ThrowIfAny(peers.ExceptBy(names, peer => peer.Id).Select(peer => IsNameless(peer)
            ? $"The server at {peer.Address} does not run. Start it. If it is gone: pbm operator raft remove-peer -peer-address {peer.Address}"
            : $"This context does not know how to reach server {peer.Id} over SSH. Name all machines once: pbm machine add <user@host>..."));
    }

    /// <summary>Waits until the region has the servers and nodes of a layout.</summary>
    public async Task WaitForLayoutAsync(RegionLayout layout)
    {
        await WaitForServersAsync(layout.Servers.Count).ConfigureAwait(false);
        foreach (var machine in layout.Machines)
            await WaitForNodeAsync(machine.Facts.Name, needsEngine: true).ConfigureAwait(false);
    }

    /// <summary>Waits until the servers have a leader, and each of them is alive, has caught up and counts for the majority.</summary>
    public Task WaitForServersAsync(int count) => WaitAsync(async () =>
    {
        var health = await region.Operator.GetHealthAsync(session.Cancellation).ConfigureAwait(false);
        if (!health.Healthy)
            return "Not all servers are healthy. See: pbm server members";
        var voters = health.Servers.Count(server => server.Voter);
        return voters >= count ? null : $"Only {voters} of {count} servers count for the majority. See: pbm server members";
    });

    /// <summary>Removes the server of a stopped agent, if it has one. The others refuse that until they have noticed it, and have a leader.</summary>
    /// <param name="address">Its address among the servers; null: it was none.</param>
    public Task RemoveServerAsync(string name, string? address) => WaitAsync(async () =>
    {
        var peers = await region.Operator.ListPeersAsync(session.Cancellation).ConfigureAwait(false);
        if (peers.Any(peer => peer.Leader) && peers.All(peer => peer.Id != name && peer.Address != address))
        {
            await region.Agent.ForceLeaveAsync(name, session.Cancellation).ConfigureAwait(false);
            return null;
        }

        await region.Operator.RemovePeerAsync(address is null ? new RaftPeer(name) : new RaftPeer(null, address), session.Cancellation).ConfigureAwait(false);
        return $"Server {name} still counts for the majority. See: pbm operator raft list-peers";
    });

    /// <summary>Waits until a node answers the servers. Its status alone may be from before its restart.</summary>
    public Task WaitForNodeAsync(string name, bool needsEngine) => WaitAsync(async () =>
    {
        var node = (await ListReadyNodesAsync().ConfigureAwait(false)).Find(node => node.Name == name);
        if (node is null)
            return $"Node {name} is not ready. See: pbm node status";
        await region.Nodes.GetUsageAsync(node.Id, session.Cancellation).ConfigureAwait(false);
        return !needsEngine || HasDriver(node, "docker") || HasDriver(node, "podman")
            ? null
            : $"Node {name} cannot run containers. Check there: systemctl status docker";
    });

    /// <summary>Waits until resolvers have forgotten the records of a node that takes no work.</summary>
    public async Task WaitForVisitorsAsync(ApiNode node)
    {
        if (await ReadAsync(FindRecordsAsync).ConfigureAwait(false) is null) return;
        session.Host.Report("DNS", $"withdraw {node.Name}, and wait for the TTL");
        await WaitAsync(FindRecordsAsync, ServiceWatch.WorkWithin).ConfigureAwait(false);

        async Task<string?> FindRecordsAsync() => (await region.Nodes.ExplainLossAsync(node.Id, session.Cancellation).ConfigureAwait(false)).HasManagedRecords
            ? $"DNS still sends visitors to {node.Name}. See: pbm ingress dns"
            : null;
    }

    /// <summary>Says which hosts lead to nodes whatever happens to these.</summary>
    public async Task<IEnumerable<string>> DescribeHostsAsync(IEnumerable<ApiNode> nodes)
    {
        var losses = await Task.WhenAll(nodes.Select(node => region.Nodes.ExplainLossAsync(node.Id, session.Cancellation))).ConfigureAwait(false);
        return losses.SelectMany(loss => loss.Hosts).Distinct();
    }

    /// <summary>Waits until each node has sent a packet of full size to every other one through its tunnel.</summary>
    public Task WaitForMeshAsync() => WaitAsync(async () =>
        (await region.Nodes.GetMeshAsync(session.Cancellation).ConfigureAwait(false)).Problems is [_, ..] problems ? string.Join('\n', problems) : null);

    /// <summary>Runs a service in a <c>bridge</c> network on each node, and lets the nodes connect to all of them.</summary>
    /// <param name="needsBackup">Also waits for a backup of the region, which is due as soon as it has a job.</param>
    /// <returns>The number of connections between different nodes. All of them work.</returns>
    /// <exception cref="SetupException">One does not work. The message names its nodes and its port.</exception>
    public async Task<int> ConnectServicesAsync(bool needsBackup)
    {
        var nodes = await ListReadyNodesAsync().ConfigureAwait(false);
        var targets = Math.Min(MaxTargets, nodes.Count(node => node.SchedulingEligibility == "eligible"));
        var sources = Math.Min(MaxSources, nodes.Count);
        var driver = nodes.TrueForAll(node => HasDriver(node, "raw_exec")) ? "raw_exec" : "exec";
        var text = JobText.Replace("DRIVER", driver, StringComparison.Ordinal);
        var job = JobFile.Parse(text, new JobFileOptions { FileName = JobId }).Job!;
        var request = new RegisterRequest(job) { Submission = new JobSubmission { Source = text } };
        await RetryAsync(() => region.Jobs.RegisterAsync(request, null, session.Cancellation)).ConfigureAwait(false);
        try
        {
            await WaitAsync(() => FindBrokenConnectionsAsync(sources * targets)).ConfigureAwait(false);
            if (needsBackup)
                await WaitAsync(FindBackupProblemAsync).ConfigureAwait(false);
            return (sources * targets) - Math.Min(sources, targets);
        }
        finally
        {
            await region.Jobs.PurgeAsync(JobId, null, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private static bool HasDriver(ApiNode node, string driver) => node.Drivers.Find(driver)?.Healthy == true;

    private async Task<string?> FindBrokenConnectionsAsync(int expected)
    {
        var results = await region.Jobs.ProbeAsync(JobId, null, session.Cancellation).ConfigureAwait(false);
        var problems = results.Where(result => result.Result != "Open").Select(result => result.Problem).ToList();
        if (problems.Count > 0)
            return string.Join('\n', problems);
        if (results.Count >= expected)
            return null;
        var groups = await region.Jobs.ListHealthAsync(JobId, Contracts.JobId.DefaultNamespace, session.Cancellation).ConfigureAwait(false);
        var reasons = groups.Where(group => group.IsFailing).Select(group => group.Text);
        return string.Join('\n', ["A small service did not start on all nodes. See: pbm doctor", .. reasons]);
    }

    private async Task<string?> FindBackupProblemAsync()
    {
        var backups = await region.Operator.GetSnapshotScheduleAsync(session.Cancellation).ConfigureAwait(false);
        if (backups.RecoveryPoint is null || backups.RecoveryProblem.Length > 0)
            return $"The region runs, but has made no backup in {backups.Target}. {backups.RecoveryProblem}".TrimEnd();
        session.Host.ReportSuccess($"The region has a backup in {backups.Target}");
        return null;
    }

    /// <summary>Repeats an idempotent request until it succeeds. The region may have no leader for a moment while a server restarts.</summary>
    /// <exception cref="SetupException">The time is over. The message is the last answer.</exception>
    public Task RetryAsync(Func<Task> request) => WaitAsync(async () =>
    {
        await request().ConfigureAwait(false);
        return null;
    });

    /// <inheritdoc cref="RetryAsync"/>
    public async Task<T> ReadAsync<T>(Func<Task<T>> request)
    {
        T answer = default!;
        await RetryAsync(async () => answer = await request().ConfigureAwait(false)).ConfigureAwait(false);
        return answer;
    }

    /// <summary>Asks until there is no problem any more. A region that does not answer is one.</summary>
    /// <param name="within">Null: as long as an agent takes to start.</param>
    /// <exception cref="SetupException">The time is over. The message is the last problem.</exception>
    public async Task WaitAsync(Func<Task<string?>> findProblem, TimeSpan? within = null)
    {
        var begun = session.Host.Time.GetTimestamp();
        while (await TryAsync().ConfigureAwait(false) is { } problem)
        {
            if (session.Host.Time.GetElapsedTime(begun) > (within ?? Patience))
                throw new SetupException(problem);
            await Task.Delay(Pause, session.Cancellation).ConfigureAwait(false);
        }

        async Task<string?> TryAsync()
        {
            try
            {
                return await findProblem().ConfigureAwait(false);
            }
            catch (ApiException e) when (!e.IsForbidden)
            {
                return e.Message;
            }
            catch (Exception e) when (session.Host.IsUnanswered(e))
            {
                return $"{e.Message}\nA firewall must let this machine reach port 4646 of the servers (ufw allow 80,443,4646/tcp).";
            }
        }
    }
}
