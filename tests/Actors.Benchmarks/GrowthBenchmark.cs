using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>What large jobs and long lists cost a server. It counts processor time, which depends less on a busy machine than elapsed time.</summary>
internal sealed class GrowthBenchmark : IBenchmark
{
    private const int Groups = 5_000;
    private const int Clients = 1_000;
    private const int Jobs = 200;
    private const int Count = 1_000;
    private const int Repetitions = 3;

    private static readonly TimeSpan StepWithin = TimeSpan.FromMinutes(5);

    public string Name => "growth";

    public string What => $"processor time of a server for a burst and a list of {Jobs * Count:#,0} allocations, and for plans of a job with {Groups:#,0} groups";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        var program = await PublishedPbm.MakeInStepAsync(report, cancellationToken);
        await using var server = new ComparedAgent(program, "-server");
        using var api = new AgentApi(server.Api.Address, timeout: StepWithin);
        await server.ReadyAsync(nodes: 0);
        await using var fleet = PbmProcess.StartProgram(program, ["bench", "clients", "-address", $"http://{api.Address}", "-count", $"{Clients}", "-cpu", "32000", "-memory", "65536"]);
        await report.StepAsync($"{Clients} simulated clients", StepWithin, _ => api.ReadyAsync(Clients, StepWithin), cancellationToken);

        await api.PutAsync("/v1/jobs", JobWith(changed: 0));
        await report.StepAsync($"the deployment of a job with {Groups:#,0} groups", StepWithin, _ => DeployedAsync(api), cancellationToken);
        await MeasureAsync("plan that changes one group", Repetitions, limit => PlanAsync(api, JobWith(changed: 1), limit));
        await MeasureAsync("plan that changes all groups", Repetitions, limit => PlanAsync(api, JobWith(changed: Groups), limit));
        await MeasureAsync($"plan of a new job with {Groups:#,0} groups", Repetitions, limit => PlanAsync(api, JobWith(changed: 0, id: "new"), limit));

        await MeasureAsync($"{Jobs} jobs × {Count:#,0}, from submission to running", 1, _ => BurstAsync(program, api));
        await report.PauseAsync("the server to become idle", TimeSpan.FromSeconds(30), cancellationToken);
        await MeasureAsync("list of all allocations", Repetitions, limit => ReadAsync(api.Http.GetAsync("/v1/allocations", HttpCompletionOption.ResponseHeadersRead, limit), limit));
        report.AtMost("anonymous memory after that", ProcessUsage.Of(server.Process).AnonymousBytes / 1048576.0, "MiB");

        async Task MeasureAsync(string name, int repetitions, Func<CancellationToken, Task> work)
        {
            var seconds = new Samples();
            await report.StepAsync(name, StepWithin, async limit =>
            {
                for (var i = 0; i < repetitions; i++)
                {
                    var before = server.Process.ProcessorTime;
                    await work(limit);
                    seconds.Add((server.Process.ProcessorTime - before).TotalSeconds);
                }
            }, cancellationToken);
            report.AtMost(name, seconds.Median, "s");
        }
    }

    private static Task DeployedAsync(AgentApi api) =>
        Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (string?)(await api.GetAsync("/v1/job/large/deployment"))["Status"] == "successful", "the job is deployed", StepWithin);

    private static async Task BurstAsync(string program, AgentApi api)
    {
        await using var work = PbmProcess.StartProgram(program, ["bench", "jobs", "-address", $"http://{api.Address}", "-jobs", $"{Jobs}", "-count", $"{Count}", "-cpu", "60-100", "-memory", "64-160", "-timeout", "4m"]);
        if (await work.EndAsync(StepWithin) != 0)
            throw new InvalidOperationException($"the allocations do not run:\n{work.Output}");
    }

    private static Task PlanAsync(AgentApi api, JsonObject job, CancellationToken cancellationToken) =>
        ReadAsync(api.Http.PutAsJsonAsync($"/v1/job/{job["Job"]!["ID"]}/plan", job, cancellationToken), cancellationToken);

    private static async Task ReadAsync(Task<HttpResponseMessage> request, CancellationToken cancellationToken)
    {
        using var response = await request;
        await response.EnsureSuccessStatusCode().Content.CopyToAsync(Stream.Null, cancellationToken);
    }

    /// <param name="changed">So many groups have another environment.</param>
    private static JsonObject JobWith(int changed, string id = "large") => new()
    {
        ["Diff"] = true,
        ["Job"] = new JsonObject
        {
            ["ID"] = id,
            ["TaskGroups"] = new JsonArray([.. Enumerable.Range(0, Groups).Select(i => JsonNode.Parse($$"""
                {
                  "Name": "group-{{i}}",
                  "Tasks": [{ "Name": "main", "Driver": "mock_driver", "Config": { "run_for": "1h" }, "Env": { "CHANGED": "{{i < changed}}" }, "Resources": { "CPU": 10, "MemoryMB": 10 } }]
                }
                """))]),
        },
    };
}
