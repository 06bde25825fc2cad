using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.Contracts.Jobs;

namespace Actors.Testing.Faults.Consistency;

/// <summary>Dispatches runs of a job. The name of a run contains the number of its work.</summary>
internal sealed class DispatchWorkload(Entrances entrances) : Workload
{
    private const string Job = "work";
    private const string SchedulerPath = "/v1/operator/scheduler/configuration";

    /// <summary>More than the three servers admit at once.</summary>
    private const int BurstSize = 450;

    /// <summary>Between the time after which a server rejects a waiting request, and that after which it rejects its repetition.</summary>
    private static readonly TimeSpan SchedulerPause = TimeSpan.FromSeconds(7);

    private readonly ConcurrentQueue<(string Work, Attempt Attempt)> _history = new();
    private int _works;

    public override int Successes => _history.Count(entry => entry.Attempt.IsDone);

    protected override int Clients => 1;

    protected override TimeSpan Pause => TimeSpan.FromSeconds(1);

    public override Task PrepareAsync()
    {
        var body = AcknowledgedWrites.Job(Job, count: 1);
        body["Job"]!["Type"] = "batch";
        body["Job"]!["ParameterizedJob"] = new JsonObject();
        return PutUntilDoneAsync("/v1/jobs", body);
    }

    /// <summary>Sends more than the region can place while its scheduler stands still.</summary>
    public async Task OverloadAsync()
    {
        await PutUntilDoneAsync(SchedulerPath, new JsonObject { ["SchedulerAlgorithm"] = "binpack", ["PauseEvalBroker"] = true });
        var burst = Task.WhenAll(Enumerable.Range(0, BurstSize).Select(_ => AskAsync(NextWork(), token: "")));
        await Task.Delay(SchedulerPause);
        await PutUntilDoneAsync(SchedulerPath, new JsonObject { ["SchedulerAlgorithm"] = "binpack" });
        await burst;
    }

    public override async Task<IEnumerable<string>> FindProblemsAsync()
    {
        const string Prefix = $"{Job}/dispatch-";
        var (_, jobs) = await Eventually.BecomesAsync(() => entrances.GetAsync($"/v1/jobs?prefix={Prefix}"), read => read.Attempt.IsDone, "the runs are listed");
        var runs = jobs!.AsArray().ToLookup(job => ((string)job!["ID"]!)[Prefix.Length..].Split('-')[0]);
        return
            from work in _history.GroupBy(entry => entry.Work, entry => entry.Attempt)
            let problem = DispatchRules.FindProblem([.. work], runs[work.Key].Count())
            where problem is not null
            select $"Work {work.Key}: {problem}";
    }

    protected override Task StepAsync()
    {
        var work = NextWork();
        return Random.Shared.Next(2) == 0 ? AskAsync(work, token: "") : Task.WhenAll(AskAsync(work, token: work), PutAsync(work), PutAsync(work));
    }

    private string NextWork() => $"{Interlocked.Increment(ref _works)}";

    private async Task AskAsync(string work, string token)
    {
        var id = new JobId(JobId.DefaultNamespace, Job);
        var dispatch = new DispatchJob(Entrances.NewContext(), id, Payload: "", new Dictionary<string, string>(), IdPrefix: work, token);
        _history.Enqueue((work, (await entrances.AskAsync<ChildLaunched>(dispatch)).Attempt));
    }

    private async Task PutAsync(string work)
    {
        var (attempt, _) = await entrances.PutAsync($"/v1/job/{Job}/dispatch?idempotency_token={work}", new JsonObject { ["IdPrefixTemplate"] = work });
        _history.Enqueue((work, attempt));
    }

    private Task PutUntilDoneAsync(string path, JsonObject body) =>
        Eventually.BecomesAsync(() => entrances.PutAsync(path, body), answer => answer.Attempt.IsDone, $"{path} is written");
}
