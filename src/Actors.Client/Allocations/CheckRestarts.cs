using Actors.Contracts.Jobs;

namespace Actors.Client.Allocations;

/// <summary>Counts failed checks and says when tasks must restart because of them, as <c>check_restart</c> wants it.</summary>
internal sealed class CheckRestarts
{
    private readonly Dictionary<string, DateTimeOffset> _startedAt = [];
    private readonly Dictionary<(string Service, ServiceCheck Check), int> _failures = [];
    private readonly Dictionary<(string Service, ServiceCheck Check), DateTimeOffset> _passedAt = [];

    /// <summary>A task runs again: its checks begin anew, with their time of grace.</summary>
    public void Started(string task, DateTimeOffset now)
    {
        _startedAt[task] = now;
        _failures.Clear();
    }

    /// <summary>Whether this answer is the last failure that the job allows.</summary>
    public bool Exceeds(ResolvedCheck check, ProbeAnswer answer, DateTimeOffset now)
    {
        var (key, rules) = ((check.Service, check.Check), check.Check.CheckRestart!);
        if (answer.Passes || (answer.Warns && rules.IgnoreWarnings))
        {
            _failures.Remove(key);
            _passedAt[key] = now;
            return false;
        }

        var startedAt = check.TaskName.Length > 0 ? _startedAt.GetValueOrDefault(check.TaskName) : _startedAt.Values.DefaultIfEmpty().Max();
        var isStarting = check.SparesStart && !(_passedAt.TryGetValue(key, out var passedAt) && passedAt >= startedAt);
        if (isStarting || now - startedAt < rules.Grace) return false;
        return (_failures[key] = _failures.GetValueOrDefault(key) + 1) == rules.Limit;
    }
}
