using System.Text;
using System.Text.Json.Nodes;
using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Compose;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.Deploy.Images;
using Actors.Deploy.Model;
using Actors.Deploy.Source;
using Actors.Testing;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The lines that a note prints are accepted, and end its finding. The tests of Aspire do the same for an AppHost.</summary>
public sealed class FixSpecs : TestSource
{
    private static readonly Dictionary<string, DotnetProgram> Programs = new()
    {
        ["file"] = Configured("ConnectionStrings:Shop=Data Source=app.db"),
        ["hidden folder"] = Configured("ConnectionStrings:Shop=Data Source=.db/app.db"),
        ["own key"] = Configured("Store:Connection=Data Source=/store/garden.db"),
        ["working directory"] = Configured("ConnectionStrings:Shop=Data Source=app.db") with { WorkingDirectory = "/work" },
        ["file in code"] = new() { HasFileDatabase = true },
        ["variable"] = Configured("AllowedHosts=localhost"),
        ["endpoint"] = new() { ListenCalls = [new("http://localhost:6001", IsFixed: true)] },
        ["secret"] = Configured("Stripe:ApiKey="),
        ["LocalDB"] = Using("Microsoft.Data.SqlClient", @"ConnectionStrings:Default=Server=(localdb)\mssqllocaldb"),
        ["two connections"] = Using("Npgsql", "ConnectionStrings:Shop=Host=localhost", "ConnectionStrings:Users=Host=localhost"),
        ["connection in code"] = Using("MySqlConnector") with { ConnectionNames = ["Shop"] },
    };

    public static TheoryData<string> Cases => [.. Programs.Keys];

