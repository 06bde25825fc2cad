using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Actors.Testing.Overload;

/// <summary>
/// One server with simulated clients under more load than it can bear. Independent probes measure heartbeats and reads meanwhile. Afterwards every
/// accepted job must run, no node may have been marked as down, and the region must be as fast as before.
/// </summary>
public sealed class OverloadRun : IAsyncDisposable
{
    private const int ProbeClients = 10;
    private const int ReferenceJobs = 16;
    private const int ReferenceCount = 10;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private readonly OverloadOptions _options;
    private readonly TemporaryFolder _folder = new("actors-overload-");
    private readonly PbmProcess _agent;
    private readonly AgentApi _api;
    private readonly Uri _address;
    private readonly List<OverloadFigure> _figures = [];
    private PbmProcess? _fleet;
    private PbmProcess? _probe;
    private (long From, long To) _pause;

    private OverloadRun(OverloadOptions options)
    {
        _options = options;
        var ports = FreePorts.Take(3);
        _agent = options.Start(
        [
            "agent", "-server", "-data-dir", _folder.Path, "-bind", "127.0.0.1", "-node-name", "overload", "-log-level", "warn",
            "-http-port", $"{ports[0]}", "-rpc-port", $"{ports[1]}", "-cluster-port", $"{ports[2]}",
        ]);
        _api = new AgentApi($"127.0.0.1:{ports[0]}");
        _address = new Uri($"http://127.0.0.1:{ports[0]}");
    }

    /// <summary>Runs a scenario.</summary>
    /// <returns>The measurements.</returns>
    /// <exception cref="InvalidOperationException">The region did not get ready, or did not place what it accepted; the message has the agent's log.</exception>
    public static async Task<IReadOnlyList<OverloadFigure>> RunAsync(OverloadOptions options)
    {
        await using var run = new OverloadRun(options);
        try
        {
            return await run.RunAsync();
        }
        catch (Exception e) when (e is TimeoutException or HttpRequestException)
        {
            throw new InvalidOperationException($"{options.Name}: {e.Message}\n{string.Join('\n', run._figures)}\nThe agent wrote:\n{run._agent.Output}\nThe clients:\n{run.Clients}", e);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var process in new[] { _probe, _fleet, _agent })
        {
            if (process is not null)
                await process.DisposeAsync();
        }

        _api.Dispose();
        _folder.Dispose();
    }

    private JsonNode Clients => _fleet?.LastJson ?? new JsonObject();

    private async Task<IReadOnlyList<OverloadFigure>> RunAsync()
    {
        await _api.ReadyAsync();
        _fleet = StartClients("sim", _options.Clients);
        _probe = StartClients("probe", ProbeClients, "-heartbeat-interval", "500ms", "-node-pool", "probe");
        await _api.ReadyAsync(_options.Clients + ProbeClients, Patience);

        // The first jobs compile the code that all others run.
        await ReferenceAsync("warm-up");
        var normal = await ReferenceAsync("normal");
        var registered = (await _api.GetAsync("/v1/nodes")).AsArray().Max(node => (ulong)node!["ModifyIndex"]!);
        var before = await ReadNextReportsAsync(_fleet, _probe);
        _options.Tell(FormattableString.Invariant($"{_options.Clients} clients are ready; {ReferenceJobs} jobs run after {normal.TotalSeconds:0.00} s"));

        using var callers = new JobCallers(_address, "load", _options.Kind is OverloadKind.Burst ? _options.Count : ReferenceCount);
        using (var reads = new ReadProbe(_address))
        {
            var (begun, processor) = (Stopwatch.GetTimestamp(), _agent.ProcessorTime);
            await LoadAsync(callers);
            var ended = Stopwatch.GetTimestamp();
            await RecoverAsync(normal, ended);

            // The list of all jobs, asked for again and again, would be a load of its own.
            var latencies = reads.Between(begun, Stopwatch.GetTimestamp(), _pause);
            await AllRunAsync(callers);
            Add("Processor time of the server", (_agent.ProcessorTime - processor).TotalSeconds, "s");
            Add("Read latency, p99" + (reads.LastFailure.Length > 0 ? $" (last failure: {reads.LastFailure})" : ""), Percentile(latencies, 0.99), "ms", 1_000);
            Add("Read latency, longest", Percentile(latencies, 1), "ms");
        }

        Add("Submissions accepted", callers.Accepted.Count, "jobs");
        Add("Submissions rejected with 429", callers.Rejections, "requests");
        Add("Submissions that failed otherwise" + (callers.Failures > 0 ? $" ({callers.LastFailure})" : ""), callers.Failures, "requests", _options.Kind == OverloadKind.PausedLeader ? null : 0);
        Add("Submission latency, p99", Percentile(callers.Latencies, 0.99), "ms");
        var after = await ReadNextReportsAsync(_fleet, _probe);
        var heartbeats = after.Probe["HeartbeatMs"]!;
        Add("Heartbeat of an independent client, p99", (double)heartbeats["P99"]!, "ms", _options.Kind == OverloadKind.PausedLeader ? null : 1_000);
        Add("Heartbeat of an independent client, longest", (double)heartbeats["Max"]!, "ms");
        Add("Client streams lost", after.Disconnects - before.Disconnects, "streams", 0);
        Add("Healthy nodes marked as down", await CountMarkedDownAsync(registered), "nodes", 0);
        Add("Accepted jobs lost", await CountLostAsync(callers), "jobs", 0);
        return _figures;
    }

