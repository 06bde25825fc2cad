using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Actors.Testing.Commands;

internal sealed record RoundOutcome(IReadOnlyList<CommandsProblem> Problems, IReadOnlyCollection<CommandResult> Results);

/// <summary>Sends commands to an empty region, waits until the region is at rest, checks it, restarts it, and empties it again.</summary>
internal sealed partial class CommandsRound(CommandsRegion region, TimeSpan patience)
{
    // Above the deadline of every request.
    private static readonly TimeSpan Slow = TimeSpan.FromSeconds(45);

    // Above the time for which an allocation has to run before it counts as healthy.
    private static readonly TimeSpan LongestJudgement = TimeSpan.FromSeconds(20);

    private readonly JobModel _model = new();

    public async Task<RoundOutcome> RunAsync(IReadOnlyList<RegionCommand> commands)
    {
        await region.Apis[0].PutAsync("/v1/namespace/team", new JsonObject { ["Name"] = "team" });
        var silentBefore = CountSilences();
        var callers = new CommandCallers(region, _model);
        await callers.SendAsync(commands);
        var isDisturbed = commands.Any(command => command.DisturbsServers);
        List<CommandsProblem> problems = [.. callers.Results.Select(result => Judge(result, isDisturbed)).OfType<CommandsProblem>()];
        try
        {
            problems.AddRange(await SettleAsync(async facts => RegionRules.Check(facts, _model.Expect(), region.RunningTasks, region.Nodes)));
            if (problems.Count == 0) problems.AddRange(await CheckCopiesAsync());
            if (problems.Count == 0) problems.AddRange(await EmptyAsync());
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or IOException or TimeoutException)
        {
            problems.Add(new CommandsProblem("the region does not answer or accept writes", e.Message));
        }

        // Nobody knows what a silent node still runs, so nothing waits for it. On a busy machine, a client that restarts may be silent for too long.
        var silent = CountSilences().Except(silentBefore).Select(node => node.Key).ToList();
        if (!commands.Any(command => command.LosesNodes))
            problems.AddRange(region.Twice.Where(line => !silent.Any(line.Contains)).Select(line => new CommandsProblem("two instances with the same name ran at once", line)));
        region.ForgetTwice();
        return new RoundOutcome(problems, callers.Results);
    }

    /// <summary>How often each node has missed its heartbeats.</summary>
    private Dictionary<string, int> CountSilences() => region.Logs.SelectMany(agent => Silence().Matches(agent.Log)).CountBy(match => match.Groups[1].Value).ToDictionary();

    /// <summary>What is wrong with an answer as such.</summary>
    private static CommandsProblem? Judge(CommandResult result, bool isDisturbed)
    {
        if (result.Status is null) return null;
        if (result.Took > Slow) return new CommandsProblem("a command takes long", $"{result}");
        if (result.Status is 0 or 502 or 504 && isDisturbed) return null;

        // Refusals are no faults: a busy region, a simulated client without tasks, a conflict such as stopping what was stopped. A conflict about events is one, because users know none.
        var isRefusal = result.Status is 501 or 503 || result.Answer.StartsWith("No cluster leader", StringComparison.Ordinal);
        var isFault = !isRefusal && (result.Status is 0 or >= 500 || (result.Status == 409 && result.Answer.Contains("event", StringComparison.Ordinal)));
        return isFault ? new CommandsProblem($"a command is answered with {result.Status}: {Names().Replace(result.Answer.Split('\n')[0], "…")}", $"{result}") : null;
    }

    /// <summary>Ends drains, pauses and failed deployments, until nothing is wrong or nothing changes any more.</summary>
    private async Task<IReadOnlyList<CommandsProblem>> SettleAsync(Func<RegionFacts, Task<IReadOnlyList<CommandsProblem>>> check)
    {
        var (last, sinceChange) = ("", Stopwatch.StartNew());
        while (true)
        {
            IReadOnlyList<CommandsProblem> problems;
            try
            {
                var facts = await RegionFacts.ReadAsync(region.Apis[0]);
                problems = await check(facts);
                if (problems.Count == 0) return [];
                await HelpAsync(facts);
            }
            catch (Exception e) when (e is HttpRequestException or OperationCanceledException or IOException)
            {
                problems = [new CommandsProblem("the region does not answer or accept writes", e.Message)];
            }

            var now = string.Join('\n', problems);
            if (now != last) (last, sinceChange) = (now, Stopwatch.StartNew());
            if (sinceChange.Elapsed > patience) return problems;
            await Task.Delay(200);
        }
    }

    // What an operator does to bring a region back to normal.
    private async Task HelpAsync(RegionFacts facts)
    {
        var api = region.Apis[^1];
        foreach (var node in facts.Nodes.Where(node => node is { IsEligible: false, Status: "ready" }))
        {
            await api.PutAsync($"/v1/node/{node.Id}/drain", new JsonObject { ["DrainSpec"] = null, ["MarkEligible"] = true });
            await api.PutAsync($"/v1/node/{node.Id}/eligibility", new JsonObject { ["Eligibility"] = "eligible" });
        }

        foreach (var job in facts.Jobs.Where(job => job is { IsStopped: false, Deployment: not null }))
        {
            var deployment = job.Deployment!;
            if (deployment.Status == "paused") await TryAsync(api, $"/v1/deployment/pause/{deployment.Id}", new JsonObject { ["Pause"] = false });
            if (deployment.Description.Contains("promotion", StringComparison.Ordinal)) await TryAsync(api, $"/v1/deployment/promote/{deployment.Id}", new JsonObject { ["All"] = true });
            if (deployment.Status == "failed" && JobDefinitions.IsService(job.Id) && facts.Allocations.Count(allocation => allocation.Job == job.Id && allocation.IsRunning) != job.Count)
            {
                var change = new JobChange(job.Id, JobChangeKind.Registered, job.Count, job.Write + 100_000);
                var answer = await api.PutAsync("/v1/jobs", JobDefinitions.Define(new SharedJob(job.Id, job.Namespace), change.Count, change.Write));
                _model.Accept((ulong)answer["JobModifyIndex"]!, change);
            }
        }
    }

