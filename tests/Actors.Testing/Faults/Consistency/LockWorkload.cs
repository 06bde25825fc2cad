using System.Collections.Concurrent;
using System.Text.Json.Nodes;

namespace Actors.Testing.Faults.Consistency;

/// <summary>Clients compete for one lock. One that gets no answer soon releases it through another server, as a program does that is interrupted.</summary>
internal sealed class LockWorkload(Entrances entrances, Func<TimeSpan, TimeSpan, bool> hadWrongClock) : Workload
{
    private const string Path = "/v1/var/lock";
    private const int ReleaseAttempts = 3;
    private const int LongHoldOneIn = 20;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMilliseconds(400);

    private readonly ConcurrentQueue<LockGrant> _grants = new();

    public override int Successes => _grants.Count;

    protected override TimeSpan Pause => TimeSpan.FromMilliseconds(250);

    public override Task<IEnumerable<string>> FindProblemsAsync() => Task.FromResult(LockRules.FindProblems(_grants, hadWrongClock));

    protected override async Task StepAsync()
    {
        var id = Guid.NewGuid().ToString();
        var wanted = new JsonObject { ["ID"] = id, ["TTL"] = $"{LockRules.Ttl.TotalSeconds}s", ["LockDelay"] = "1s" };
        var acquiring = entrances.PutAsync($"{Path}?lock-acquire", new JsonObject { ["Lock"] = wanted, ["Items"] = new JsonObject { ["holder"] = id } });
        TimeSpan? releasedAt = null;
        if (await Task.WhenAny(acquiring, Task.Delay(AnswerTimeout)) != acquiring)
        {
            releasedAt = entrances.Now;
            await ReleaseAsync(id);
        }

        var (attempt, variable) = await acquiring;
        if (!attempt.MayHaveEffect) return;

        // Only a long hold shows a lock that expires too early.
        var longestHold = Random.Shared.Next(LongHoldOneIn) == 0 ? LockRules.Ttl : AnswerTimeout;
        await Task.Delay(longestHold * Random.Shared.NextDouble());
        if (variable is not null)
            _grants.Enqueue(new LockGrant(attempt, id, (string?)variable["Lock"]?["ID"] ?? "", (ulong)variable["ModifyIndex"]!, releasedAt ?? entrances.Now));
        await ReleaseAsync(id);
    }

    // The attempts overlap, because some servers may be silent.
    private async Task ReleaseAsync(string id)
    {
        var attempts = new List<Task>();
        while (attempts.Count < ReleaseAttempts)
        {
            var releasing = entrances.PutAsync($"{Path}?lock-release", new JsonObject { ["Lock"] = new JsonObject { ["ID"] = id } });
            attempts.Add(releasing);
            var isAnswered = await Task.WhenAny(releasing, Task.Delay(AnswerTimeout)) == releasing;
            if (isAnswered && (await releasing).Attempt.Outcome is Outcome.Done or Outcome.Conflict) break;
        }

        await Task.WhenAll(attempts);
    }
}