    /// <summary>Clients report once a second. Their last report can be older than a short scenario, and there may be none yet.</summary>
    private static async Task<ClientReports> ReadNextReportsAsync(PbmProcess fleet, PbmProcess probe)
    {
        var reports = await Task.WhenAll(ReadNextReportAsync(fleet), ReadNextReportAsync(probe));
        return new ClientReports(reports[0], reports[1]);
    }

    private static Task<JsonNode> ReadNextReportAsync(PbmProcess clients)
    {
        var last = SecondsOf(clients.LastJson);
        return Eventually.BecomesAsync(() => Task.FromResult(clients.LastJson), report => SecondsOf(report) > last, "the clients report again", Patience);

        static double SecondsOf(JsonNode report) => (double?)report["Seconds"] ?? 0;
    }

    private PbmProcess StartClients(string name, int count, params string[] more)
    {
        // A burst fills the nodes; how many jobs the other scenarios have depends on the machine, and all must find room.
        var size = _options.Kind == OverloadKind.Burst ? 1 : 20;
        return _options.Start(
        [
            "bench", "clients", "-address", _address.ToString(), "-json", "-name-prefix", name, "-count", $"{count}",
            "-cpu", $"{16_300 * size}", "-memory", $"{32_768 * size}", "-disk", $"{200_000 * size}", .. more,
        ]);
    }

    private async Task LoadAsync(JobCallers callers)
    {
        switch (_options.Kind)
        {
            case OverloadKind.Burst:
                await BurstAsync(callers);
                break;
            case OverloadKind.Sustained:
                var rate = await SustainableRateAsync();
                _options.Tell(FormattableString.Invariant($"sustainable are {rate:0.0} jobs/s; now {3 * rate:0.0} jobs/s for {_options.Length.TotalSeconds:0} s"));
                await callers.SubmitAtRateAsync(3 * rate, _options.Length);
                break;
            default:
                var load = callers.SubmitForAsync(_options.Length + _options.Pause, _options.Callers);
                await Task.Delay(_options.Length / 2);
                var from = Stopwatch.GetTimestamp();
                var paused = _options.Kind == OverloadKind.PausedLeader ? _agent : _fleet!;
                await paused.PauseForAsync(_options.Pause);
                if (_options.Kind == OverloadKind.PausedLeader)
                    _pause = (from, Stopwatch.GetTimestamp());
                await load;
                break;
        }
    }

    private async Task BurstAsync(JobCallers callers)
    {
        var begun = Stopwatch.StartNew();
        var wanted = _options.Jobs * _options.Count;

        // Nothing is complete before all are submitted, and asking for the list of jobs meanwhile would be a load of its own.
        await callers.SubmitAsync(_options.Jobs, _options.Callers);
        await Eventually.DespiteHttpErrors.BecomesAsync(
            async () => (await SummariesAsync(callers.Prefix)).Sum(s => s.Placed), placed => placed >= wanted, $"{wanted} allocations are placed", Patience);
        Add("All allocations committed", begun.Elapsed.TotalSeconds, "s", 30);
        await Eventually.DespiteHttpErrors.BecomesAsync(
            async () => (await SummariesAsync(callers.Prefix)).Sum(s => s.Running), running => running >= wanted, $"{wanted} allocations run", Patience);
        Add("All allocations running", begun.Elapsed.TotalSeconds, "s", 90);
    }

