using Actors.Testing;
using Actors.Testing.Machines;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Machines;

/// <summary>Runs the page for Akka.NET engineers with the programs of the Debian package, the SDK's packages, and Prometheus.</summary>
public sealed class AkkaPageTests(ITestOutputHelper output)
{
    [Fact]
    public async Task The_commands_lead_from_the_sample_settings_to_a_dashboard_that_shows_the_dead_leader()
    {
        using var folder = new TemporaryFolder("akka-page-");

        await using var shell = PbmProcess.StartProgram("bash", [Programs.Script("akka-page"), Builds.FindCheckout(), folder.Path, PbmProcess.Program]);
        var exitCode = await shell.EndAsync(TimeSpan.FromMinutes(30));

        output.WriteLine(shell.Output);
        Assert.Equal(0, exitCode);
    }
}
