using System.Globalization;
using Actors.AkkaSupport;
using Actors.Client.Allocations.Hooks;
using Actors.Contracts.Jobs;
using Actors.Drivers;
using Microsoft.Extensions.Logging;

namespace Actors.Client.Allocations;

/// <summary>A health check with its address worked out.</summary>
/// <param name="Check">As the job has it.</param>
/// <param name="Host">The address, asked each time: an allocation's own network may be made anew.</param>
/// <param name="Port">The port at that address.</param>
/// <param name="Service">The name of the service that it is about.</param>
/// <param name="Task">The service's task; "": it is the group's.</param>
/// <param name="Counts">The allocation's health depends on it; else it is carried out only to be looked at.</param>
/// <param name="TaskName">The task in which a script runs and that <c>check_restart</c> restarts; "": all of the allocation.</param>
internal sealed record ResolvedCheck(ServiceCheck Check, Func<string> Host, int Port, string Service, string Task, bool Counts, string TaskName = "");

/// <summary>How a check last went.</summary>
/// <param name="Passes">It passed; null: it was not carried out yet.</param>
/// <param name="StatusCode">The status of an http answer, or the exit code of a script; 0: there is none.</param>
/// <param name="Output">What was answered, or why nothing was.</param>
internal sealed record CheckResult(ResolvedCheck Check, bool? Passes, int StatusCode, string Output, DateTimeOffset At);

/// <summary>Carries out the checks of an allocation, each at its interval, and says whether all pass.</summary>
internal sealed class CheckMonitor : IDisposable
{
    /// <summary>Characters that are kept of what a check was answered.</summary>
    public const int MaxOutput = 1024;

    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly CheckResult[] _results;
    private readonly IReadOnlyDictionary<string, IDriverTask> _running;
    private readonly Action<bool> _changed;
    private readonly Action<string> _failing;
    private readonly Action<ResolvedCheck, ProbeAnswer> _probed;
    private readonly TimeProvider _time;
    private bool _allPassed;
    private volatile Task _thawed = Task.CompletedTask;

    /// <summary>Begins to check.</summary>
    /// <param name="running">The allocation's running tasks, as they are at each moment.</param>
    /// <param name="changed">Told whether all pass, whenever the verdict on a check changes.</param>
    /// <param name="failing">Told why a check fails that health depends on, when it stops passing, or fails twice before it ever passed.</param>
    /// <param name="probed">Told each answer to a check with a <c>check_restart</c> block.</param>
    /// <param name="time">The clock.</param>
    public CheckMonitor(
        IReadOnlyList<ResolvedCheck> checks, IReadOnlyDictionary<string, IDriverTask> running,
        Action<bool> changed, Action<string> failing, Action<ResolvedCheck, ProbeAnswer> probed, TimeProvider time, ILogger log)
    {
        (_running, _changed, _failing, _probed, _time) = (running, changed, failing, probed, time);
        _results = [.. checks.Select(check => new CheckResult(check, check.Check.InitialStatus == "passing" ? true : null, 0, "", time.GetUtcNow()))];
        foreach (var (index, check) in checks.Index())
            _ = BackgroundLoop.Start(() => RunAsync(check, index), $"run check {check.Check.Name}", log, _stop.Token);
    }

    /// <summary>How the checks last went.</summary>
    public IReadOnlyList<CheckResult> Results
    {
        get
        {
            lock (_gate) return [.. _results];
        }
    }

    /// <summary>The checks of a group, whatever the provider of its services: there is no Consul that would carry them out.</summary>
    public static IReadOnlyList<ResolvedCheck> For(AllocationScope scope)
    {
        var checks = new List<ResolvedCheck>();
        var owners = scope.Group.Services.Select(_ => "").Concat(scope.Group.Tasks.SelectMany(t => t.Services.Select(_ => t.Name)));
        foreach (var (service, task) in ServiceInterpolation.Of(scope).Zip(owners))
        {
            foreach (var check in service.Checks)
            {
                var counts = check.OnUpdate is not "ignore" && service.OnUpdate is not "ignore";
                var taskName = ((string[])[check.TaskName, service.TaskName, task]).FirstOrDefault(name => name.Length > 0, "");
                if (check.Type == "script")
                {
                    checks.Add(new ResolvedCheck(check, () => "", 0, service.Name, task, counts, taskName));
                    continue;
                }

                var label = check.PortLabel.Length > 0 ? check.PortLabel : service.PortLabel;
                if (Target(scope, taskName, check.AddressMode, label, service.Address) is var (host, port)) checks.Add(new ResolvedCheck(check, host, port, service.Name, task, counts, taskName));
            }
        }

        return checks;
    }

