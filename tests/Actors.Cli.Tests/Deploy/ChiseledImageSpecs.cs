using Actors.Contracts.Jobs;
using Actors.Deploy.Dotnet;

namespace Actors.Cli.Tests.Deploy;

/// <summary>A job runs no tool from an image that has none.</summary>
public sealed class ChiseledImageSpecs : TestSource
{
    private static readonly DotnetProgram Chiseled = new()
    {
        LacksShell = true,
        Version = 10,
        StartsAnywhere = true,
        Command = ["dotnet", "/app/Shop.dll"],
        Files = new HashSet<string> { "Uploads/logo.png", "app.db" },
        Settings = Configured("ConnectionStrings:Shop=Data Source=app.db").Settings,
    };

    [Theory]
    [InlineData("Uploads", "/app/Uploads")]
    [InlineData(".", "/app/app.db")]
    public void The_node_fills_a_volume(string volume, string copied)
    {
        var group = Map(Target($"service \"web\" {{ volume = \"{volume}\" }}"), Web(dotnet: Chiseled)).TaskGroups[0];

        Assert.Equal(copied, Assert.Single(group.Tasks).Meta["volume_mount_0_copy"]);
        Assert.Equal("${attr.actors.tools}", Assert.Single(group.Constraints).LeftTarget);
    }

    [Theory]
    [InlineData("run = \"once\"")]
    [InlineData("migrate = true")]
    [InlineData("schedule \"night\" { cron = \"@daily\" }")]
    public void A_task_that_only_waits_runs_a_program_of_the_node(string setting)
    {
        var job = Map(Target($"service \"worker\" {{\n{setting}\n}}"), Worker(dotnet: Chiseled with { HasMigrations = true }));

        Assert.Equal("[\"/local/actors-pause\"]", Assert.Single(job.TaskGroups.SelectMany(group => group.Tasks).Select(EntrypointOf).OfType<string>()));
    }

    private static string? EntrypointOf(JobTask task) => task.Config.GetValueOrDefault("entrypoint")?.ToString();
}
