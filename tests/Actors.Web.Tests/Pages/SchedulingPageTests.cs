using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Web.Tests.Hosting;

namespace Actors.Web.Tests.Pages;

public sealed class SchedulingPageTests
{
    [Fact]
    public async Task A_workflow_shows_its_steps_in_order()
    {
        await using var host = await WebHost.StartAsync();
        var job = Samples.Job("etl");
        var extract = job.TaskGroups[0];
        var load = extract with { Name = "load", Meta = EquatableMap.Of(("after", $"{extract.Name}:completed")) };
        host.Region.Append(Samples.Registered(job with { Type = JobTypes.Batch, TaskGroups = [load, extract] }, new EvaluationId(host.Region.NewId())));

        var steps = (await host.GetAsync("jobs/etl")).QuerySelectorAll("#workflow li");

        Assert.Equal([$"step-{extract.Name}", "step-load"], steps.Select(step => step.Id));
        Assert.Contains("Waiting", steps[1].TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_map_names_the_services_that_run_on_one_node_only()
    {
        await using var host = await WebHost.StartAsync();
        Regions.AddRunning(host.Region, "shop", 2);

        var map = await host.Http.GetFromJsonAsync<JsonNode>("clients/map");

        Assert.Equal("shop/app", (string?)map!["sole"]![0]);
    }
}