    // It may have gone on by itself.
    private static async Task TryAsync(AgentApi api, string path, JsonObject body)
    {
        try
        {
            await api.PutAsync(path, body);
        }
        catch (HttpRequestException e) when (e.StatusCode is { } status && (int)status < 500)
        {
        }
    }

    /// <summary>All servers have the same, also after a restart.</summary>
    private async Task<IReadOnlyList<CommandsProblem>> CheckCopiesAsync()
    {
        for (var judging = Stopwatch.StartNew(); judging.Elapsed < patience && await IsJudgedAsync(region.Apis[0]) is false;)
            await Task.Delay(TimeSpan.FromMilliseconds(200));
        var resources = await RegionCopy.ReadResourcesAsync(region.Apis[0]);
        var before = await ReadAtRestAsync(region.Apis[0]);
        var problems = new List<CommandsProblem>();
        foreach (var api in region.Apis.Skip(1))
        {
            var limit = Stopwatch.StartNew();
            IReadOnlyList<string> differences;
            do
            {
                differences = [.. RegionCopy.Compare(before = await RegionCopy.ReadAsync(region.Apis[0]), await RegionCopy.ReadAsync(api))];
            }
            while (differences.Count > 0 && limit.Elapsed < patience);

            problems.AddRange(differences.Select(difference => new CommandsProblem("two servers differ", difference)));
        }

        await region.RestartServersAsync();
        await region.ReadyAsync();

        // When other programs fill the disk, a node has less to give, and its jobs are evaluated. A finished job is "pending" meanwhile.
        await Eventually.DespiteHttpErrors.IsSoAsync(async () => !await IsEvaluatingNodesAsync(region.Apis[0]), "the changes of nodes are evaluated", patience);
        var after = await ReadAtRestAsync(region.Apis[0]);
        var changed = (await RegionCopy.ReadResourcesAsync(region.Apis[0])).Where(node => !JsonNode.DeepEquals(node.Value, resources.GetValueOrDefault(node.Key))).Select(node => node.Key).ToHashSet();
        problems.AddRange(RegionCopy.Compare(before, RegionCopy.WithoutEvaluations(after, before, changed)).Select(difference => new CommandsProblem("a restart changes the state", difference)));
        return problems;
    }

    private static async Task<bool> IsEvaluatingNodesAsync(AgentApi api) => (await api.GetAsync("/v1/evaluations?namespace=*")).AsArray()
        .Any(evaluation => (string?)evaluation!["Status"] == "pending" && (string?)evaluation["TriggeredBy"] == "node-update");

    // Nodes may still be coming back after a restore, with new evaluations.
    private async Task<IReadOnlyDictionary<string, JsonNode>> ReadAtRestAsync(AgentApi api)
    {
        var copy = await RegionCopy.ReadAsync(api);
        for (var waiting = Stopwatch.StartNew(); waiting.Elapsed < patience;)
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
            var next = await RegionCopy.ReadAsync(api);
            if (!RegionCopy.Compare(copy, next).Any()) break;
            copy = next;
        }

        return copy;
    }

    /// <summary>Purges all jobs: nothing may be left.</summary>
    private async Task<IReadOnlyList<CommandsProblem>> EmptyAsync()
    {
        var api = region.Apis[0];
        foreach (var job in (await api.GetAsync("/v1/jobs?namespace=*")).AsArray())
            await api.DeleteAsync($"/v1/job/{Uri.EscapeDataString((string)job!["ID"]!)}?purge=true&namespace={(string)job["Namespace"]!}");
        return await SettleAsync(async facts =>
        {
            await api.PutAsync("/v1/system/gc", new JsonObject());
            IEnumerable<CommandsProblem> problems =
            [
                .. facts.Jobs.Select(job => new CommandsProblem("a purged job exists", $"{job}")),
                .. facts.Allocations.Select(allocation => new CommandsProblem(allocation.HasEnded ? "an allocation is never collected" : "an allocation of a purged job runs", $"{allocation.Job}: {allocation}")),
                .. facts.Evaluations.Select(evaluation => new CommandsProblem(evaluation.Status == "pending" ? "an evaluation stays pending" : "an evaluation is never collected", $"{evaluation}")),
                .. region.RunningTasks.Select(task => new CommandsProblem("a task runs that the region does not want", task)),
            ];
            return [.. problems];
        });
    }

    [GeneratedRegex(@"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{8}|\d+|[a-z]+-\d+")]
    private static partial Regex Names();

    [GeneratedRegex(@"Node (\S+) missed its heartbeats")]
    private static partial Regex Silence();

    // Whether clients have judged the health of all allocations that run.
    private static async Task<bool> IsJudgedAsync(AgentApi api) => (await api.GetAsync("/v1/allocations?namespace=*")).AsArray().All(a => IsJudged(a!));

    // Nothing asks for the health of some: they never have one. An allocation may start long after it was created.
    private static bool IsJudged(JsonNode allocation) =>
        (string?)allocation["ClientStatus"] != "running"
        || (string?)allocation["JobType"] is "batch" or "sysbatch"
        || allocation["DeploymentStatus"]?["Healthy"] is not null
        || DateTimeOffset.FromUnixTimeMilliseconds((long)allocation["ModifyTime"]! / 1_000_000) < DateTimeOffset.UtcNow - LongestJudgement;
}
