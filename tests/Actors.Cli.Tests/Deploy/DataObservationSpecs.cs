using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;
using Actors.Deploy.Source;
using Actors.Deploy.Verifying;
using Actors.JobSpec;
using Actors.Testing;

namespace Actors.Cli.Tests.Deploy;

/// <summary>What the check of a running program, or its crash, says about it.</summary>
public sealed class DataObservationSpecs : TestSource
{
    private const string Works = "actors-check-works:";

    private static readonly DotnetProgram Shop = Program("Npgsql", "ConnectionStrings:Shop=Host=localhost");

    [Theory]
    [InlineData(Works, null, 0)]
    [InlineData("actors-check-fails:Shop: Connection refused", FindingLevel.Doubt, 1)]
    [InlineData("actors-check-skipped:No memory", FindingLevel.Doubt, 1)]
    [InlineData("", FindingLevel.Doubt, 1)]
    public void Only_a_working_database_refutes_a_guess(string line, FindingLevel? level, int guesses)
    {
        Assert.Equal(level, Judge("", Shop, "Starting", line)?.Level);
        Assert.Equal(guesses, Report.DoubtsOn("web").Count());
    }

    [Theory]
    [InlineData(true, FindingLevel.Note, "No memory.")]
    [InlineData(false, FindingLevel.Doubt, "deploy.hcl: migrate = false")]
    public void A_skipped_check_takes_the_tick_unless_migrations_have_reached_the_database(bool migrates, FindingLevel level, string text)
    {
        var web = Read(Target(), Web(dotnet: Shop)).Services[0] with { Migrates = migrates };

        var finding = Assert.Single(new CheckRules(web, CheckOutput.Skip("No memory"), Report).Judge());

        Assert.Equal(level, finding.Level);
        Assert.Contains(text, Report.Describe(finding), StringComparison.Ordinal);
    }

    [Fact]
    public void A_check_without_room_advises_more_memory() =>
        Assert.Equal(600, FixOf(Judge("", Shop, "actors-check-lacks-memory:", "actors-check-skipped:No memory")).Memory);

    [Theory]
    [InlineData("", "/tmp/notes.db", "/tmp")]
    [InlineData("", "/app/Data/notes", "Data")]
    [InlineData("keep = [\".\"]", "/tmp/notes.db", "/tmp")]
    [InlineData("keep = [\"/tmp\"]", "/tmp/notes.db", null)]
    [InlineData("disposable = [\"/tmp\"]", "/tmp/notes.db", null)]
    public void A_data_source_outside_of_the_volumes_gets_its_folder_kept(string setting, string file, string? folder) =>
        Assert.Equal(folder, Judge(setting, Shop, $"actors-check-file:{file}", Works)?.Fixes[0].Settings.Keep[^1]);

    [Fact]
    public void A_database_in_memory_gets_no_tick() => Assert.Equal(FindingLevel.Doubt, Judge("", Shop, "actors-check-in-memory:Shop", Works)?.Level);

    [Fact]
    public void Missing_tables_with_pending_migrations_advise_them()
    {
        var finding = Judge("", Shop with { HasMigrations = true }, "actors-check-pending:Shop", "actors-check-fails:Shop: No table");

        Assert.True(FixOf(finding).Migrate);
    }

    [Fact]
    public void Missing_tables_without_migrations_are_created_from_the_model_on_request()
    {
        Assert.True(FixOf(Judge("", Shop, "actors-check-pending:Shop", "actors-check-fails:Shop: No table")).Migrate);

        var job = Map(Target("service \"web\" { migrate = true }"), Web(dotnet: Shop));

        Assert.Single(job.TaskGroups.SelectMany(group => group.Tasks), task => task.Env.ContainsKey("ACTORS_MIGRATE_FROM_MODEL"));
    }

    [Fact]
    public void An_empty_database_takes_the_tick_of_a_program_with_its_own_SQL()
    {
        var program = Shop with { Packages = new HashSet<string> { "Npgsql" }, ExpectsTables = true, BuildsGenericHost = true, Command = ["./Shop"] };
        Map(Target("service \"db\" { image = \"postgres:17\" }"), Web(dotnet: program));

        var findings = new CheckRules(Report.Services[0], new CheckOutput("actors-check-no-tables:ConnectionStrings__Shop"), Report).Judge();

        Assert.True(ProgramCheck.IsNeeded(Report.Services[0]));
        Assert.Equal(FindingLevel.Doubt, Assert.Single(findings).Level);
    }

