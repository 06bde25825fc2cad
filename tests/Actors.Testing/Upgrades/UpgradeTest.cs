using System.Diagnostics;
using System.Globalization;
using Actors.Testing.Faults;

namespace Actors.Testing.Upgrades;

/// <param name="Released">The <c>pbm</c> of a release.</param>
/// <param name="Next">The <c>pbm</c> that takes its place.</param>
/// <param name="IsEncrypted">The region has certificates and access control, as new ones have by default.</param>
public sealed record UpgradeOptions(string Released, string Next, bool IsEncrypted)
{
    /// <summary>The second server also goes back to the release, and forth again.</summary>
    public bool GoesBack { get; init; } = true;

    /// <summary>How long each of the three writers rests after a write.</summary>
    public TimeSpan WritePause { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>How many writes must be acknowledged before the next agent is replaced.</summary>
    public int WritesPerStep { get; init; } = 50;

    /// <summary>Hears what happens.</summary>
    public Action<string> Tell { get; init; } = _ => { };
}

/// <param name="Writes">How many writes were acknowledged.</param>
/// <param name="Pauses">The longest time without an acknowledged write, by step.</param>
/// <param name="Problems">What was lost or disturbed.</param>
public sealed record UpgradeOutcome(int Writes, IReadOnlyList<(string Step, TimeSpan Longest)> Pauses, IReadOnlyList<string> Problems);

/// <summary>Upgrades a region of three servers and two clients one agent at a time, as <c>upgrades.md</c> says, while jobs are registered all the time.</summary>
public sealed class UpgradeTest : IAsyncDisposable
{
    private const int Servers = 3;
    private const int Clients = 2;
    private const int Tasks = 4;

    private readonly UpgradeOptions _options;
    private readonly TemporaryFolder _folder = new("actors-upgrade-");
    private readonly PbmProcess?[] _agents = new PbmProcess?[Servers + Clients];
    private readonly List<(string, TimeSpan)> _pauses = [];
    private readonly List<string> _problems = [];
    private readonly TestHosts _hosts;
    private readonly HostCommands _releasedPbm;
    private readonly CancellationToken _cancellation;
    private AgentApi[] _servers = [];
    private AgentApi[] _writers = [];

    private UpgradeTest(UpgradeOptions options, TestHosts hosts, CancellationToken cancellationToken)
    {
        (_options, _hosts, _cancellation) = (options, hosts, cancellationToken);
        _releasedPbm = new HostCommands(hosts, arguments => CommandLineOf(options.Released, arguments));
    }

    /// <summary>Runs it from beginning to end.</summary>
    public static async Task<UpgradeOutcome> RunAsync(UpgradeOptions options, CancellationToken cancellationToken)
    {
        await using var test = new UpgradeTest(options, await TestHosts.CreateAsync(Servers + Clients), cancellationToken);
        try
        {
            return await test.RunAsync();
        }
        catch (Exception e) when (e is TimeoutException or HttpRequestException || (e is TaskCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw new InvalidOperationException($"{e.Message}\n{string.Join('\n', test._agents.Select((agent, i) => $"===== agent {i}\n{agent?.Output}"))}", e);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers.Concat(_writers))
            server.Dispose();
        foreach (var agent in Enumerable.Reverse(_agents))
        {
            if (agent is not null)
                await agent.DisposeAsync();
        }

        // Tasks outlive their agents.
        foreach (var task in File.Exists(_folder.At("starts")) ? await File.ReadAllLinesAsync(_folder.At("starts")) : [])
        {
            using var kill = Process.Start(new ProcessStartInfo("kill", [task]) { RedirectStandardError = true })!;
            await kill.WaitForExitAsync();
        }

        await _hosts.DisposeAsync();
        _folder.Dispose();
    }

    private async Task<UpgradeOutcome> RunAsync()
    {
        await BeginAsync();
        var before = await TasksAsync();
        await using var writes = new AcknowledgedWrites(_writers, writers: 3, pause: _options.WritePause);
        await writes.MoreAsync(_options.WritesPerStep);
        for (var i = 0; i < Servers; i++)
        {
            await ReplaceServerAsync(writes, i, _options.Next, $"server {i + 1} is upgraded");
            await CheckBuildsAsync(upgraded: i + 1);
            if (i != 1 || !_options.GoesBack)
                continue;
            await ReplaceServerAsync(writes, i, _options.Released, $"server {i + 1} goes back");
            await ReplaceServerAsync(writes, i, _options.Next, $"server {i + 1} is upgraded again");
        }

        for (var i = Servers; i < Servers + Clients; i++)
            await StepAsync(writes, $"client {i - Servers + 1} is upgraded", () => ReplaceAsync(i, _options.Next));
        await writes.StopAsync();
        _problems.AddRange(await writes.FindProblemsAsync());

        var after = await TasksAsync();
        if (!before.SequenceEqual(after))
            _problems.Add($"tasks changed:\n{string.Join('\n', before)}\nbecame\n{string.Join('\n', after)}");
        if (Starts() != Tasks)
            _problems.Add($"{Tasks} tasks were started {Starts()} times");
        await _servers[0].DeleteAsync("/v1/job/steady?purge=true");
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => !(await _servers[0].AllocationsAsync("steady")).Any(a => (string?)a["ClientStatus"] == "running"), "the tasks stop");
        return new UpgradeOutcome(writes.Count, _pauses, _problems);
    }

