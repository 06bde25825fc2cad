using Actors.Agent.Runtime;
using Actors.Cli.Commands.Agents;
using Actors.Client.Simulation;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Tls;

namespace Actors.Cli.Commands.Benches;

/// <summary><c>pbm bench clients</c>.</summary>
internal static class BenchClientsCommand
{
    public static Command Make() => new(
        "bench clients",
        "",
        "Simulate clients to test how many a region can handle.\n\nEach client registers a node, sends heartbeats over its own connection and reports its allocations as running. No tasks are started. The same options create the same nodes again. SIGSTOP and SIGCONT pause and resume all clients.\n\nThe settings run_for, start_error and exit_code of mock_driver take effect. Tasks of other drivers (see -driver) run for the time set by -run-for.\n\nTo measure how fast the servers respond under load, run a few more clients in another datacenter:\n\n  pbm bench clients -count 10 -name-prefix probe -dc probe -heartbeat-interval 200ms\n\nAn encrypted region requires a client certificate. Create it on a server, and set -ca-cert, -client-cert and -client-key:\n\n  pbm tls cert create -client -ca <data-dir>/tls/ca.pem -key <data-dir>/tls/ca-key.pem",
        [
            Flag.Number("count", "count", "Number of clients. Default: 10."),
            Flag.List("servers", "host:port", "RPC address of a server. Can be repeated or comma-separated. Default: the servers that the agent knows."),
            Flag.Number("connect-rate", "count", "Number of clients that connect per second. 0: all at once. Default: 500."),
            Flag.Text("name-prefix", "name", "Prefix of the node names. Default: sim."),
            Flag.List("dc", "name", "Datacenter. Can be repeated; the nodes are distributed evenly. Default: dc1."),
            Flag.Number("racks", "count", "Number of racks. The nodes get meta.rack r1, r2 and so on. Default: 0."),
            Flag.Text("node-pool", "name", "Node pool. Default: default."),
            Flag.Text("node-class", "name", "Node class. Default: none."),
            Flag.List("meta", "key=value", "Metadata of the nodes. Can be repeated."),
            Flag.List("driver", "name", "Task driver of the nodes. Can be repeated. Default: mock_driver."),
            Flag.List("device", "device", "Device of the nodes, such as nvidia/gpu/1080ti:4,memory=11 GiB. Can be repeated."),
            Flag.Number("cpu", "MHz", "CPU of each node. Default: 16000."),
            Flag.Number("cores", "count", "Cores of each node. Default: 8."),
            Flag.Number("memory", "MiB", "Memory of each node. Default: 32768."),
            Flag.Number("disk", "MiB", "Disk space of each node. Default: 200000."),
            Flag.Duration("start-delay", "Time that a task needs to start. Default: 0s."),
            Flag.Duration("start-jitter", "Maximum random addition to -start-delay. Default: 0s."),
            Flag.Duration("run-for", "Run time of tasks, unless the job sets one. Default: until they are stopped."),
            Flag.Duration("run-jitter", "Maximum random addition to -run-for. Default: 0s."),
            Flag.Duration("heartbeat-interval", "Heartbeat interval. Default: set by the servers."),
            Flag.Duration("for", "Exit after this time. Default: at Ctrl-C."),
            Flag.Duration("interval", "Interval of the progress output. Default: 1s."),
            Flag.Switch("json", "Print progress as one JSON object per line."),
        ],
        0,
        0,
        RunAsync);

