using System.Text.Json;
using Actors.Connection.Answers;
using Actors.Contracts.Jobs;
using Actors.Deploy.Databases;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Earlier releases gave the projects of <c>AddDotnetProject</c> no connection options, and their neighbours larger pools.</summary>
public sealed class AspireStandbySpecs
{
    private const string Failover = ";Cancellation Timeout=-1;Keepalive=2";

    [Theory]
    [InlineData("", true, 2, true)]
    [InlineData("", false, 2, false)]
    [InlineData(Failover + ";Maximum Pool Size=45", true, 2, true)]
    [InlineData(Failover + ";Maximum Pool Size=45", true, 1, false)]
    public async Task Only_a_new_standby_or_more_instances_restart_the_projects_of_an_AppHost(string deployed, bool hadStandby, int count, bool isKept)
    {
        var running = OfAppHost(deployed, hadStandby, count);
        var wanted = OfAppHost(StandbyConnections.OptionsFor(2, running.TaskGroups[0]), hasStandby: true, count: 2);
        var unchanged = Task.FromResult(new ApiPlan { Json = JsonElement.Parse("{}") });

        var job = await StandbyConnections.DeferPoolSizesAsync(wanted, running, _ => unchanged, _ => { });

        Assert.Equal(isKept ? running : wanted, job);
    }

    private static Job OfAppHost(string options, bool hasStandby, int count)
    {
        var server = new JobTask { Meta = TaskMeta.Standby.With(new JobTask().Meta, hasStandby) };
        var client = new JobTask { Templates = [new Template { Data = $"Host=db{options}" }] };
        var web = new TaskGroup { Name = "web", Count = count, Tasks = [client] };
        return new Job { Application = ApplicationKinds.Aspire, TaskGroups = [web, new TaskGroup { Name = "db", Tasks = [server] }] };
    }
}
