using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Actors.Testing.Tiers;
using Actors.Testing.Torture;

namespace Actors.Testing.Soak;

/// <summary>
/// Changes a region of three servers, three clients and many simulated clients while servers and clients are killed, paused and disconnected
/// at random. Afterwards the actual state must equal the desired state, and nothing may be left when all jobs are gone.
/// </summary>
public sealed class SoakTest : IAsyncDisposable
{
    private const double MemoryLimit = 25;
    private const string IdPrefix = "soak";

    private static int _runs;

    private readonly SoakOptions _options;
    private readonly string _id;
    private readonly TemporaryFolder _folder;
    private readonly SoakLog _log;
    private readonly SoakRegion _region;
    private readonly SoakJobs _jobs;
    private readonly SoakWriter _writer;
    private readonly SoakWorkload _workload;
    private readonly SoakFaults _faults;
    private readonly SoakSampler _sampler;
    private readonly Stopwatch _watch = Stopwatch.StartNew();
    private readonly List<SoakFigure> _figures = [];
    private string _phase = "starting";

    private SoakTest(SoakOptions options)
    {
        _options = options;
        _id = string.Create(CultureInfo.InvariantCulture, $"{IdPrefix}{Environment.ProcessId}r{Interlocked.Increment(ref _runs)}");
        _folder = new TemporaryFolder($"actors-{_id}-");
        _log = new SoakLog(Directory.CreateDirectory(Path.Combine(Path.GetTempPath(), $"actors-logs-{_id}")).FullName);
        _region = new SoakRegion(_id, _folder.Path, _log.Folder, options.SimulatedClients);
        _jobs = new SoakJobs(_id, _folder.At("done"), options.SimulatedClients);
        _writer = new SoakWriter(_region, _log);
        _workload = new SoakWorkload(_region, _jobs, _writer, options.Seed);
        _faults = new SoakFaults(_region, _log, options.Seed, options.LongestFault);
        _sampler = new SoakSampler(_region, _log);
    }

    private int NodeCount => _options.SimulatedClients + _region.Clients.Count;

    /// <summary>Runs a soak test and removes everything that it created, and what an earlier one left when its process was killed.</summary>
    public static async Task<SoakOutcome> RunAsync(SoakOptions options, CancellationToken cancellationToken)
    {
        Tier.Require(Need.Root);
        await RemoveAbandonedAsync();
        options.Tell($"seed {options.Seed}, {options.Length.TotalMinutes:0.#} minutes, {options.SimulatedClients} simulated clients");
        await using var test = new SoakTest(options);
        try
        {
            await test.RunAsync(cancellationToken);
        }
        catch (Exception e)
        {
            test._log.AddProblem("the test ended early", cancellationToken.IsCancellationRequested ? "it was cancelled" : e.ToString());
        }

        test.AddFigures();
        return new SoakOutcome(test._log.Problems, test._figures, test._log.Problems.Count > 0 ? test._log.Folder : null);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await new MachineTraces(_folder.Path, _id).RemoveAsync();
        await _region.DisposeAsync();
        _folder.Dispose();
        _log.Dispose();
        if (_log.Problems.Count == 0) Directory.Delete(_log.Folder, recursive: true);
    }

    /// <summary>Removes what tests left whose processes are gone.</summary>
    private static async Task RemoveAbandonedAsync()
    {
        var found = (await Shell.RunAsync($"ip netns list | grep -oE '^{IdPrefix}[0-9]+r[0-9]+'; ls {Path.GetTempPath()} | grep -oE '^actors-{IdPrefix}[0-9]+r[0-9]+' | cut -c8-")).Output;
        foreach (var id in found.Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct())
        {
            if (Directory.Exists($"/proc/{id[IdPrefix.Length..id.IndexOf('r', StringComparison.Ordinal)]}")) continue;
            await new MachineTraces(Path.GetTempPath(), id).RemoveAsync();
            await SoakNetwork.RemoveAsync(id);
            await Shell.RunAsync($"grep -o ' {Path.GetTempPath()}actors-{id}-[^ ]*' /proc/self/mountinfo | xargs -r umount -l; rm -rf {Path.GetTempPath()}actors-{id}-* /var/lib/cni/networks/{id}?");
        }
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        using var telling = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var progress = TellAsync(telling.Token);
        try
        {
            // The database's account must reach its folder.
            await Shell.RunAsync($"chmod 755 {_folder.Path}");
            await _region.StartAsync();
            foreach (var api in _region.Apis) await api.ReadyAsync(NodeCount, TimeSpan.FromMinutes(10)).WaitAsync(cancellationToken);

            // Bin packing fills single nodes, and a system job would find no room on them.
            await _region.Apis[0].PutAsync("/v1/operator/scheduler/configuration", new JsonObject { ["SchedulerAlgorithm"] = "spread" });
            await _workload.BeginAsync();
            var before = new Dictionary<string, double>();
            if (_options.ComparesMemory)
            {
                await DisturbAsync(_options.Length / 3, cancellationToken);
                await SettleAsync(cancellationToken);
                before = await MeasureMemoryAsync(cancellationToken);
                _faults.Spared = [_region.Servers[^1], _region.Clients[^1]];
                await DisturbAsync(_options.Length * 2 / 3, cancellationToken);
            }
            else
            {
                await DisturbAsync(_options.Length, cancellationToken);
            }

            await SettleAsync(cancellationToken);
            await CheckServersAgreeAsync(cancellationToken);
            await CheckNodeStatusAsync();
            if (_options.ComparesMemory) CompareMemory(before, await MeasureMemoryAsync(cancellationToken));
            await RemoveJobsAsync(cancellationToken);
        }
        finally
        {
            await telling.CancelAsync();
            await progress;
        }
    }