    /// <summary>The fleet that flags describe; whose servers are still to be found.</summary>
    /// <exception cref="UsageException">A flag says something that can't be.</exception>
    public static FleetOptions Options(ParsedFlags flags)
    {
        FleetOptions plain = new() { Count = flags.Number("count", 10, 1, 100_000), Servers = [] };
        return plain with
        {
            ConnectsPerSecond = flags.Number("connect-rate", plain.ConnectsPerSecond, 0),
            NamePrefix = flags.Text("name-prefix") ?? plain.NamePrefix,
            Datacenters = flags.Has("dc") ? flags.List("dc") : plain.Datacenters,
            Racks = flags.Number("racks", plain.Racks, 0),
            NodePool = flags.Text("node-pool") ?? plain.NodePool,
            NodeClass = flags.Text("node-class") ?? plain.NodeClass,
            Meta = flags.Pairs("meta"),
            Drivers = flags.Has("driver") ? [.. flags.List("driver").Distinct()] : plain.Drivers,
            Devices = flags.List("device").Select(DeviceFlag.Read).ToEquatableList(),
            CpuMhz = flags.Number("cpu", plain.CpuMhz, 1),
            Cores = flags.Number("cores", plain.Cores, 1),
            MemoryMb = flags.Number("memory", plain.MemoryMb, 1),
            DiskMb = flags.Number("disk", plain.DiskMb, 1),
            StartDelay = NotNegative(flags, "start-delay") ?? plain.StartDelay,
            StartJitter = NotNegative(flags, "start-jitter") ?? plain.StartJitter,
            RunFor = NotNegative(flags, "run-for"),
            RunJitter = NotNegative(flags, "run-jitter") ?? plain.RunJitter,
            HeartbeatInterval = NotNegative(flags, "heartbeat-interval"),
        };
    }

    private static async Task<int> RunAsync(Invocation invocation)
    {
        // The simulator shares the processor with the servers that it measures, and needs up to a fifth less of it this way.
        CollectorSettings.Ensure(typeof(Program).Assembly, inBackground: false);

        // Without it, what the servers send waits behind the work of thousands of simulated clients for up to 10 s. It would look like the servers' fault.
        InlineSockets.Use();
        var (cli, flags) = (invocation.Cli, invocation.Flags);
        var options = Options(flags);
        using var tls = Certificate(invocation);
        var fleet = new SimulatedFleet(options with { Servers = await ServersAsync(invocation).ConfigureAwait(false), Tls = tls }, cli.Time);
        var view = new FleetView(invocation, fleet);
        var interval = flags.Duration("interval") is { } asked && asked > TimeSpan.Zero ? asked : TimeSpan.FromSeconds(1);

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(invocation.Cancellation);
        if (NotNegative(flags, "for") is { } limit)
            stop.CancelAfter(limit);
        var running = fleet.RunAsync(stop.Token);
        while (!running.IsCompleted)
        {
            await Task.WhenAny(running, Task.Delay(interval, cli.Time, stop.Token)).ConfigureAwait(false);
            view.Show();
        }

        await running.ConfigureAwait(false);
        if (fleet.Statistics.Registered > 0)
            return 0;
        throw new CommandFailedException($"no server accepted clients at {string.Join(", ", fleet.Options.Servers)}: {fleet.Statistics.LastProblem ?? "no server answered"}");
    }

    private static TlsCredentials? Certificate(Invocation invocation)
    {
        if (invocation.Setting("client-cert") is not { } cert)
            return null;
        string? PathOf(string flag) => invocation.Setting(flag) is { } path ? invocation.Cli.FullPath(path) : null;
        var options = new TlsOptions { Rpc = true, CaFile = PathOf("ca-cert"), CertFile = PathOf("client-cert"), KeyFile = PathOf("client-key") };
        try
        {
            using var own = PemFiles.LoadAll(options.CertFile!)[0];
            return new TlsCredentials(options, CertificateNames.RegionOf(own) ?? throw new TlsException($"{cert} is not a client certificate. To create one, run \"pbm tls cert create -client\""), invocation.Cli.Time);
        }
        catch (TlsException e)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }
    }

    private static async Task<IReadOnlyList<string>> ServersAsync(Invocation invocation)
    {
        if (AgentCommand.Addresses(invocation.Flags, "servers") is { Count: > 0 } given)
            return given;
        using var api = new ApiClient(invocation);
        var named = await api.Agent.ListServersAsync(invocation.Cancellation).ConfigureAwait(false);
        return named.Count > 0 ? named : throw new CommandFailedException($"the agent at {api.Address} knows no servers. Set -servers");
    }

    private static TimeSpan? NotNegative(ParsedFlags flags, string name) => flags.Duration(name) is { } given && given < TimeSpan.Zero
        ? throw new UsageException($"-{name}: found {GoDuration.Format(given)}, expected 0s or more")
        : flags.Duration(name);
}
