using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Variables;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>A server that has restarted without a quorum may have outdated variables.</summary>
public sealed class StaleVariableTests
{
    private const string Path = "nomad/jobs/job";

    private static readonly Template Password = new()
    {
        Data = $$$"""{{ with nomadVar "{{{Path}}}" }}{{ .password }} {{ end }}""",
        Destination = "local/password",
        Splay = TimeSpan.Zero,
    };

    [Fact]
    public async Task A_task_starts_with_its_templates_and_secrets()
    {
        await using var client = await TestClient.StartAsync();
        SetPassword(client, "stored");
        client.Server.HasStaleVariables = true;

        var allocation = Run(client, Given.Shell("main", "cat local/password; echo $PASSWORD") with
        {
            Templates = [Password],
            Secrets = [new Secret { Name = "db", Provider = "nomad", Path = Path }],
            Env = EquatableMap.Of(("PASSWORD", "${secret.db.password}")),
        });

        await TestClient.Until(() => client.LogOf(allocation.Id, "main") == "stored stored\n", "the task to start");
    }

    [Fact]
    public async Task A_running_task_waits_for_the_current_value_after_a_restart_of_its_agent()
    {
        await using var client = await TestClient.StartAsync();
        SetPassword(client, "current");
        var allocation = Run(client, Given.Shell("main", "cat local/password; exec sleep 1000") with { Templates = [Password] });
        await TestClient.Until(() => client.LogOf(allocation.Id, "main") == "current ", "the task to start");

        await client.DropAsync();
        SetPassword(client, "outdated");
        client.Server.HasStaleVariables = true;
        await client.StartAgainAsync();
        await client.UntilReport(allocation.Id, WaitsForServer, "the template to wait");
        SetPassword(client, "next");
        client.Server.HasStaleVariables = false;

        await TestClient.Until(() => client.LogOf(allocation.Id, "main") == "current next ", "the task to restart");

        static bool WaitsForServer(AllocationReport report) =>
            report.TaskStates["main"].Events.Any(happened => happened.DisplayMessage.StartsWith("Waiting for a server", StringComparison.Ordinal));
    }

    private static void SetPassword(TestClient client, string value) =>
        client.Server.Variables[Path] = new TaskVariable { Namespace = "default", Path = Path, Items = EquatableMap.Of(("password", value)) };

    private static Allocation Run(TestClient client, JobTask task)
    {
        var job = Given.Job(task);
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        return allocation;
    }
}
