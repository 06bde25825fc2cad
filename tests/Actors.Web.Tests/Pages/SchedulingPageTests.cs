using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Web.Tests.Hosting;

namespace Actors.Web.Tests.Pages;

public sealed class SchedulingPageTests
{
    private static readonly DriverInfo Healthy = new(true, true, "", new Dictionary<string, string>(), FixedTime.Now);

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
    public async Task A_service_whose_instances_share_a_node_is_listed_with_its_command()
    {
        await using var host = await WebHost.StartAsync();
        Regions.AddRunning(host.Region, "shop", 2);
        var job = new JobId("default", "shop");
        var succeeded = new DeploymentChange(host.Region.State.LatestDeployment(job)!.Id, DeploymentStatus.Successful, "", Evaluate: false);
        await host.Region.SendAsync(new ChangeDeployment(new CommandContext("done", FixedTime.Now.AddMinutes(1)), job, succeeded), CancellationToken.None);
        var second = Samples.Node(2) with { Drivers = new Dictionary<string, DriverInfo> { [DriverOf(host, job)] = Healthy } };
        host.Region.Append(new NodeRegistered(second, [], FixedTime.Now));

        Assert.Contains("pbm node rebalance -job shop", (await host.GetAsync("jobs/shop")).Body!.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_map_names_the_services_that_run_on_one_node_only()
    {
        await using var host = await WebHost.StartAsync();
        Regions.AddRunning(host.Region, "shop", 2);

        var map = await host.Http.GetFromJsonAsync<JsonNode>("clients/map");

        Assert.Equal("shop/app", (string?)map!["sole"]![0]);
    }

    private static string DriverOf(WebHost host, JobId job) => host.Region.State.FindJob(job)!.Job.TaskGroups[0].Tasks[0].Driver;
}
