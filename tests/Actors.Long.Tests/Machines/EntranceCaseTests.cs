using Actors.Testing;
using Actors.Testing.Machines;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Machines;

/// <summary>The entrance with a real name server, a real authority and keepalived. The steps are in the script <c>entrance-cases</c>.</summary>
public sealed class EntranceCaseTests(ITestOutputHelper output)
{
    [Fact]
    public Task Records_leave_a_dead_machine_and_neither_a_restart_nor_a_minority_changes_them() => RunAsync("records_follow");

    [Fact]
    public Task A_wildcard_is_renewed_with_port_80_closed_across_a_change_of_the_leader() => RunAsync("wildcard");

    [Fact]
    public Task The_recipe_for_keepalived_moves_the_address_from_a_node_that_leaves_or_dies() => RunAsync("keepalived_moves");

    private async Task RunAsync(string name)
    {
        using var folder = new TemporaryFolder("entrance-");
        string[] arguments = [Programs.Script("entrance-cases"), Builds.FindCheckout(), folder.Path, PbmProcess.Program, name];

        await using var shell = PbmProcess.StartProgram("bash", arguments);
        var exitCode = await shell.EndAsync(TimeSpan.FromMinutes(30));

        output.WriteLine(shell.Output);
        Assert.Equal(0, exitCode);
    }
}
