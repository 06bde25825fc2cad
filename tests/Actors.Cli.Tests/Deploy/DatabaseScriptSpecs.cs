using Actors.Cli.Tests.Deploy.FrontEnds;
using Actors.Commands.Databases;
using Actors.Deploy.Databases;
using Actors.Deploy.Model;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The scripts that run in the containers of databases, with stand-ins for their programs.</summary>
public sealed class DatabaseScriptSpecs : TestRepository
{
    [Fact]
    public async Task A_stop_reaches_SQL_Server_behind_its_launcher()
    {
        WriteTool("launch_sqlservr.sh", "FIRST=$PPID \"$@\" & wait $!");
        WriteTool("sqlservr", "trap 'echo stopped; exit' TERM; kill $FIRST; for i in $(seq 300); do sleep 0.1; done");

        Assert.Equal("stopped\n0\n", await RunAsync("sh", "-c", SqlServerLifecycle.StartScript, "sh", "sqlservr"));
    }

    [Theory]
    [InlineData("Login failed for user sa. Reason: Server is in script upgrade mode.", "2\n")]
    [InlineData("Login failed for user sa. Reason: The account is disabled.", "0\n")]
    [InlineData("1", "0\n")]
    public async Task SQL_Server_is_not_healthy_while_it_upgrades_itself(string answer, string exitCode)
    {
        WriteTool("sqlcmd", $"echo '{answer}'");

        Assert.EndsWith(exitCode, await RunAsync("sh", "-c", SqlServerLifecycle.CheckScript), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_our_own_statements_ignore_the_timeouts_of_PostgreSQL()
    {
        WriteTool("psql", "echo \"$PGOPTIONS\"");

        Assert.Contains("statement_timeout=0", await RunAsync(PostgresCommands.Analyze("shop")), StringComparison.Ordinal);
        Assert.DoesNotContain("statement_timeout", await RunAsync(PostgresCommands.Shell("shop", [])), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("a,b", "b")]
    [InlineData("a", null)]
    [InlineData(",", null)]
    public void The_only_volume_of_a_database_is_found_although_its_node_is_hidden(string nodes, string? expected) =>
        Assert.Equal(expected, DatabaseSession.ChooseOnNode(nodes.Split(',').ToList(), node => node, "b"));

    /// <returns>The output, and a line with the exit code.</returns>
    private Task<string> RunAsync(params IEnumerable<string> command)
    {
        var tools = Folder.At("tools");
        var words = command.Select(word => word.Replace("/opt/mssql/bin", tools).Replace("/opt/mssql-tools18/bin", tools).Replace("/dev/shm/sql", $"{tools}/"));
        return BaseImage.RunAsync("sh", ["-c", "PATH=$0:$PATH \"$@\"; echo $?", tools, .. words]);
    }
}