    [Theory]
    [InlineData("exec", "", "/tmp/notes.db", true)]
    [InlineData("exec", "volume = \"Data\"", "/local/app/notes.db", true)]
    [InlineData("exec", "volume = \"Data\"", "/local/app/Data/notes.db", false)]
    [InlineData("exec", "disposable = [\"notes.db\"]", "/local/app/notes.db", false)]
    [InlineData("raw_exec", "", "/local/app/notes.db", true)]
    [InlineData("raw_exec", "", "/srv/notes.db", false)]
    public void Without_a_container_an_update_drops_no_database(string driver, string setting, string file, bool isRefused)
    {
        var web = Read(Target($"service \"web\" {{ {setting} }}", driver), Web(dotnet: Shop)).Services[0];

        Assert.Equal(isRefused, ProgramDatabases.DescribeLoss(web, new CheckOutput($"actors-check-file:{file}")) is not null);
    }

    [Theory]
    [InlineData("Data Source=/data/notes.db", false)]
    [InlineData("Data Source=/data/notes.db;Cache=Shared", false)]
    [InlineData("Data Source=/data/note.db", true)]
    public void A_database_that_the_settings_no_longer_name_takes_the_tick(string connection, bool isDoubted)
    {
        var running = Map(Notes("Data Source=/data/notes.db"), Web(dotnet: Shop));

        Map(Notes(connection) with { Running = new(running) }, Web(dotnet: Shop));

        Assert.Equal(isDoubted, Report.DoubtsOn("web").Any(doubt => doubt.Contains("/data/notes.db", StringComparison.Ordinal)));

        static SourceTarget Notes(string value) => Target($"service \"web\" {{\nkeep = [\"/data\"]\nenv = {{ ConnectionStrings__Notes = \"{value}\" }}\n}}");
    }

    [Fact]
    public void A_database_file_that_only_developers_name_gets_a_setting_and_a_volume()
    {
        var values = new Dictionary<string, string> { ["ConnectionStrings:Shop"] = "Data source=shop.db" };
        var settings = new Dictionary<string, IReadOnlyDictionary<string, string>> { ["Development"] = values };

        Map(Target(), Web(dotnet: new() { HasFileDatabase = true, Settings = settings }));

        var fix = FixOf(Assert.Single(Report.Fixable));
        Assert.Equal(("/data", "Data Source=/data/shop.db"), (fix.Keep.Single(), fix.Env["ConnectionStrings__Shop"]));
    }

    [Fact]
    public void A_program_keeps_its_shared_keys_when_its_home_folder_gets_a_volume()
    {
        var running = Map(Target(), Web());

        var job = Map(Target("service \"web\" { keep = [\"/home/app\"] }") with { Running = new(running) }, Web());

        Assert.Equal(1, KeyRing.CountIn(job.TaskGroups[0].Tasks[0]));
    }

