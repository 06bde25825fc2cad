using Actors.Cli.Tests.Deploy.FrontEnds;
using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Compose;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Drafting;
using Actors.Deploy.Images;

namespace Actors.Cli.Tests.Deploy;

/// <summary><c>pbm init</c> writes down what a deployment would find.</summary>
public sealed class InitSpecs : TestRepository
{
    private const string Compose = """
        services:
          db: { image: "postgres:17", ports: ["5432:5432"], environment: { POSTGRES_PASSWORD: "${DB_PASSWORD}" } }
          shop: { image: shop, ports: ["8000:8080"] }
        """;

    [Fact]
    public async Task A_solution_gets_its_database_folders_front_end_and_secrets()
    {
        WriteVite("frontend");

        var text = await DraftAsync(
            Program("api", "Npgsql", "ConnectionStrings:Shop=Host=localhost;Password=hunter2", "Stripe:ApiKey=") with { Port = 8080 },
            Program("mailer", "Npgsql", "ConnectionStrings:Mail=Host=localhost"),
            Program("indexer", "LiteDB", "Index=Filename=Data/index.db"));

        var services = Parse(text).Services;
        Assert.Equal(("postgres:17", "Shop,Mail"), (services["db"].Image, services["db"].Connection));
        Assert.Equal(("frontend", "http://:80", "http://:80/api"), (services["web"].Build, services["web"].Address, services["api"].Address));
        Assert.Equal(["Stripe__ApiKey"], services["api"].Secrets);
        Assert.Equal(["Data"], services["indexer"].Keep);
        Assert.Contains("# Guess: api uses PostgreSQL", text, StringComparison.Ordinal);
        Assert.Contains("service \"mailer\" {\n  # Guess: a background worker", text, StringComparison.Ordinal);
        Assert.DoesNotMatch("To do|hunter2", text);
    }

    [Fact]
    public async Task Licences_and_console_programs_are_left_to_the_user()
    {
        var tool = Program("wipe", "") with { Dotnet = new() { IsHost = false } };

        var text = await DraftAsync(Program("api", "Microsoft.Data.SqlClient", "ConnectionStrings:Shop=Server=(localdb)"), tool);

        Assert.Equal("", Parse(text).Services["db"].Env["ACCEPT_EULA"]);
        Assert.DoesNotContain("wipe", Parse(text).Services.Keys);
        Assert.Matches("(?s)To do: wipe is a console program.*To do: If you accept", text);
    }

    [Fact]
    public async Task On_a_terminal_it_asks_for_the_address_and_never_overwrites_the_file()
    {
        Write("compose.yaml", Compose);
        Write("Shop.slnx");
        using var answers = new StringReader("shop.example.com\n");

        var first = await PbmRun.InProcessAsync(["init"], workingDirectory: Folder.Path, terminal: answers);
        var second = await PbmRun.InProcessAsync(["init", "-detect"], workingDirectory: Folder.Path);

        Assert.Equal((0, 1), (first.ExitCode, second.ExitCode));
        Assert.Contains("Input    compose.yaml, not Shop.slnx", first.Output, StringComparison.Ordinal);
        var text = await File.ReadAllTextAsync(Folder.At("deploy.hcl"));
        Assert.Equal("https://shop.example.com", Parse(text).Services["shop"].Address);
        Assert.Matches("(?s)DB_PASSWORD is not set.*db is a database", text);
    }

    [Fact]
    public async Task A_named_input_is_remembered()
    {
        Write("compose.yaml", "services: {}");
        var chosen = Write("production.yaml", Compose);
        using var answers = new StringReader("\n");

        var run = await PbmRun.InProcessAsync(["init", "production.yaml"], workingDirectory: Folder.Path, terminal: answers);

        Assert.True(run.ExitCode == 0, $"{run}");
        Assert.Equal(chosen, App.FindChosen(Folder.Path)?.Path);
    }

    [Theory]
    [InlineData("input = \"Gone.slnx\"", "has no such file")]
    [InlineData("environment \"staging\" { input = \"compose.yaml\" }", "is invalid")]
    public async Task An_unusable_input_does_not_deploy_another_file(string settings, string error)
    {
        Write("compose.yaml", Compose);
        Write("deploy.hcl", settings);

        var run = await PbmRun.InProcessAsync(["up", "-yes"], workingDirectory: Folder.Path);

        Assert.Contains(error, run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("image: postgres", false)]
    [InlineData("image: example/shop-web", true)]
    [InlineData("build: .", true)]
    public void A_compose_file_for_development_does_not_run_the_solution(string service, bool runs)
    {
        Write("Dockerfile");
        var file = ComposeFile.Read(Write("compose.yaml", $"services: {{ one: {{ {service} }} }}"), File.ReadAllText, _ => null);

        Assert.Equal(runs, AppDrafter.MayRun(file, App.Find(Write("Shop.Web.slnx"))));
    }

    [Theory]
    [InlineData("init", "example.nomad.hcl")]
    [InlineData("job init", "example.nomad.hcl")]
    [InlineData("init -short my.hcl", "my.hcl")]
    [InlineData("init -detect", "deploy.hcl")]
    [InlineData("init -url https://shop.test", "deploy.hcl")]
    [InlineData("init -url ftp://shop.test", null)]
    [InlineData("init -detect -short", null)]
    [InlineData("init compose.yaml", "deploy.hcl")]
    [InlineData("init Mistyped.slnx", null)]
    public async Task A_script_gets_the_sample_unless_it_has_a_flag_or_names_an_application(string command, string? file)
    {
        Write("compose.yaml", Compose);

        await PbmRun.InProcessAsync(command.Split(' '), workingDirectory: Folder.Path);

        Assert.Equal(file, Directory.GetFiles(Folder.Path).Select(Path.GetFileName).SingleOrDefault(name => name != "compose.yaml"));
    }

    private static LocalService Program(string name, string package, params string[] settings) => new(name, name, new LocalImage([], []), null, null, false)
    {
        Dotnet = new DotnetProgram
        {
            Packages = new HashSet<string> { package },
            Variables = settings.Select(setting => setting.Split('=', 2)).ToDictionary(parts => parts[0], parts => parts[1]),
        },
    };

    private async Task<string> DraftAsync(params LocalService[] programs)
    {
        var app = App.Find(Write("Shop.slnx", "<Solution />"));
        return (await new AppDrafter(app, address: null, Folder.Path, CancellationToken.None).DraftSourceAsync(programs)).Write("shop", "Shop.slnx");
    }
}