    [Theory]
    [MemberData(nameof(Cases))]
    public void For_a_solution_or_a_Dockerfile(string name)
    {
        foreach (var driver in (string[])["docker", "exec"])
        {
            var note = NoteOf(Inspect(Programs[name], "", driver));

            Assert.Empty(Inspect(Programs[name], SettingsIn(note), driver).Findings);
        }
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void For_a_compose_file(string name)
    {
        var note = NoteOf(InspectCompose(Programs[name], "", ""));

        var report = note.Split("compose file: ") is [_, var line]
            ? InspectCompose(Programs[name], line, "")
            : InspectCompose(Programs[name], "", SettingsIn(note));
        Assert.Empty(report.Findings);
    }

    [Fact]
    public void For_migrations()
    {
        var program = new DotnetProgram { HasMigrations = true, MigratesItself = true, MigratesOnlyInDevelopment = true, Version = 10 };

        Assert.Empty(Inspect(program, SettingsIn(NoteOf(Inspect(program, "")))).Findings);
    }

    [Fact]
    public void For_a_Dockerfile_without_a_port()
    {
        var web = Local("web", new() { IsAspNet = true });
        SourceChoice.WithWebPort(web, "FROM aspnet", Target(), Report);
        var target = Target(SettingsIn(NoteOf(Report)));
        var after = new AppReport();

        SourceChoice.WithWebPort(web, "FROM aspnet", target, after);

        Assert.Empty(after.Findings);
        Assert.Equal(8080, Read(target, Built("web", port: null)).Services[0].MainPort?.Number);
    }

    [Fact]
    public void For_a_file_in_the_code_beside_an_unused_connection_string()
    {
        var program = Programs["LocalDB"] with
        {
            Packages = new HashSet<string> { "Microsoft.Data.SqlClient", "Microsoft.EntityFrameworkCore.Sqlite", "Microsoft.Data.Sqlite.Core" },
            HasFileDatabase = true,
            HasOnlyFileDatabase = true,
            HasMigrations = true,
            Version = 10,
        };

        var lines = Inspect(program, "").Findings.SelectMany(finding => finding.Fixes).SelectMany(fix => FixSyntax.LinesOf(fix.Settings)).ToList();

        Assert.Equal(["keep = [\".\"]", "migrate = true"], lines.Order(StringComparer.Ordinal));
        Assert.Empty(Inspect(program, $"service \"web\" {{\n{string.Join('\n', lines)}\n}}").Findings);
    }

    [Fact]
    public void For_a_console_program()
    {
        LocalService[] programs = [Local("web", new() { IsHost = true }), Local("seed", new() { IsHost = false })];
        SourceChoice.Services(programs, Target(), Report);
        var target = Target(string.Join('\n', FixSyntax.BlockOf(Report.Findings.Single().Fixes[0])));
        var after = new AppReport();

        Assert.Equal(programs, SourceChoice.Services(programs, target, after));
        Assert.Empty(after.Findings);
        Assert.True(Read(target, Web(), Worker("seed")).Services.Single(service => service.Name == "seed").RunsOnce);
    }

    [Fact]
    public void A_deployment_has_one_list_and_shows_each_note_once()
    {
        var shown = new List<string>();
        Report.ShowNote = shown.Add;

        Report.AddNote("", "Of the build.");
        Report.Include(InspectCompose(Programs["file"], "", ""));
        Report.AddNote("", "Of the plan.");
        Report.AddNote("", "Of the plan.");

        Assert.Equal(["Of the build.", "Of the plan."], shown);
        Assert.Contains("x-keep", Report.Notes.ElementAt(1), StringComparison.Ordinal);
        Assert.Single(Report.DoubtsOn("web"));
    }

    [Fact]
    public void For_a_database_that_the_settings_have_already()
    {
        const string Database = "service \"pg\" {\n image = \"postgres:17\"\n";
        var line = NoteOf(Inspect(Programs["two connections"], Database + "}")).Split('\n')[1];

        Assert.Empty(Inspect(Programs["two connections"], $"{Database}{line}\n}}").Findings);
    }

    [Fact]
    public void A_compose_file_may_keep_a_folder_beside_its_program() => Assert.Empty(InspectCompose(Programs["file"], "x-keep: [\".\"]", "").Findings);

    [Theory]
    [InlineData("https://+:8080;http://+:80", "address = \"https://shop.test\"", "https")]
    [InlineData("https://+:8443;http://+:8080", "address = \"https://shop.test\"", "")]
    [InlineData("https://+:8080", "address = \"tcp://:8080\"", "")]
    [InlineData("https://+:8080", "protocol = \"http\"", "")]
    public void A_port_that_serves_HTTPS_needs_no_line(string urls, string setting, string protocol)
    {
        var report = InspectCompose(new(), $"environment: ['ASPNETCORE_URLS={urls}']", $"service \"web\" {{ {setting} }}");

        Assert.Equal(protocol, report.Services[0].MainPort!.Protocol);
    }

    [Theory]
    [InlineData("/data", "/data/db", "/data")]
    [InlineData("/", "/data/db", "/data/db")]
    [InlineData("/dat", "/data/db", "/data/db")]
    [InlineData("/app", "/app/db", "/app/db")]
    public void The_storage_folder_around_a_database_is_kept(string storage, string folder, string kept)
    {
        var program = Configured($"Storage:Path={storage}", $"Database=Data Source={folder}/app.db") with { Folder = "/app" };

        Assert.EndsWith($"keep = [\"{kept}\"]", NoteOf(Inspect(program, "")), StringComparison.Ordinal);
    }

    [Fact]
    public void A_wrong_folder_does_not_end_the_finding() =>
        Assert.EndsWith("keep = [\".\", \"/store\"]", NoteOf(Inspect(Programs["own key"], "service \"web\" { keep = [\".\"] }")), StringComparison.Ordinal);

    [Fact]
    public void Tables_that_only_Development_creates_take_the_tick()
    {
        var program = Programs["file"] with { MigratesItself = true, MigratesOnlyInDevelopment = true };

        Assert.Contains("only in Development", Assert.Single(Inspect(program, "service \"web\" { keep = [\".\"] }").DoubtsOn("web")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("latin1")]
    [InlineData("utf-16")]
    public void Settings_are_read_in_each_encoding_that_dotnet_accepts(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        byte[] file = [.. encoding.GetPreamble(), .. encoding.GetBytes("""{ "Title": "Größe", "File": "app.db" }""")];

        Assert.Equal("app.db", DotnetImage.ReadSettings(file, Assert.Fail)["File"]);
    }

    private static DotnetProgram Using(string package, params string[] values) => Configured(values) with { Packages = new HashSet<string> { package } };

    private static LocalService Local(string name, DotnetProgram program) =>
        new(name, name, new LocalImage(new JsonObject(), []), null, null, IsAspNet: false) { Dotnet = program };

    private static string NoteOf(AppReport report) => report.Describe(Assert.Single(report.Findings));

    private static string SettingsIn(string note) => note.Split('\n')[0].Split("its service in deploy.hcl:") is [_, var line]
        ? $"service \"web\" {{\n{line}\n{IndentedIn(note)}\n}}"
        : IndentedIn(note);

    private static string IndentedIn(string note) => string.Join('\n', note.Split('\n').Where(printed => printed.StartsWith(' ')));

    private static AppReport Inspect(DotnetProgram program, string settings, string driver = "docker")
    {
        var report = new AppReport();
        var web = Web(dotnet: program) with { Program = driver == "docker" ? null : "web" };
        AppMapper.ToJob(SourceApp.Read([web], Target(settings, driver), report), report);
        return report;
    }

    private static AppReport InspectCompose(DotnetProgram program, string line, string settings)
    {
        using var folder = new TemporaryFolder("pbm-compose-");
        File.WriteAllText(folder.At("Dockerfile"), "");
        File.WriteAllText(folder.At("compose.yaml"), $"services:\n  web:\n    build: .\n    ports: ['80:8080']\n    {line}");
        var file = ComposeFile.Read(folder.At("compose.yaml"), File.ReadAllText, _ => null);
        var unbuilt = new ComposeTarget("shop", "default", "docker") { Settings = Target(settings).Settings };

        Assert.Empty(ComposeJob.Create(file, unbuilt).Problems);
        return ComposeJob.Create(file, unbuilt with { Dotnet = new Dictionary<string, DotnetProgram?> { ["web"] = Web(dotnet: program).Dotnet } }).Report;
    }
}

public sealed class ComposeNoteSpecs : TestCompose
{
    [Fact]
    public void New_public_ports_are_listed_and_that_of_a_database_gets_a_warning()
    {
        var job = Valid("services: { db: { image: 'postgres:17', ports: ['5432:5432'] }, web: { image: web, ports: ['80:80', '127.0.0.1:9:10'] } }").Job;

        Assert.Equal(["db: tcp://:5432", "web: http://:80"], PublicPorts.ListNew(job, running: null));
        Assert.Empty(PublicPorts.ListNew(job, job));
        var warning = Assert.Single(PublicPorts.FindDatabases(job with { Application = ApplicationKinds.Compose }, "default"));
        Assert.Matches("expose.*pbm forward shop/db tcp_5432", warning.Advice);
    }

    [Fact]
    public void Notes_that_need_no_action_are_details()
    {
        var result = Valid(Service("container_name: shop\n    labels: [a=b]\n    cpuset: '1'"));

        result.Report.Add(result.ToFindings(result.Problems));

        Assert.Equal("compose.yaml:6: cpuset has no effect.", Assert.Single(result.Report.Notes));
        Assert.Equal(3, result.Report.Details.Count());
    }
}
