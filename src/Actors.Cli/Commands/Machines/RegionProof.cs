using System.Net;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Jobs;
using Actors.Cli.Http;

namespace Actors.Cli.Commands.Machines;

/// <summary>Finds out from the user's side whether a region works.</summary>
internal sealed class RegionProof(Invocation invocation, ApiClient api)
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

    /// <summary>Waits until the servers have a leader, and each of them is alive, has caught up and counts for the majority.</summary>
    public Task WaitForServersAsync(int count) => WaitAsync(async () =>
    {
        var servers = (await GetAsync("/v1/operator/autopilot/health").ConfigureAwait(false)).As<ApiAutopilotHealth>().Servers.Count(server => server.Voter);
        return servers >= count ? null : $"Only {servers} of {count} servers count for the majority. See: pbm server members";
    });

    /// <summary>Removes the server of a stopped agent, if it has one. The others refuse that until they have noticed it, and have a leader.</summary>
    public Task RemoveServerAsync(string name) => WaitAsync(async () =>
    {
        var peers = (await GetAsync("/v1/operator/raft/configuration").ConfigureAwait(false)).As<ApiPeers>().Servers.ToList();
        if (peers.Exists(peer => peer.Leader) && !peers.Exists(peer => peer.Id == name))
        {
            await api.PutAsync("/v1/agent/force-leave", "{}"u8.ToArray(), invocation.Cancellation, ("node", name)).ConfigureAwait(false);
            return null;
        }

        await api.DeleteAsync("/v1/operator/raft/peer", invocation.Cancellation, ("id", name)).ConfigureAwait(false);
        return $"Server {name} still counts for the majority. See: pbm operator raft list-peers";
    });

    /// <summary>Waits until a node answers the servers. Its status alone may be from before its restart.</summary>
    public Task WaitForNodeAsync(string name, bool needsEngine) => WaitAsync(async () =>
    {
        var node = (await GetAsync("/v1/nodes").ConfigureAwait(false)).AsList<ApiNode>().FirstOrDefault(node => node.Name == name && IsReady(node));
        if (node is null)
            return $"Node {name} is not ready. See: pbm node status";
        await GetAsync($"/v1/client/stats?node_id={node.Id}").ConfigureAwait(false);
        return !needsEngine || HasDriver(node, "docker") || HasDriver(node, "podman")
            ? null
            : $"Node {name} cannot run containers. Check there: systemctl status docker";
    });

    /// <summary>Runs a service in a <c>bridge</c> network on each node, and lets the nodes connect to all of them.</summary>
    /// <returns>The number of connections between different nodes. All of them work.</returns>
    /// <exception cref="CommandFailedException">One does not work. The message names its nodes and its port.</exception>
    public async Task<int> ConnectServicesAsync()
    {
        var nodes = (await GetAsync("/v1/nodes").ConfigureAwait(false)).AsList<ApiNode>().Where(IsReady).ToList();
        var targets = Math.Min(MaxTargets, nodes.Count(node => node.SchedulingEligibility == "eligible"));
        var sources = Math.Min(MaxSources, nodes.Count);
        var text = JobText.Replace("DRIVER", nodes.TrueForAll(node => HasDriver(node, "raw_exec")) ? "raw_exec" : "exec", StringComparison.Ordinal);
        var job = await JobSource.ParseAsync(invocation, JobId, text).ConfigureAwait(false);
        await api.Jobs.RegisterAsync(job.ToDocument().ToRequest(null), null, invocation.Cancellation).ConfigureAwait(false);
        try
        {
            await WaitAsync(() => FindBrokenConnectionsAsync(sources * targets)).ConfigureAwait(false);
            return (sources * targets) - Math.Min(sources, targets);
        }
        finally
        {
            await api.DeleteAsync($"/v1/job/{JobId}", CancellationToken.None, ("purge", "true")).ConfigureAwait(false);
        }
    }

    private static bool IsReady(ApiNode node) => node.Status == "ready";

    private static bool HasDriver(ApiNode node, string driver) => node.Drivers.Find(driver)?.Healthy == true;

    private async Task<string?> FindBrokenConnectionsAsync(int expected)
    {
        var results = (await GetAsync($"/v1/jobs/probe?job={JobId}").ConfigureAwait(false)).AsList<ApiProbe>().ToList();
        if (results.Where(result => result.Result != "Open").Select(result => result.Problem).ToList() is [_, ..] problems)
            return string.Join('\n', problems);
        if (results.Count >= expected)
            return null;
        var health = await JobHealthView.OfJobAsync(api, JobId, Contracts.JobId.DefaultNamespace, invocation.Cancellation).ConfigureAwait(false);
        return string.Join('\n', ["A small service did not start on all nodes. See: pbm doctor", .. health.Lines(withJob: false)]);
    }

    private Task<Answer> GetAsync(string path) => api.GetAsync(path, invocation.Cancellation);

    private async Task WaitAsync(Func<Task<string?>> findProblem)
    {
        var begun = invocation.Cli.Time.GetTimestamp();
        while (await TryAsync().ConfigureAwait(false) is { } problem)
        {
            if (invocation.Cli.Time.GetElapsedTime(begun) > Patience)
                throw new CommandFailedException(problem);
            await Task.Delay(Pause, invocation.Cancellation).ConfigureAwait(false);
        }

        async Task<string?> TryAsync()
        {
            try
            {
                return await findProblem().ConfigureAwait(false);
            }
            catch (ApiException e) when (e.Status != HttpStatusCode.Forbidden)
            {
                return e.Status == HttpStatusCode.TooManyRequests ? "Not all servers are healthy. See: pbm server members" : e.Message;
            }
            catch (CommandFailedException e)
            {
                return $"{e.Message}\nA firewall must let this machine reach port 4646 of the servers (ufw allow 80,443,4646/tcp).";
            }
        }
    }
}
