using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Csi;

/// <summary>The cases in <c>Actors.CsiDriver/Cases</c>.</summary>
public sealed class CsiTests(ITestOutputHelper log)
{
    [CondaFact("nomad")]
    public Task Nomad_and_Actors_send_a_plugin_the_same_calls() => RunAsync("same-calls");

    [Fact]
    public Task PostgreSQL_keeps_every_committed_row_through_an_update_a_drain_and_the_loss_of_its_node() => RunAsync("postgres");

    [Fact]
    public Task Volumes_have_one_writer_and_end_free_when_agents_plugins_and_leaders_fail() => RunAsync("faults");

    [Fact]
    public Task Volumes_get_no_second_writer_from_a_server_with_older_state() => RunAsync("older-state");

    private async Task RunAsync(string name)
    {
        var script = Path.Combine(AppContext.BaseDirectory, "Cases", name);
        var environment = new Dictionary<string, string> { ["POSTGRES_IMAGE_SCRIPT"] = Path.Combine(AppContext.BaseDirectory, "Scripts", "postgres-image.sh") };
        await using var shell = PbmProcess.StartProgram("bash", [script, .. PbmProcess.CommandLineOf([])], environment);

        var exitCode = await shell.EndAsync(TimeSpan.FromMinutes(30));

        log.WriteLine(shell.Output);
        Assert.Equal(0, exitCode);
    }
}