    private async Task BeginAsync()
    {
        for (var i = 0; i < Servers; i++)
            Start(i, _options.Released);

        if (_options.IsEncrypted)
            await _releasedPbm.BootstrapAsync();

        // Writers soon ask another server. All other requests are sent once, and a server that has just started answers them slowly.
        _writers = [.. Enumerable.Range(0, Servers).Select(server => Api(server, TimeSpan.FromSeconds(10)))];
        _servers = [.. Enumerable.Range(0, Servers).Select(server => Api(server, TimeSpan.FromMinutes(1)))];
        foreach (var server in _servers)
            await server.ReadyAsync(within: TimeSpan.FromMinutes(4));
        for (var i = Servers; i < Servers + Clients; i++)
            Start(i, _options.Released, _options.IsEncrypted ? ["-join-token", await _releasedPbm.RunWhenAvailableAsync("node", "token")] : []);
        await _servers[0].ReadyAsync(Clients, TimeSpan.FromMinutes(4));

        var steady = $$"""
            job "steady" {
              group "g" {
                count = {{Tasks}}
                task "t" {
                  driver = "raw_exec"
                  config {
                    command = "/bin/sh"
                    args    = ["-c", "echo $$ >>{{_folder.At("starts")}}; exec sleep 3600"]
                  }
                  resources {
                    cpu    = 10
                    memory = 10
                  }
                  service {
                    name     = "steady"
                    provider = "nomad"
                    port     = "8080"
                  }
                }
              }
            }
            """;

        // The release is not compiled ahead of time, so its first writes can miss their deadline. Registering a job twice changes nothing.
        await Eventually.DespiteHttpErrors.BecomesAsync(() => _servers[0].RunAsync(steady), _ => true, "the release accepts a job");
        await _servers[0].RunningAsync("steady", Tasks, TimeSpan.FromMinutes(4));
        _options.Tell($"3 servers and {Clients} clients of the release run {Tasks} tasks");
    }