    /// <summary>
    /// Where a port is reached: on the host, or inside the allocation's own network where it has one (<c>address_mode = "alloc"</c>), or at the address that the
    /// task's driver gave it (<c>"driver"</c>, for ports that the host doesn't have); null: nowhere.
    /// </summary>
    private static (Func<string> Host, int Port)? Target(AllocationScope scope, string task, string mode, string label, string ofService)
    {
        var ports = scope.Allocation.Resources.Ports;
        var port = scope.Allocation.Resources.FindPort(label, task);
        var isNumber = int.TryParse(label, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        if (mode == "alloc" && scope.Facts.Network?.Status is { } made && (port is not null || isNumber))
            return (() => (scope.Facts.Network?.Status ?? made).AnyAddress, port is null ? number : port.To > 0 ? port.To : port.Value);
        if (port is not null) return (() => port.HostIp, port.Value);
        if (!isNumber) return null;
        if (mode == "driver") return (() => scope.Facts.DriverAddresses.GetValueOrDefault(task, ""), number);
        var address = ofService.Length > 0 ? ofService : ports.FirstOrDefault()?.HostIp ?? scope.Node.Resources.Networks.FirstOrDefault()?.Ip ?? "127.0.0.1";
        return (() => address, number);
    }

    /// <summary>The tasks are about to be frozen. A check that fails meanwhile is repeated afterwards.</summary>
    public void SuspendUntil(Task thawed) => _thawed = thawed;

    /// <summary>Ends the checks. How they last went stays known.</summary>
    public void Dispose()
    {
        if (_stop.IsCancellationRequested) return;
        _stop.Cancel();
        _stop.Dispose();
    }

    /// <summary>Deployments and held requests wait for the first success of a check, so the pause starts short and grows with the time waited.</summary>
    internal static TimeSpan PauseWhileStarting(TimeSpan waited, TimeSpan restOfInterval) =>
        TimeSpan.FromTicks(Math.Min(restOfInterval.Ticks, Math.Max(ShortestPause.Ticks, waited.Ticks / 20)));

    private static string Problem(ServiceCheck check, ProbeAnswer answer)
    {
        var status = (answer.StatusCode, check.Type) switch
        {
            (0, _) => "",
            (_, "script") => string.Create(CultureInfo.InvariantCulture, $"exit code {answer.StatusCode} "),
            _ => string.Create(CultureInfo.InvariantCulture, $"status {answer.StatusCode} "),
        };
        return $"Check \"{check.Name}\" failed: {(status + answer.Output.ReplaceLineEndings(" ")).Trim()}";
    }

    private async Task RunAsync(ResolvedCheck check, int index)
    {
        var stop = _stop.Token;
        var interval = check.Check.Interval > TimeSpan.Zero ? check.Check.Interval : TimeSpan.FromSeconds(10);
        var (successes, failures, hasPassed) = (0, 0, false);
        var answer = await ProbeAsync(check, stop).ConfigureAwait(false);
        var isStarting = check.Check.Type != "script";
        while (!stop.IsCancellationRequested)
        {
            (successes, failures) = answer.Passes ? (successes + 1, 0) : (0, failures + 1);
            lock (_gate)
            {
                if (stop.IsCancellationRequested) return;
                // One answer does not change the verdict when the job wants several in a row.
                var passes = answer.Passes
                    ? _results[index].Passes == true || successes >= check.Check.SuccessBeforePassing
                    : _results[index].Passes == true && failures < check.Check.FailuresBeforeCritical;
                var isNews = _results[index].Passes != passes;
                _results[index] = new CheckResult(check, passes, answer.StatusCode, answer.Output.Length > MaxOutput ? answer.Output[..MaxOutput] : answer.Output, _time.GetUtcNow());
                var all = Array.TrueForAll(_results, r => r.Passes == true || !r.Check.Counts);
                if (isNews || all != _allPassed) _changed(_allPassed = all);
                if (check.Check.CheckRestart is { Limit: > 0 }) _probed(check, answer);

                // The first failure is normal: a program needs a moment until it listens.
                hasPassed |= answer.Passes && passes;
                var beginsToFail = hasPassed ? isNews && !passes : failures == 2;
                if (beginsToFail && check.Counts) _failing(Problem(check.Check, answer));
            }

            isStarting &= !answer.Passes;
            var passed = answer.Passes;
            answer = await ProbeNextAsync(check, interval, isStarting ? interval * (failures - 1) : null, stop).ConfigureAwait(false);

            // This agent may have stood still itself. That alone must not take a working instance out of service.
            if (passed && answer.TimedOut && check.Check is { Type: not "script", FailuresBeforeCritical: <= 1 })
                answer = await ProbeAsync(check, stop).ConfigureAwait(false);
        }
    }

    private async Task<ProbeAnswer> ProbeNextAsync(ResolvedCheck check, TimeSpan interval, TimeSpan? startingFor, CancellationToken stop)
    {
        var (rest, begun) = (interval, _time.GetTimestamp());
        while (true)
        {
            var pause = startingFor is { } before ? PauseWhileStarting(before + interval - rest, rest) : rest;
            await Task.Delay(pause, _time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            rest -= pause;
            var answer = await ProbeAsync(check, stop).ConfigureAwait(false);

            // Probes that run into their timeout must not delay the verdict, or "check_restart".
            if (answer.Passes || rest <= TimeSpan.Zero || _time.GetElapsedTime(begun) >= interval || stop.IsCancellationRequested)
                return answer;
        }
    }

    private async Task<ProbeAnswer> ProbeAsync(ResolvedCheck check, CancellationToken stop)
    {
        while (true)
        {
            var thawed = _thawed;
            await thawed.ConfigureAwait(false);
            var answer = await CheckProbe.RunAsync(check, _running.GetValueOrDefault(check.TaskName), stop).ConfigureAwait(false);
            if (answer.Passes || thawed == _thawed) return answer;
        }
    }
}
