using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.Deploy.Verifying;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The check of a program's database after its start.</summary>
public sealed class DataObservationSpecs : TestSource
{
    private static readonly DotnetProgram Shop = Configured("ConnectionStrings:Shop=Host=localhost") with
    {
        Version = 10,
        Packages = new HashSet<string> { "Npgsql", "Microsoft.EntityFrameworkCore.Relational" },
        Files = new HashSet<string> { "Shop.runtimeconfig.json" },
    };

    [Theory]
    [InlineData("actors-check-works:", null, 0)]
    [InlineData("actors-check-fails:Shop: Connection refused", FindingLevel.Doubt, 1)]
    [InlineData("actors-check-skipped:No memory", FindingLevel.Note, 1)]
    [InlineData("", FindingLevel.Note, 1)]
    public void Only_a_working_database_refutes_a_guess(string line, FindingLevel? level, int guesses)
    {
        Map(Target(), Web(dotnet: Shop));

        Assert.Equal(level, DataObservation.Judge("web", $"Starting\n{line}\n", Report)?.Level);
        Assert.Equal(guesses, Report.DoubtsOn("web").Count());
    }

    [Theory]
    [InlineData("dotnet Shop.dll", true, "", true)]
    [InlineData("dotnet Shop.dll", false, "", false)]
    [InlineData("dotnet Shop.dll", true, "migrate = false", false)]
    [InlineData("./start.sh dotnet Shop.dll", true, "", false)]
    public void A_program_is_started_again_only_if_the_hook_can_end_it(string command, bool hasHost, string setting, bool isChecked)
    {
        var web = Web(dotnet: Shop with { Command = command.Split(' '), BuildsGenericHost = hasHost });

        Assert.Equal(isChecked, DataObservation.FindArguments(Read(Target($"service \"web\" {{ {setting} }}"), web).Services[0]) is not null);
    }
}