    private Task ReplaceServerAsync(AcknowledgedWrites writes, int server, string program, string step) => StepAsync(writes, step, async () =>
    {
        await ReplaceAsync(server, program);
        var expected = (ulong)(await _servers[(server + 1) % Servers].GetWhenAvailableAsync("/v1/jobs")).AsArray().Max(job => (ulong)job!["ModifyIndex"]!);
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await _servers[server].GetAsync("/v1/agent/health?type=server"))["server"]?["ok"]?.GetValue<bool>() == true
                && (await _servers[server].GetAsync("/v1/jobs")).AsArray().Any(job => (ulong)job!["ModifyIndex"]! >= expected),
            $"server {server + 1} is back",
            TimeSpan.FromMinutes(4));
    });

    /// <summary>The first server, which is upgraded, lists each server with the release that the server itself reports.</summary>
    private async Task CheckBuildsAsync(int upgraded)
    {
        List<string> expected = [];
        foreach (var server in _servers)
            expected.Add(ReleaseOf((string)(await server.GetWhenAvailableAsync("/v1/agent/self"))["config"]!["Version"]!["Version"]!));
        if (upgraded < Servers && expected[0] == expected[^1])
            _problems.Add($"both programs report release {expected[0]}");

        await Eventually.DespiteHttpErrors.BecomesAsync(ReadListedAsync, listed => listed == string.Join(' ', expected), "each server has its own build");

        async Task<string> ReadListedAsync()
        {
            var members = (await _servers[0].GetAsync("/v1/agent/members"))["Members"]!.AsArray();
            return string.Join(' ', members.Select(member => ReleaseOf((string)member!["Tags"]!["build"]!)));
        }

        static string ReleaseOf(string build) => string.Join('.', build.Split('.').Take(2));
    }

    /// <summary>Does something, and goes on when writes were acknowledged again for a moment and everybody is there.</summary>
    private async Task StepAsync(AcknowledgedWrites writes, string step, Func<Task> act)
    {
        _cancellation.ThrowIfCancellationRequested();
        var begun = Stopwatch.GetTimestamp();
        writes.Restart();
        await act();
        await writes.MoreAsync(_options.WritesPerStep);
        await _servers[0].ReadyAsync(Clients, TimeSpan.FromMinutes(4));
        _pauses.Add((step, writes.LongestGap));
        var services = (await _servers[0].GetWhenAvailableAsync("/v1/service/steady")).AsArray().Count;
        if (services != Tasks)
            _problems.Add($"{step}: {services} of {Tasks} services are registered");
        _options.Tell(string.Create(CultureInfo.InvariantCulture, $"{step}: {Stopwatch.GetElapsedTime(begun).TotalSeconds:0} s, writes paused for at most {writes.LongestGap.TotalSeconds:0.0} s"));
    }

    private async Task ReplaceAsync(int agent, string program)
    {
        await _agents[agent]!.StopAsync();
        await _agents[agent]!.DisposeAsync();
        Start(agent, program);
    }

    private void Start(int agent, string program, params string[] more)
    {
        // On a busy machine, a client may need longer to restart than the 30 s after which its tasks are replaced by default.
        var config = _folder.At($"agent-{agent}.hocon");
        var grace = agent < Servers ? "actors.server.heartbeat-grace = 2m" : "";
        File.WriteAllText(config, $"actors.client.cloud-metadata = \"\"\n{grace}");
        string[] role = agent < Servers
            ? ["-server", "-bootstrap-expect", $"{Servers}", "-join", string.Join(',', Enumerable.Range(0, Servers).Select(i => $"{_hosts.Address(i)}:4648"))]
            : ["-client", "-servers", string.Join(',', Enumerable.Range(0, Servers).Select(i => $"{_hosts.Address(i)}:4647"))];
        string[] place = ["-node-name", $"agent-{agent}", "-data-dir", _folder.At($"agent-{agent}"), "-bind", _hosts.Address(agent)];
        var words = CommandLineOf(program, ["agent", "-config", config, .. place, .. role, .. more]);
        var (command, arguments) = _hosts.On(agent, words[0], words[1..]);
        _agents[agent] = PbmProcess.StartProgram(command, arguments, new Dictionary<string, string> { ["ACTORS_TLS"] = _options.IsEncrypted ? "" : "false" });
    }

    private static string[] CommandLineOf(string program, string[] arguments) =>
        program.EndsWith(".dll", StringComparison.Ordinal) ? ["dotnet", "exec", program, .. arguments] : [program, .. arguments];

    private AgentApi Api(int server, TimeSpan timeout)
    {
        var api = new AgentApi($"{(_options.IsEncrypted ? "https" : "http")}://{_hosts.Address(server)}:4646", new HttpClientHandler { ServerCertificateCustomValidationCallback = (_, _, _, _) => true }, timeout);
        api.Http.DefaultRequestHeaders.Add("X-Nomad-Token", _releasedPbm.Token);
        return api;
    }

    /// <summary>What runs, and since when.</summary>
    private async Task<IReadOnlyList<string>> TasksAsync()
    {
        var tasks = new List<string>();
        foreach (var allocation in await _servers[0].AllocationsAsync("steady"))
        {
            var task = allocation["TaskStates"]!["t"]!;
            tasks.Add($"{allocation["ID"]} {allocation["ClientStatus"]} {task["State"]} {task["StartedAt"]} {task["Restarts"]}");
        }

        return [.. tasks.Order(StringComparer.Ordinal)];
    }

    private int Starts() => File.ReadAllLines(_folder.At("starts")).Length;
}
