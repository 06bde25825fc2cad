using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.JobSpec;
using Actors.Web.Jobs;
using Actors.Web.Logs;
using Actors.Web.Tests.Hosting;

namespace Actors.Web.Tests.Pages;

public sealed class FirstHourTests
{
    [Fact]
    public async Task The_sample_of_the_editor_replaces_no_job()
    {
        await using var host = await WebHost.StartAsync();
        Regions.AddRunning(host.Region, "hello", 1);

        Assert.Contains("job \"hello-2\"", (await host.GetAsync("jobs/run")).QuerySelector("textarea")!.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_map_of_few_nodes_has_their_rows_below_it()
    {
        await using var host = await WebHost.StartAsync();
        Regions.AddRunning(host.Region, "web", 1);

        var page = await host.GetAsync("clients?view=map");

        Assert.NotNull(page.QuerySelector("#map"));
        Assert.NotNull(page.QuerySelector($"#node-{Samples.NodeId(1)}"));
    }

    [Fact]
    public async Task The_search_names_the_namespace_of_a_job()
    {
        await using var host = await WebHost.StartAsync();
        await PutAsync(host, "namespace/prod", """{"Name": "prod"}""");
        await PutAsync(host, "jobs", $$"""{"Job": {"ID": "shop", "Namespace": "prod", {{Groups}} } }""");

        Assert.Contains("shop in prod", (await host.GetAsync("search?q=shop")).Body!.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_logs_of_a_parameterized_job_are_those_of_its_latest_run()
    {
        await using var host = await WebHost.StartAsync();
        await PutAsync(host, "jobs", $$"""{"Job": {"ID": "report", "Type": "batch", "ParameterizedJob": {}, {{Groups}} } }""");
        await PutAsync(host, "job/report/dispatch", "{}");
        var latest = (string)(await PutAsync(host, "job/report/dispatch", "{}"))["DispatchedJobID"]!;

        Assert.Equal(new JobId("default", latest), LogSource.LatestRun(host.Region.State, new JobId("default", "report")));
    }

    [Fact]
    public void A_comparison_begins_with_image_count_and_resources()
    {
        static Contracts.Jobs.Job Version(int n) => JobCanonicalizer.Canonicalize(JobFile.Parse(
            $"job \"j\" {{\n priority = {n}\n group \"g\" {{\n count = {n}\n task \"t\" {{\n driver = \"docker\"\n env {{ A = {n} }}\n config {{ image = \"web:{n}\" }}\n resources {{ cpu = {n}00 }}\n}}\n}}\n}}\n").Job!);

        Assert.Equal(["image", "Count", "CPU", "Priority", "Env[A]"], DiffRow.Between(Version(1), Version(2)).Select(row => row.Place.Split(" · ")[^1]));
    }

    private const string Groups = """
        "TaskGroups": [{"Name": "g", "Tasks": [{"Name": "t", "Driver": "raw_exec", "Config": {"command": "/bin/true"}}]}]
        """;

    private static async Task<JsonNode> PutAsync(WebHost host, string path, string json)
    {
        using var answer = await host.Http.PutAsJsonAsync(new Uri(host.Address, $"../v1/{path}"), JsonNode.Parse(json));
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        return JsonNode.Parse(text.Length > 0 ? text : "{}") ?? new JsonObject();
    }
}