    private async Task DisturbAsync(TimeSpan length, CancellationToken cancellationToken)
    {
        _phase = "disturbed";
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        stop.CancelAfter(length);
        await Task.WhenAll(_workload.RunAsync(stop.Token), _faults.RunAsync(stop.Token), _sampler.RunAsync(stop.Token));
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Waits until the actual state equals the desired state, for as long as it comes closer.</summary>
    private async Task SettleAsync(CancellationToken cancellationToken)
    {
        _phase = "settling";
        var begun = Stopwatch.StartNew();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var sampling = _sampler.RunAsync(stop.Token);
        var check = new SoakCheck(_region, _workload, _id, _folder.At("done"), NodeCount);
        var differences = await check.SettleAsync(_log, cancellationToken);
        await stop.CancelAsync();
        await sampling;
        foreach (var difference in differences) _log.AddProblem($"{difference.Subject} is not as desired", difference.Text, difference.Subject);
        _figures.Add(new SoakFigure("last fault until the actual state is the desired state", begun.Elapsed.TotalSeconds, "s"));
        await CollectGarbageAsync();
        _workload.ForgetBatches();
    }

    private Task CollectGarbageAsync() => _writer.WriteAsync("collect garbage", 0, api => api.PutAsync("/v1/system/gc", new System.Text.Json.Nodes.JsonObject()));

    private async Task CheckServersAgreeAsync(CancellationToken cancellationToken)
    {
        // A server that was killed last may still be starting: the others have settled without it.
        foreach (var api in _region.Apis) await api.ReadyAsync(NodeCount, TimeSpan.FromMinutes(5)).WaitAsync(cancellationToken);
        foreach (var path in (string[])["/v1/jobs", "/v1/allocations?resources=true", "/v1/nodes?resources=true", "/v1/evaluations", "/v1/deployments"])
        {
            string[] answers = [];
            for (var attempt = 0; attempt < 60; attempt++)
            {
                answers = await Task.WhenAll(_region.Apis.Select(async api => (await api.GetWhenAvailableAsync(path)).ToJsonString()));
                if (answers.Distinct().Count() == 1) break;
                await Task.Delay(1000, cancellationToken);
            }

            if (answers.Distinct().Count() == 1) continue;
            var different = answers.First(answer => answer != answers[0]);
            var at = answers[0].Zip(different).TakeWhile(pair => pair.First == pair.Second).Count();
            _log.AddProblem($"the servers disagree about {path}", $"{Around(answers[0], at)}\n    and\n    {Around(different, at)}");
        }
    }

    private async Task CheckNodeStatusAsync()
    {
        var (exitCode, output) = await _region.RunCommandAsync("node status");
        var ready = output.Split('\n').Count(line => line.Contains(" ready", StringComparison.Ordinal));
        if (exitCode != 0 || ready != NodeCount)
            _log.AddProblem("pbm node status does not show every node as ready", $"exit code {exitCode}, {ready} of {NodeCount}:\n{string.Join('\n', output.Split('\n').Where(line => !line.Contains(" ready", StringComparison.Ordinal)).Take(20))}");
    }

    /// <summary>Least resident memory of each agent while nothing happens, in MiB.</summary>
    private async Task<Dictionary<string, double>> MeasureMemoryAsync(CancellationToken cancellationToken)
    {
        _phase = "quiet";
        var least = _region.Agents.ToDictionary(agent => agent.Name, _ => double.MaxValue);
        for (var second = 0; second < 60; second++)
        {
            await Task.Delay(1000, cancellationToken);
            foreach (var agent in _region.Agents) least[agent.Name] = Math.Min(least[agent.Name], agent.ResidentBytes / (double)(1 << 20));
        }

        foreach (var agent in _region.Agents) _log.Write($"{agent.Name}: {least[agent.Name]:0} MiB, {agent.Uptime.TotalMinutes:0.0} minutes after its start");
        return least;
    }

    /// <summary>
    /// Compares each agent with the largest one of its kind at the first measurement. Others may have been started a moment before it, and the leader, which changes, needs more
    /// memory than the other servers.
    /// </summary>
    private void CompareMemory(Dictionary<string, double> before, Dictionary<string, double> after)
    {
        foreach (var kind in (IReadOnlyList<SoakAgent>[])[_region.Servers, _region.Clients, _region.Fleets])
        {
            var largest = kind.Max(agent => before[agent.Name]);
            foreach (var agent in kind)
            {
                var growth = 100 * (after[agent.Name] - largest) / largest;
                _figures.Add(new SoakFigure($"memory of {agent.Name} ({largest:0} → {after[agent.Name]:0} MiB, started {agent.Uptime.TotalMinutes:0} minutes ago)", growth, "%", MemoryLimit));
                if (growth > MemoryLimit) _log.AddProblem($"the memory of {agent.Name} grows", $"from at most {largest:0} to {after[agent.Name]:0} MiB");
            }
        }
    }

    private async Task RemoveJobsAsync(CancellationToken cancellationToken)
    {
        _phase = "removing";
        await _workload.PurgeAsync(await RegionView.ReadJobsAsync(_region.Apis[0]));
        var clients = (await RegionView.ReadNodesAsync(_region.Apis[0])).Where(node => _region.Clients.Any(client => client.Name == node.Name)).ToList();
        IReadOnlyList<string> left = [];
        var begun = Stopwatch.StartNew();
        while (begun.Elapsed < TimeSpan.FromMinutes(4))
        {
            await CollectGarbageAsync();
            left = [.. (await Task.WhenAll(clients.Select(node => new MachineTraces(_region.DataOf(node.Name), _id).LeftAsync(node.Id, _sampler.Seen)))).SelectMany(traces => traces).Distinct()];
            if (left.Count == 0) return;
            await Task.Delay(1000, cancellationToken);
        }

        _log.AddProblem("something is left of the jobs", $"{left.Count} traces 4 minutes after all jobs were purged:\n    {string.Join("\n    ", left.Take(20))}");
    }

    private void AddFigures() => _figures.AddRange(
    [
        new SoakFigure("changes", _workload.ChangeCount, "changes"),
        new SoakFigure("accepted writes", _writer.AcceptedCount, "writes"),
        new SoakFigure("refused writes", _writer.RefusedCount, "writes"),
        new SoakFigure("uncertain writes", _writer.UncertainCount, "writes"),
        new SoakFigure("longest time until a write was accepted", _writer.LongestWait.TotalSeconds, "s"),
        new SoakFigure("kills", _faults.Kills, "faults"),
        new SoakFigure("pauses", _faults.Pauses, "faults"),
        new SoakFigure("network cuts", _faults.Cuts, "faults"),
        new SoakFigure("allocations", _sampler.Seen.Count, "allocs"),
        new SoakFigure("samples", _sampler.SampleCount, "reads"),
        new SoakFigure("reading all allocations, median", _sampler.MedianReadSeconds * 1000, "ms"),
        new SoakFigure("problems", _log.Problems.Count, "problems", 0),
    ]);

    private async Task TellAsync(CancellationToken stop)
    {
        var told = 0;
        while (true)
        {
            await Task.Delay(TimeSpan.FromSeconds(10), stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stop.IsCancellationRequested) return;
            foreach (var agent in _region.Agents.Where(agent => agent.HasDied))
            {
                _log.AddProblem($"{agent.Name} ended by itself", string.Join('\n', File.ReadLines(agent.LogFile).TakeLast(10)));
                _region.Start(agent);
            }

            foreach (var problem in _log.Problems.Skip(told)) _options.Tell($"PROBLEM {problem.Split('\n')[0]}");
            told = _log.Problems.Count;
            var memory = string.Join(' ', _region.Agents.Select(agent => $"{agent.ResidentBytes >> 20}"));
            _options.Tell(string.Create(
                CultureInfo.InvariantCulture,
                $"{_watch.Elapsed:mm\\:ss} {_phase}: {_sampler.Latest.Count(a => a.IsRunning)} allocations run; writes: {_writer.AcceptedCount} accepted, {_writer.RefusedCount} refused, {_writer.UncertainCount} uncertain; faults: {_faults.Kills} kills, {_faults.Pauses} pauses, {_faults.Cuts} cuts; MiB: {memory}; {_log.Problems.Count} problems"));
        }
    }

    private static string Around(string text, int at) => text[Math.Max(0, at - 100)..Math.Min(text.Length, at + 100)];
}