    [Fact]
    public void A_missing_file_is_named_and_not_blamed_on_a_database_in_the_name_of_the_program()
    {
        var program = Configured("ConnectionStrings:Shop=Host=localhost") with { Packages = new HashSet<string> { "Npgsql" } };
        Map(Target(), Web(dotnet: program));
        var trace = "FileNotFoundException: No certificate\nFile name: '/certs/site.pfx'\n   at Program.Main() in /_/MyPostgreSQLApp/Program.cs:line 7";

        var finding = StartFailures.Explain(Report.Services[0], new StartFailure(trace), Report, ".")!;

        Assert.Empty(finding.Fixes);
        Assert.Contains("/certs/site.pfx", finding.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_compose_image_that_cannot_be_pulled_suggests_a_build_and_the_solution()
    {
        using var folder = new TemporaryFolder("pbm-pull-");
        File.WriteAllText(folder.At("Shop.sln"), "");
        var task = new JobTask { Config = EquatableMap.Of(("image", ConfigValue.Of("shop:1"))) };
        var web = Read(Target(), Web()).Services[0].WithMain(main => main with { Build = null, Task = task });

        Assert.Matches("add \"build\".*pbm up Shop.sln$", Advise("Image shop:1 not found"));
        Assert.Null(Advise("could not select device driver"));

        string? Advise(string error) =>
            StartFailures.Explain(web, new StartFailure("") { DriverError = error }, new AppReport(ApplicationKinds.Compose), folder.Path)?.Advice;
    }

    [Theory]
    [InlineData("Npgsql", "Npgsql.EntityFrameworkCore.PostgreSQL", "ConnectionStrings:Shop", "postgres:17", "Shop")]
    [InlineData("MySqlConnector", "Pomelo.EntityFrameworkCore.MySql", "Database:Main", "mysql:8.4", ":Database:Main")]
    [InlineData("Microsoft.Data.SqlClient", "Microsoft.EntityFrameworkCore.SqlServer", "Sql", "mcr.microsoft.com/mssql/server:2022-latest", ":Sql")]
    public void A_provider_that_cannot_connect_gets_its_server(string package, string provider, string key, string image, string connection)
    {
        string[] lines = [$"actors-check-unreachable:{provider}", $"actors-check-setting:{key}", "actors-check-fails:Shop: Unknown host"];

        var fix = FixOf(Judge("", Program(package, $"{key}=Server=old-server"), lines));

        Assert.Equal((image, connection), (fix.Image, fix.Connection));
    }

    [Fact]
    public void A_connection_string_that_the_user_has_set_gets_no_server()
    {
        string[] lines = ["actors-check-unreachable:Npgsql", "actors-check-setting:ConnectionStrings:Shop", "actors-check-fails:Shop: Refused"];

        Assert.Empty(Judge("secrets = [\"ConnectionStrings__Shop\"]", Shop, lines)!.Fixes);
    }

    [Theory]
    [InlineData("Npgsql", "", "ConnectionString is missing. It should be provided in 'ConnectionStrings:orders'.\n at AspireEFPostgreSqlExtensions", "orders")]
    [InlineData("Npgsql", "ConnectionStrings:Main=", "InvalidOperationException: Connection string 'Main' not found.", "Main")]
    [InlineData("StackExchange.Redis", "Redis:ConnectionString=", " at StackExchange.Redis.ConnectionMultiplexer.Connect", ":Redis:ConnectionString")]
    [InlineData("Npgsql", "", "InvalidOperationException: Connection string 'Other' is required.", "Other")]
    [InlineData("StackExchange.Redis", "", "InvalidOperationException: Connection string 'Redis' not found.", "Redis")]
    [InlineData("Npgsql", "ConnectionStrings:Main=Data Source=a.db", "InvalidOperationException: Connection string 'Main' is wrong.", null)]
    [InlineData("Npgsql", "ConnectionStrings:Main=", "NullReferenceException\n   at Program.Main", null)]
    public void A_crash_in_a_provider_gets_its_server(string package, string setting, string trace, string? connection)
    {
        Map(Target(), Web(dotnet: Program(package, setting.Length > 0 ? setting : "A=b")));

        Assert.Equal(connection, StartFailures.Explain(Report.Services[0], new StartFailure(trace), Report, ".")?.Fixes[0].Settings.Connection);
    }

    [Fact]
    public void A_crash_that_names_an_empty_setting_asks_for_a_secret()
    {
        Map(Target(), Web(dotnet: Shop));

        var finding = StartFailures.Explain(Report.Services[0], new StartFailure("InvalidOperationException: Jwt:Key is missing"), Report, ".");

        Assert.Equal(["Jwt__Key"], FixOf(finding).Secrets);
    }

    [Fact]
    public void Any_other_crash_names_the_secrets_that_only_the_code_reads()
    {
        var program = Program("Npgsql", "Mail:Password=set") with { SettingKeys = ["Jwt:Secret", "Jwt:Issuer", "Mail:Password", "STRIPE_KEY"] };
        Map(Target(), Web(dotnet: program));

        var finding = StartFailures.Explain(Report.Services[0], new StartFailure("InvalidOperationException: A secret is required"), Report, ".");

        Assert.Equal(["Jwt__Secret", "STRIPE_KEY", "Jwt__Issuer"], FixOf(finding).Secrets);
    }

    [Fact]
    public void A_whole_key_in_connection_sets_that_variable()
    {
        var job = Map(Target("service \"redis\" {\n image = \"redis:7\"\n connection = \":Redis:Server\"\n}"), Web());

        Assert.Equal("redis:6379", job.TaskGroups[0].Tasks[0].Env["Redis__Server"]);
    }

    [Theory]
    [InlineData("Host=${DB_HOST};Database=shop", "", true)]
    [InlineData("Server=#{host}#;Database=shop", "", true)]
    [InlineData("Host=${DB_HOST};Database=shop", "env = { DB_HOST = \"pg.example.com\" }", false)]
    [InlineData("Host=pg.example.com;Database=shop", "", false)]
    [InlineData("Host=/var/run/postgresql", "", false)]
    public void A_server_that_is_no_host_name_gets_a_database_before_the_start(string connection, string setting, bool isProposed)
    {
        Map(Target($"service \"web\" {{ {setting} }}"), Web(dotnet: Program("Npgsql", $"ConnectionStrings:Shop={connection}")));

        Assert.Equal(isProposed, Report.Fixable.Any());
    }

    [Theory]
    [InlineData("/cards /auth/register", "", false)]
    [InlineData("/apiary", "", false)]
    [InlineData("/health /API/cards/{id}", "", true)]
    [InlineData("/{tenant}/cards", "", true)]
    [InlineData("/{**rest}", "", true)]
    [InlineData("/cards", "/api", true)]
    public void An_address_must_reach_a_route(string routes, string pathBase, bool isReached)
    {
        var lines = routes.Split(' ').Select(route => $"actors-check-route:{route}").Append($"actors-check-path-base:{pathBase}");

        var finding = Judge("address = \"https://a.example.com/api\"", Shop, [Works, .. lines, "actors-check-routes-end:"]);

        Assert.Equal(isReached ? null : "/api", finding?.Fixes[0].Settings.Strip);
    }

    [Fact]
    public void A_front_end_loses_its_tick_with_its_API()
    {
        var settings = "service \"api\" { address = \"https://a.example.com/api\" }\nservice \"site\" { address = \"https://a.example.com\" }";
        Map(Target(settings), Web("api", Shop), Web("site"));

        var findings = new CheckRules(Report.Services[0], new CheckOutput($"{Works}\nactors-check-route:/cards\nactors-check-routes-end:"), Report).Judge();

        Assert.Equal(["api", "site"], findings.Select(finding => finding.Service));
    }

    [Fact]
    public void Routes_that_were_not_listed_are_reported() =>
        Assert.StartsWith("The routes of web were not", Judge("address = \"https://a.example.com/api\"", Shop, Works)!.Problem, StringComparison.Ordinal);

    [Theory]
    [InlineData("dotnet Shop.dll", true, "", true)]
    [InlineData("./Shop", true, "", true)]
    [InlineData("dotnet Shop.dll", false, "", false)]
    [InlineData("dotnet Shop.dll", true, "migrate = false", false)]
    [InlineData("./start.sh dotnet Shop.dll", true, "", false)]
    public void A_program_is_started_again_only_if_the_hook_can_end_it(string command, bool hasHost, string setting, bool isChecked)
    {
        var web = Web(dotnet: Shop with { Command = command.Split(' '), BuildsGenericHost = hasHost });

        Assert.Equal(isChecked, ProgramCheck.FindCommand(Read(Target($"service \"web\" {{ {setting} }}"), web).Services[0]) is not null);
    }

    private static DotnetProgram Program(string package, string setting) => Configured(setting) with
    {
        Version = 10,
        Packages = new HashSet<string> { package, "Microsoft.EntityFrameworkCore.Relational" },
        Files = new HashSet<string> { "Shop.runtimeconfig.json" },
    };

    private static ServiceSettings FixOf(Finding? finding) => Assert.Single(finding!.Fixes).Settings;

    private Finding? Judge(string setting, DotnetProgram program, params string[] lines)
    {
        Map(Target($"service \"web\" {{ {setting} }}"), Web(dotnet: program));
        return new CheckRules(Report.Services[0], new CheckOutput(string.Join('\n', lines)), Report).Judge().SingleOrDefault();
    }
}