    /// <summary>How many jobs the region accepts and runs per second when each caller waits for its turn.</summary>
    private async Task<double> SustainableRateAsync()
    {
        using var callers = new JobCallers(_address, "rate", ReferenceCount);
        var begun = Stopwatch.StartNew();
        await callers.SubmitForAsync(_options.Length / 10, _options.Callers);
        await AllRunAsync(callers);
        return callers.Accepted.Count / begun.Elapsed.TotalSeconds;
    }

    /// <summary>Waits until a few jobs run as soon as before the load.</summary>
    private async Task RecoverAsync(TimeSpan normal, long ended)
    {
        var bar = normal * 2 > TimeSpan.FromSeconds(1) ? normal * 2 : TimeSpan.FromSeconds(1);
        var attempts = 0;
        TimeSpan took;
        do
            took = await ReferenceAsync($"after-{++attempts}");
        while (took > bar && Stopwatch.GetElapsedTime(ended) < Patience);
        Add(FormattableString.Invariant($"Normal throughput again ({ReferenceJobs} jobs run within {bar.TotalSeconds:0.0} s)"), Stopwatch.GetElapsedTime(ended).TotalSeconds, "s", 10);
    }

    private async Task<TimeSpan> ReferenceAsync(string name)
    {
        using var callers = new JobCallers(_address, name, ReferenceCount);
        var begun = Stopwatch.StartNew();
        await callers.SubmitAsync(ReferenceJobs, ReferenceJobs);
        await Eventually.DespiteHttpErrors.BecomesAsync(
            async () => (await SummariesAsync(name)).Sum(s => s.Running), running => running >= ReferenceJobs * ReferenceCount, $"the allocations of {name} run", Patience);
        return begun.Elapsed;
    }

    private Task AllRunAsync(JobCallers callers) => Eventually.DespiteHttpErrors.BecomesAsync(
        async () => await CountLostAsync(callers), lost => lost == 0, $"all accepted jobs of {callers.Prefix} run", Patience);

    /// <summary>How many accepted jobs do not exist, or do not run with all their allocations.</summary>
    private async Task<int> CountLostAsync(JobCallers callers)
    {
        var complete = (await SummariesAsync(callers.Prefix)).Where(s => s.Running >= callers.Count).Select(s => s.Id).ToHashSet();
        return callers.Accepted.Count(id => !complete.Contains(id));
    }

    private async Task<int> CountMarkedDownAsync(ulong registered)
    {
        var down = 0;
        foreach (var node in (await _api.GetAsync("/v1/nodes")).AsArray().Where(node => (ulong)node!["ModifyIndex"]! > registered))
        {
            var events = (await _api.GetAsync($"/v1/node/{(string)node!["ID"]!}"))["Events"]!.AsArray();
            if ((string)node["Status"]! != "ready" || events.Any(e => ((string)e!["Message"]!).Contains("heartbeats stopped", StringComparison.Ordinal)))
                down++;
        }

        return down;
    }

    private async Task<IReadOnlyList<(string Id, int Placed, int Running)>> SummariesAsync(string prefix)
    {
        var found = new List<(string, int, int)>();
        foreach (var job in (await _api.GetAsync($"/v1/jobs?prefix={prefix}-")).AsArray())
        {
            var groups = job!["JobSummary"]!["Summary"]!.AsObject().Select(group => group.Value!).ToList();
            var running = groups.Sum(group => (int)group["Running"]!);
            found.Add(((string)job["ID"]!, running + groups.Sum(group => (int)group["Starting"]!), running));
        }

        return found;
    }

    private void Add(string name, double value, string unit, double? bar = null)
    {
        _figures.Add(new OverloadFigure(name, value, unit, bar));
        _options.Tell(_figures[^1].ToString());
    }

    private static double Percentile(IReadOnlyCollection<double> values, double share) =>
        values.Count == 0 ? 0 : values.Order().ElementAt((int)Math.Ceiling(share * values.Count) - 1);

    private sealed record ClientReports(JsonNode Fleet, JsonNode Probe)
    {
        public long Disconnects => (long)Fleet["Disconnects"]! + (long)Probe["Disconnects"]!;
    }
}
