using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

[Needs(Need.Programs)]
public sealed class ScalingJourney
{
    private const string Serve = "echo hello > index.html; exec /bin/busybox httpd -f -p $NOMAD_ADDR_http";

    [Fact]
    public async Task Groups_follow_requests_a_queue_and_Prometheus_and_the_region_says_why()
    {
        using var folder = new TemporaryFolder("sources-");
        var ports = FreePorts.Take(2);
        var (queues, prometheus) = ($"127.0.0.1:{ports[0]}", $"127.0.0.1:{ports[1]}");
        await File.WriteAllTextAsync(folder.At("orders"), """{ "queues": [{ "length": 25 }] }""");
        await File.WriteAllTextAsync(folder.At("empty.yml"), "");
        await using var queueServer = PbmProcess.StartProgram("/bin/busybox", ["httpd", "-f", "-p", queues, "-h", folder.Path]);
        await using var prometheusServer = PbmProcess.StartProgram(
            "prometheus", [$"--config.file={folder.At("empty.yml")}", $"--storage.tsdb.path={folder.At("data")}", $"--web.listen-address={prometheus}"]);
        await using var agent = new ScalingAgent(
            PbmProcess.Program, $$"""server.scaling { prometheus = "http://{{prometheus}}", http-sources = ["http://{{queues}}/orders"] }""");
        await agent.Api.ReadyAsync(nodes: 1);

        var worker = ByTotal("worker", "http", $"http://{queues}/orders");
        var site = ScalingAgent.Job("site", min: 0, cooldownSeconds: 2, "query = \"avg_cpu\"", target: 70, Serve);
        string[] jobs =
        [
            worker, site, ByTotal("unlisted", "http", $"http://{queues}/orders-2"), ByTotal("watched", "prometheus", "vector(15)"),
            site.Replace("site", "huge").Replace("memory = 100", "memory = 10000000"),
        ];
        foreach (var job in jobs) await agent.Api.RunAsync(job);

        await SaysAsync(agent, "Scaled from 1 to 3 because check \"load\" was 25, target 10 per instance.", "why", "worker");
        await SaysAsync(agent, "Scaled from 1 to 2 because check \"load\" was 15", "why", "watched");
        await SaysAsync(agent, "Stays at 1 because check \"load\" has no data (its URL is not in", "why", "unlisted");
        File.Delete(folder.At("orders"));
        await SaysAsync(agent, "answered with status 404", "why", "worker");
        await agent.Api.RunAsync(worker);
        Assert.Equal(3, await agent.CountAsync("worker"));

        var refused = await Eventually.DespiteHttpErrors.BecomesAsync(
            () => agent.VisitAsync("huge"), answer => answer.Status != 404, "the ingress knows all jobs");
        Assert.Equal((503, "huge.test cannot start, because no node has room for it.\n"), refused);
        Assert.Equal(0, await agent.CountAsync("site"));
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => agent.VisitAsync("site"))), answer => Assert.Equal((200, "hello\n"), answer));
        await SaysAsync(agent, "Scaled from 1 to 0 because there were no requests.", "why", "site");

        await SaysAsync(agent, "worker    3 ", "top");
        Assert.Contains((await agent.Api.GetAsync("/v1/usage/job/site")).AsArray(), point => (double?)point!["Values"]!["Requests"] > 0);
        Assert.Contains("Requests in the last day", await agent.Api.Http.GetStringAsync("/ui/jobs/site?range=day"));
    }

    private static string ByTotal(string name, string source, string query) =>
        ScalingAgent.Job(name, min: 1, cooldownSeconds: 2, $"source = \"{source}\"\nquery = \"{query}\"\npath = \"queues.0.length\"\ntotal = true", target: 10, Serve);

    private static Task<PbmRun> SaysAsync(ScalingAgent agent, string text, params string[] command) => Eventually.BecomesAsync(
        () => PbmRun.InProcessAsync([command[0], $"-address=http://{agent.Api.Address}", .. command[1..]]),
        run => run.Output.Contains(text, StringComparison.Ordinal),
        $"pbm {command[0]} says {text}");
}
