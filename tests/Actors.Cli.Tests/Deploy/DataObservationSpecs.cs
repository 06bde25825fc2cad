using Actors.Deploy.Building;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.Deploy.Verifying;
using Actors.Testing;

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
    [InlineData("actors-check-skipped:No memory", FindingLevel.Doubt, 1)]
    [InlineData("", FindingLevel.Doubt, 1)]
    public void Only_a_working_database_refutes_a_guess(string line, FindingLevel? level, int guesses)
    {
        Map(Target(), Web(dotnet: Shop));

        Assert.Equal(level, DataObservation.Judge(Report.Services[0], $"Starting\n{line}\n", Report)?.Level);
        Assert.Equal(guesses, Report.DoubtsOn("web").Count());
    }

    [Theory]
    [InlineData(true, FindingLevel.Note, "No memory.")]
    [InlineData(false, FindingLevel.Doubt, "deploy.hcl: migrate = false")]
    public void A_skipped_check_takes_the_tick_unless_migrations_have_reached_the_database(bool migrates, FindingLevel level, string text)
    {
        var web = Read(Target(), Web(dotnet: Shop)).Services[0] with { Migrates = migrates };

        var finding = DataObservation.Judge(web, "actors-check-skipped:No memory", Report)!;

        Assert.Equal(level, finding.Level);
        Assert.Contains(text, Report.Describe(finding), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_passed_check_of_the_same_run_is_reused()
    {
        const string Works = "actors-check-works:";
        const string Fails = "actors-check-fails:No table";
        using var folder = new TemporaryFolder("pbm-check-");
        Directory.CreateDirectory(folder.At("tmp"));
        await File.WriteAllTextAsync(folder.At("Shop.runtimeconfig.json"), "{}");

        Assert.Equal(Works, await CheckAsync(run: "1", reusable: "none", Works));
        Assert.Equal(Works, await CheckAsync(run: "1", reusable: "1", "The program has started again"));
        Assert.Equal(Fails, await CheckAsync(run: "1", reusable: "none", Fails));
        Assert.Equal(Fails, await CheckAsync(run: "1", reusable: "1", Fails));
        Assert.Equal(Works, await CheckAsync(run: "1", reusable: "1", Works));
        Assert.Equal(Fails, await CheckAsync(run: "2", reusable: "2", Fails));

        async Task<string> CheckAsync(string run, string reusable, string answer)
        {
            string[] arguments = ["-c", DataObservation.CheckScript, "sh", run, reusable, folder.Path, "echo", answer];
            return (await BuildProcess.RunAsync("sh", arguments, folder.Path, null, default, [new("NOMAD_ALLOC_DIR", folder.Path)])).Output.Trim();
        }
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
