using System.Globalization;
using System.Runtime.InteropServices;
using Actors.Api.Access;
using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Api.Monitoring;
using Actors.Contracts;
using Actors.Machine;
using Actors.Server;
using Actors.Server.Regions;
using Actors.State.Access;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/agent/…</c>: the agent that answers, and the servers it knows.</summary>
internal static class AgentEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Agent";
        routes.Get("/v1/agent/self", "Returns information about this agent", SelfAsync).Answers<AgentSelf>();
        routes.Get("/v1/agent/members", "Lists the servers", MembersAsync).Answers<AgentMembersResponse>();
        routes.Get("/v1/agent/servers", "Lists the server addresses for clients", ServersAsync).Answers<List<string>>();
        routes.Put("/v1/agent/servers", "Adds servers that this agent's client can connect to", UseServers);
        routes.Put("/v1/agent/reload", "Reloads the agent's certificates", ReloadAsync);
        routes.Get("/v1/agent/health", "Returns the health of this agent", HealthAsync).Answers<AgentHealthModel>();
        routes.Get("/v1/agent/schedulers", "Returns the schedulers of this agent", SchedulersAsync).Answers<AgentSchedulersResponse>();
        routes.Get("/v1/agent/schedulers/config", "Returns the number of schedulers", r => r.WriteJsonAsync(new AgentSchedulersConfigModel(r.Region.ServerName, 1, Schedulers))).Answers<AgentSchedulersConfigModel>();
        routes.Put("/v1/agent/schedulers/config", "Changes the number of schedulers", _ => throw new ApiException(501, "A region has one scheduler, on its leader. To change how many evaluations it processes in parallel, set server.evaluation-parallelism in the configuration."));
        routes.Get("/v1/agent/host", "Returns information about the agent's machine", HostAsync).Answers<AgentHostResponse>();
        routes.Put("/v1/agent/join", "Joins the cluster of another server", JoinAsync).Answers<JoinResponse>();
        routes.Put("/v1/agent/force-leave", "Removes a failed server", ForceLeaveAsync);
    }

    private static Task ReloadAsync(ApiRequest request)
    {
        AgentReload.Run(request.Options);
        return Task.CompletedTask;
    }

    private static async Task JoinAsync(ApiRequest request)
    {
        var addresses = request.Http.Request.Query["address"].Where(a => !string.IsNullOrEmpty(a)).ToList();
        if (addresses.Count == 0)
            throw ApiException.BadRequest("missing address to join");
        var joined = 0;
        var regions = request.Http.RequestServices.GetService<IRegions>();
        foreach (var address in addresses)
        {
            if (regions is null || await ConnectAsync(request, regions, OneWord(address!)) == request.Region.Name)
                await CommandAsync(request, $"cluster join -a {ClusterAddress(request, address!)}");
            joined++;
        }

        await request.WriteJsonAsync(new JoinResponse { NumJoined = joined, Error = "" });
    }

    private static async Task<string> ConnectAsync(ApiRequest request, IRegions regions, string address)
    {
        try
        {
            return await regions.JoinAsync(HostAndPort(request, address), request.Aborted);
        }
        catch (TimeoutException e)
        {
            throw new ApiException(504, e.Message, e);
        }
    }

    private static async Task ForceLeaveAsync(ApiRequest request)
    {
        var node = request.Parameter("node");
        if (node.Length == 0)
            throw ApiException.BadRequest("missing node to force leave");

        // A server that is not there has left: the command has nothing to do, and Nomad's tools expect it to succeed.
        if (request.Region.Members.FirstOrDefault(m => m.Name == node || $"{m.Name}.{request.Region.Name}" == node) is { } member)
            await CommandAsync(request, $"cluster forget -a {member.ClusterAddress}");
        else
            ForgetElsewhere(request, node);
        request.Http.Response.StatusCode = 200;
    }

    private static void ForgetElsewhere(ApiRequest request, string node)
    {
        try
        {
            request.Http.RequestServices.GetService<IRegions>()?.Forget(node);
        }
        catch (ArgumentException e)
        {
            throw new ApiException(400, e.Message, e);
        }
    }

    // A server's port for the servers of its region is Nomad's Serf port.
    private static string HostAndPort(ApiRequest request, string address)
    {
        var (host, port) = Split(address);
        return $"{host}:{(port > 0 ? port : Split(OwnAddress(request)).Port)}";
    }

    private static string OwnAddress(ApiRequest request) => request.Region.Members.FirstOrDefault(m => m.Name == request.Region.ServerName)?.ClusterAddress
        ?? throw new RegionUnavailableException("this server is still starting");

    // Nomad's tools know hosts and ports; the cluster's own addresses name the protocol and the actor system, too.
    private static string ClusterAddress(ApiRequest request, string address)
    {
        if (address.Contains("://", StringComparison.Ordinal))
            return address;
        var own = OwnAddress(request);
        var (_, port) = Split(address);
        return own[..(own.LastIndexOf('@') + 1)] + (port > 0 ? address : $"{address}:{Split(own).Port}");
    }

    private static Task UseServers(ApiRequest request)
    {
        if (request.Options.UseServers is not { } use)
            throw new ApiException(501, "Invalid method");
        var addresses = request.Http.Request.Query["address"].OfType<string>().Where(a => a.Length > 0).Select(OneWord).ToList();
        if (addresses.Count == 0)
            throw ApiException.BadRequest("missing server address");
        use(addresses);
        return Task.CompletedTask;
    }

    private static async Task CommandAsync(ApiRequest request, string line)
    {
        var commands = request.Http.RequestServices.GetService<IClusterCommands>() ?? throw new ApiException(501, "this agent does not accept cluster commands");
        try
        {
            await foreach (var _ in commands.ExecuteAsync(line, request.Aborted))
            {
                // What it says is for people at a prompt.
            }
        }
        catch (ArgumentException e)
        {
            throw new ApiException(400, e.Message, e);
        }
    }

    private static string OneWord(string address) => address.Any(char.IsWhiteSpace)
        ? throw ApiException.BadRequest($"an address must not contain spaces, found \"{address}\"")
        : address;

    private static Task SelfAsync(ApiRequest request)
    {
        var (options, region) = (request.Options, request.Region);
        var me = region.Members.FirstOrDefault(m => m.Name == region.ServerName);
        var leads = me?.IsLeader ?? false;
        var state = region.State;
        var index = state.Index.ToString(CultureInfo.InvariantCulture);
        var client = options.LocalNode?.Invoke() is { } node
            ? new Dictionary<string, IReadOnlyDictionary<string, string>> { ["client"] = new Dictionary<string, string> { ["node_id"] = node.ToString() } }
            : [];
        return request.WriteJsonAsync(new AgentSelf
        {
            Config = new AgentConfigModel
            {
                Region = region.Name,
                Datacenter = options.Datacenter,
                Name = options.Name,
                DataDir = options.DataDir,
                Server = new AgentServerConfigModel(options.ServerEnabled),
                Client = new AgentClientConfigModel(options.ClientEnabled),
                Acl = new EnabledModel(request.Http.RequestServices.GetRequiredService<RequestAccess>().IsEnabled),
                Ui = new EnabledModel(false),
                Version = new AgentVersionModel(options.Version, "", "", options.Revision),
                AdvertiseAddrs = me is null
                    ? new Dictionary<string, string> { ["HTTP"] = options.HttpAddress }
                    : new Dictionary<string, string> { ["HTTP"] = me.HttpAddress, ["RPC"] = me.RpcAddress, ["Serf"] = me.ClusterAddress },
            },
            Member = me is null ? null : ToModel(request, me),
            Stats = new Dictionary<string, IReadOnlyDictionary<string, string>>(client)
            {
                ["nomad"] = new Dictionary<string, string>
                {
                    ["server"] = options.ServerEnabled ? "true" : "false",
                    ["leader"] = leads ? "true" : "false",
                    ["leader_addr"] = region.Leader?.RpcAddress ?? "",
                    ["known_regions"] = RegionEndpoints.Known(request).Count.ToString(CultureInfo.InvariantCulture),
                },

                // What exporters read of Nomad's servers.
                ["raft"] = new Dictionary<string, string>
                {
                    ["applied_index"] = index,
                    ["commit_index"] = index,
                    ["last_log_index"] = index,
                    ["last_log_term"] = state.Term.ToString(CultureInfo.InvariantCulture),
                    ["term"] = state.Term.ToString(CultureInfo.InvariantCulture),
                    ["state"] = leads ? "Leader" : "Follower",
                    ["num_peers"] = Math.Max(0, region.Members.Count - 1).ToString(CultureInfo.InvariantCulture),
                },
                ["admission"] = new Dictionary<string, string>
                {
                    ["busy"] = region.Admission.IsBusy ? "true" : "false",
                    ["unplaced"] = region.Admission.Unplaced.ToString(CultureInfo.InvariantCulture),
                    ["waiting"] = region.Admission.Waiting.ToString(CultureInfo.InvariantCulture),
                },
                ["runtime"] = new Dictionary<string, string>
                {
                    ["arch"] = RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant(),
                    ["cpu_count"] = Environment.ProcessorCount.ToString(CultureInfo.InvariantCulture),
                    ["kernel.name"] = OperatingSystem.IsLinux() ? "linux" : OperatingSystem.IsWindows() ? "windows" : "darwin",
                    ["threads"] = ThreadPool.ThreadCount.ToString(CultureInfo.InvariantCulture),
                    ["version"] = RuntimeInformation.FrameworkDescription,
                },
            },
        });
    }

    private static Task MembersAsync(ApiRequest request) => request.WriteJsonAsync(new AgentMembersResponse
    {
        ServerName = request.Region.ServerName,
        ServerRegion = request.Region.Name,
        ServerDc = request.Options.Datacenter,
        Members =
        [
            .. request.Region.Members.OrderBy(m => m.Name, StringComparer.Ordinal).Select(m => ToModel(request, m)),
            .. RegionEndpoints.Known(request).Where(r => r.Name != request.Region.Name).SelectMany(r => r.Servers.Select(s => ToModel(s, s.Name == r.Leader))),
        ],
    });

    private static AgentMemberModel ToModel(RegionServer server, bool isLeader)
    {
        var (host, port) = Split(server.ClusterAddress);
        var tags = new Dictionary<string, string>
        {
            ["role"] = "nomad",
            ["region"] = server.Region,
            ["dc"] = server.Datacenter,
            ["build"] = server.Version,
            ["id"] = server.Name,
            ["rpc_addr"] = Split(server.RpcAddress).Host,
            ["port"] = Split(server.RpcAddress).Port.ToString(CultureInfo.InvariantCulture),
            ["http_addr"] = server.HttpAddress,
            ["raft_vsn"] = "3",
            ["vsn"] = "1",
        };
        if (isLeader)
            tags["leader"] = "true";
        if (server.FailedAt is { } since)
            tags["failed_at"] = since.ToString("O", CultureInfo.InvariantCulture);
        return new AgentMemberModel { Name = $"{server.Name}.{server.Region}", Addr = host, Port = port, Status = server.FailedAt is null ? "alive" : "failed", Tags = tags };
    }

    private static Task ServersAsync(ApiRequest request) =>
        request.WriteJsonAsync(request.Region.Members.Where(m => m.Status == "alive").Select(m => m.RpcAddress).Order(StringComparer.Ordinal).ToList());

    private static Task HealthAsync(ApiRequest request)
    {
        var type = request.Parameter("type");
        if (type is not ("" or "server" or "client"))
            throw ApiException.BadRequest($"type must be server or client, found \"{type}\"");

        HealthModel? server = null, client = null;
        if (request.Options.ServerEnabled && type != "client")
        {
            server = request.Region.Leader is null ? new HealthModel(false, "No cluster leader")
                : request.Region.WriteProblem is { } problem ? new HealthModel(false, Requirement.Of(AccessKinds.Agent, Capabilities.Read).IsMetBy(request.Caller.Rights) ? problem : "The region does not accept changes. Callers with permission to read agents see the reason.")
                : new HealthModel(true, request.Region.Warning ?? request.Options.Exposure ?? "ok");
        }

        if (request.Options.ClientEnabled && type != "server")
            client = request.Options.ClientHealth?.Invoke() is { } health ? new HealthModel(health.Ok, health.Message) : new HealthModel(true, "ok");
        if (type == "server" && server is null)
            server = new HealthModel(false, "server not enabled");
        if (type == "client" && client is null)
            client = new HealthModel(false, "client not enabled");

        var ok = (server?.Ok ?? true) && (client?.Ok ?? true);
        return request.WriteJsonAsync(new AgentHealthModel { Server = server, Client = client }, status: ok ? 200 : 500);
    }

    private static readonly string[] Schedulers = ["service", "batch", "system", "sysbatch"];

    private static Task SchedulersAsync(ApiRequest request)
    {
        var leads = request.Region.Leader?.Name == request.Region.ServerName;
        return request.WriteJsonAsync(new AgentSchedulersResponse
        {
            ServerId = request.Region.ServerName,
            // The region has one scheduler, on its leader.
            Schedulers = leads
                ? [new AgentSchedulerModel { Id = request.Region.ServerName, EnabledSchedulers = Schedulers, Started = "", Status = "Started", WorkloadStatus = "" }]
                : [],
        });
    }

    private static Task HostAsync(ApiRequest request)
    {
        if (request.Parameter("node_id") is { Length: > 0 } node && request.Options.LocalNode?.Invoke()?.ToString("D") != node)
        {
            throw NodeId.TryParse(node, out var id) && request.Region.State.FindNode(id) is { } other
                ? new ApiException(501, $"Only the agent of node {other.Name} knows its host: ask {other.HttpAddress}")
                : ApiException.NotFound($"Unknown node \"{node}\"");
        }

        return MonitorEndpoints.FindServer(request, request.Parameter("server_id")) is { } server ? MonitorEndpoints.AskServerAsync(request, server) : WriteHostAsync(request);
    }

    private static Task WriteHostAsync(ApiRequest request) => request.WriteJsonAsync(new AgentHostResponse
    {
        AgentId = request.Region.ServerName,
        HostData = new HostDataModel
        {
            Os = RuntimeInformation.OSDescription,
            Network =
            [
                .. HostInterfaces.List()
                    .Select(n => new HostNetworkInterface(n.Name, string.Join(", ", n.GetIPProperties().UnicastAddresses.Select(a => a.Address)))),
            ],
            // Files and variables of the machine may hold secrets, and there are no access tokens yet: names only.
            ResolvConf = "",
            Hosts = "",
            Environment = Environment.GetEnvironmentVariables().Keys.Cast<string>().Order(StringComparer.Ordinal).ToDictionary(k => k, _ => "<redacted>"),
            Disk = DriveInfo.GetDrives().Where(d => d.IsReady && d.TotalSize > 0).GroupBy(d => d.Name).ToDictionary(
                g => g.Key,
                g => new HostDiskModel(g.First().TotalSize >> 20, (g.First().TotalSize - g.First().TotalFreeSpace) >> 20)),
        },
    });

    private static AgentMemberModel ToModel(ApiRequest request, ServerMember member)
    {
        var (host, port) = Split(member.ClusterAddress);
        Dictionary<string, string> more = member.ClockOffset == TimeSpan.Zero
            ? []
            : new() { ["clock_offset"] = member.ClockOffset.TotalSeconds.ToString("+0.0;-0.0", CultureInfo.InvariantCulture) + "s" };
        if (member.CertificateExpires is { } expires)
            more["certificate_expires"] = expires.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        if (member.Log is { } log)
        {
            more["log_addr"] = log.Address;
            more["log_role"] = !log.IsVoter ? "joining" : member.IsLeader ? "leader" : "follower";
            more["log_term"] = log.Term.ToString(CultureInfo.InvariantCulture);
            more["log_last"] = log.LastEntry.ToString(CultureInfo.InvariantCulture);
        }

        return new AgentMemberModel
        {
            Name = $"{member.Name}.{request.Region.Name}",
            Addr = host,
            Port = port,
            Status = member.Status,
            Tags = new Dictionary<string, string>(more)
            {
                ["role"] = "nomad",
                ["region"] = request.Region.Name,
                ["dc"] = member.Datacenter,
                ["build"] = member.Version,
                ["id"] = member.Name,
                ["rpc_addr"] = Split(member.RpcAddress).Host,
                ["port"] = Split(member.RpcAddress).Port.ToString(CultureInfo.InvariantCulture),
                ["http_addr"] = member.HttpAddress,
                ["raft_vsn"] = "3",
                ["vsn"] = "1",
            },
        };
    }

    private static (string Host, int Port) Split(string address)
    {
        // Akka's addresses have a scheme and a system's name before the host.
        var at = address.LastIndexOf('@');
        var plain = at >= 0 ? address[(at + 1)..] : address;
        var colon = plain.LastIndexOf(':');
        return colon > 0 && int.TryParse(plain.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            ? (plain[..colon], port)
            : (plain, 0);
    }
}
