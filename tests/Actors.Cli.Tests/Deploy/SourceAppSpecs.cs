using System.Text.Json.Nodes;
using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Deploying;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.Deploy.Source;

namespace Actors.Cli.Tests.Deploy;

/// <summary>How the projects of a solution, their volumes and their databases fit together.</summary>
public sealed class SourceAppSpecs : TestSource
{
    private const string Database = "service \"db\" { image = \"postgres:17\" }";

    private readonly MemoryVariables _region = new();

    [Theory]
    [InlineData("docker", "dotnet /app/Import.dll")]
    [InlineData("exec", "${NOMAD_TASK_DIR}/app/import")]
    public void A_console_program_with_a_schedule_runs_only_at_its_times(string driver, string expected)
    {
        var target = Target("service \"import\" {\n schedule \"hourly\" { cron = \"0 * * * *\" }\n}", driver);

        var task = Map(target, Worker("import", new() { IsHost = false, Command = ["dotnet", "/app/Import.dll"] })).TaskGroups[0].Tasks[0];

        var (name, schedule) = Assert.Single(Contracts.Jobs.ScheduledCommand.Of(task));
        Assert.Equal(("hourly", "0 * * * *", expected), (name, schedule.Cron, string.Join(' ', schedule.Command)));
        Assert.Equal(AppMapper.ListOf([$"{int.MaxValue}"]), task.Config["args"]);
        Assert.Contains("needs a command", Assert.Throws<DeployException>(() => Map(target, Web("import"))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_container_with_an_HTTP_client_reaches_the_others_by_name()
    {
        var groups = Map(Target(), Web("api"), Web(dotnet: new() { HasHttpClient = true }), Worker()).TaskGroups;

        Assert.Equal("api", groups[0].Services[0].Meta["hostnames"]);
        Assert.Equal(("bridge", "http://api:8080"), (groups[1].Networks[0].Mode, groups[1].Tasks[0].Env["services__api__http__0"]));
        Assert.Empty(groups[2].Networks);
    }

    [Fact]
    public void A_program_reaches_the_others_on_a_port_of_localhost()
    {
        BuiltService[] services = [Web("api"), Worker(dotnet: new() { HasHttpClient = true })];

        var groups = Map(Target("service \"api\" { local_port = 12345 }", "raw_exec"), services).TaskGroups;

        Assert.Equal(("12345", "http://127.0.0.1:12345"), (groups[0].Services[0].Meta["ingress_port"], groups[1].Tasks[0].Env["services__api__http__0"]));
    }

    [Fact]
    public void A_caller_does_not_lose_its_names_because_a_node_lacks_the_CNI_plugins()
    {
        BuiltService[] services = [Web("api"), Web(dotnet: new() { HasHttpClient = true })];
        var running = Map(Target(), services);

        var line = RefusalOf(() => Update("")).Split("deploy.hcl: ")[1];

        Assert.Equal(running, Update(line));

        Job Update(string setting) => Map(Target($"service \"web\" {{ {setting} }}") with { HasBridge = false, Running = new(running) }, services);
    }

    [Fact]
    public void Without_CNI_plugins_a_solution_runs_as_before_and_a_database_is_refused()
    {
        var job = Map(Target() with { HasBridge = false }, Web("api"), Web(dotnet: new() { HasHttpClient = true }));

        Assert.Equal("", job.TaskGroups[1].Networks[0].Mode);
        Assert.Contains("CNI plugins", Assert.Single(Report.Notes), StringComparison.Ordinal);
        Assert.Throws<DeployException>(() => Map(Target(Database) with { HasBridge = false }, Web()));
    }

    [Fact]
    public void A_secret_may_have_any_name()
    {
        string[] names = ["ConnectionStrings:Shop", "Api-Key", "Api.Url", "1st", "a\\b"];
        _region.Stored["nomad/jobs/shop"] = new StoredItems(names.ToDictionary(name => name, name => $"value of {name}"), 1);

        var job = Map(Target($"service \"worker\" {{ secrets = [{string.Join(", ", names.Select(JobSecrets.Quote))}] }}"), Worker());

        Assert.Equal(_region.Stored["nomad/jobs/shop"].Items, _region.EnvironmentOf(job.TaskGroups[0].Tasks[0]));
    }

    [Fact]
    public void Console_programs_run_only_if_they_are_alone_or_asked_for()
    {
        LocalService[] programs = [Local("web", isHost: true), Local("import"), Local("seed")];
        var running = Map(Target("service \"import\" { run = \"once\" }"), Worker("import"));
        var target = Target("service \"seed\" { run = \"once\" }") with { Running = new(running) };

        Assert.Equal(["web", "seed"], SourceChoice.Services(programs, target, Report).Select(service => service.Name));
        Assert.StartsWith("import is a console program", Assert.Single(Report.Notes), StringComparison.Ordinal);
        Assert.Single(SourceChoice.Services(programs[1..2], Target(), Report));
        Assert.Throws<DeployException>(() => SourceChoice.Services(programs[1..], Target(), Report));
    }

    [Fact]
    public void A_console_program_that_runs_is_kept_by_the_printed_block_or_removed_after_it_was_scaled_to_zero()
    {
        var running = Map(Target(), Worker("old"));
        var scaled = running with { TaskGroups = [running.TaskGroups[0] with { Count = 0 }] };

        var block = RefusalOf(() => Choose("", running)).Split("deploy.hcl:")[1];

        Assert.Equal(["web", "old"], Choose(block, running));
        Assert.Equal(["web"], Choose("", scaled));

        List<string> Choose(string settings, Job job)
        {
            var target = Target(settings) with { Running = new(job) };
            return [.. SourceChoice.Services([Local("web", isHost: true), Local("old")], target, Report).Select(service => service.Name)];
        }
    }

    [Fact]
    public void A_program_that_runs_once_does_so_after_the_database_and_before_the_others()
    {
        var groups = Map(Target($"{Database}\nservice \"seed\" {{ run = \"once\" }}"), Web(), Worker("seed")).TaskGroups;

        Assert.Equal(["db,seed", "db", null], groups.Select(group => group.Meta.GetValueOrDefault("after")));
        Assert.Equal(["prestart", null], groups[1].Tasks.Select(task => task.Lifecycle?.Hook));
    }

    [Theory]
    [InlineData("FROM busybox\nEXPOSE 8080\nEXPOSE 2222", 8080)]
    [InlineData("FROM a AS base\nexpose 9000/tcp \\\n 8080\nFROM b AS build\nEXPOSE 2222\nFROM --platform=x base AS final", 9000)]
    [InlineData("FROM busybox\nEXPOSE $PORT", 2222)]
    [InlineData(null, 8080)]
    public void The_web_port_is_the_first_one_of_the_Dockerfile(string? dockerfile, int expected)
    {
        var running = Target() with { Running = new(Map(Target(), Built("web", 2222))) };

        Assert.Equal(expected, SourceChoice.WithWebPort(Local("web") with { Port = 2222 }, dockerfile, Target(), Report).Port);
        Assert.Equal(expected, SourceChoice.WithWebPort(Local("web") with { Port = 2222 }, dockerfile, running, Report).Port);
        Assert.Equal(expected != 2222, Report.Notes.Any(note => note.EndsWith("port = 2222", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_service_with_a_volume_has_one_instance_and_no_canary_and_gets_the_files_of_its_build()
    {
        var target = Target("service \"web\" { volume = \"Data\" }") with { Counts = new Dictionary<string, int> { ["web"] = 2 } };

        var group = Map(target, Web(dotnet: new() { Files = new HashSet<string> { "Data/app.db" } })).TaskGroups[0];

        Assert.Equal((1, null, "shop--web"), (group.Count, group.Update!.Canary, group.Volumes.Values.Single().Source));
        Assert.Equal("/app/Data", group.Tasks[0].VolumeMounts.Single().Destination);
        Assert.Equal("/app/Data/.", group.Tasks.Single(task => task.Lifecycle?.Hook == "prestart").Config["args"].AsList()[^1].AsString());
    }

    [Fact]
    public async Task A_database_gets_a_password_once_and_the_programs_get_its_connection_string()
    {
        var web = Web(dotnet: Configured("ConnectionStrings:Default=Host=localhost;Database=dev", "ConnectionStrings:Reports=Host=reports.example.com"));
        var job = Map(Target(Database), web);
        var volumes = VolumePlan.Of(job, [], (_, problem) => Assert.Fail(problem));
        await Assert.ThrowsAsync<DeployException>(() => StoreAsync([]));

        Assert.Equal(["db_password"], await StoreAsync(volumes));
        Assert.Empty(await StoreAsync([]));

        var password = _region.EnvironmentOf(job.TaskGroups[1].Tasks[0])["POSTGRES_PASSWORD"];
        var connection = $"Host=db;Port=5432;Database=shop;Username=postgres;Password={password}";
        var expected = new Dictionary<string, string> { ["ConnectionStrings__db"] = connection, ["ConnectionStrings__Default"] = connection };
        Assert.Equal(expected, _region.EnvironmentOf(job.TaskGroups[0].Tasks[0]));
        Assert.Equal("disable", job.TaskGroups[0].Tasks[0].Env["PGGSSENCMODE"]);
        Assert.Equal("shop--db", volumes.Single().Missing.Single().Name);

        async Task<IReadOnlyList<string>> StoreAsync(IReadOnlyList<VolumeSet> newVolumes)
        {
            var secrets = new RegionSecrets(_region, "shop", "default", "pbm up");
            var plan = await secrets.PlanAsync(ImageServices.CreatePasswords(Read(Target(Database), web)), newVolumes);
            var stored = new List<string>();
            await secrets.StoreAsync(plan.Changes, (_, keys) => stored.AddRange(keys));
            return stored;
        }
    }

    [Theory]
    [InlineData(Database, "Host=localhost", false, "web-migrate web db")]
    [InlineData(Database, "Host=localhost", true, "web db")]
    [InlineData(Database, "Host=sql.example.com", false, "web db")]
    [InlineData("", "Host=sql.example.com", false, "web")]
    [InlineData("service \"web\" { migrate = true }", "Host=sql.example.com", false, "web-migrate web")]
    [InlineData("service \"web\" { volume = \"Data\" }", "Data Source=Data/app.db", false, "web+web-migrate")]
    public void Migrations_run_unasked_only_for_a_database_of_the_job(string settings, string connection, bool migratesItself, string tasks)
    {
        var dotnet = Configured($"ConnectionStrings:Default={connection}") with { HasMigrations = true, MigratesItself = migratesItself, Version = 10 };

        var groups = Map(Target(settings), Web(dotnet: dotnet)).TaskGroups;

        var names = groups.Select(group => group.Tasks.Select(task => task.Name).Where(name => name != "web-migrate-done"));
        Assert.Equal(tasks, string.Join(' ', names.Select(ofGroup => string.Join('+', ofGroup))));
        var waits = groups.Single(group => group.Name == "web").Meta.GetValueOrDefault("after", "").Contains("web-migrate", StringComparison.Ordinal);
        Assert.Equal(groups[0].Name == "web-migrate", waits);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("migrate = true", false)]
    [InlineData("migrate = false", false)]
    public void A_second_connection_string_does_not_turn_migrations_off_silently(string setting, bool isNoted)
    {
        var dotnet = Configured("ConnectionStrings:Default=Host=localhost") with { HasMigrations = true, Version = 10 };

        Map(Target($"{Database}\nservice \"web\" {{\nsecrets = [\"ConnectionStrings__Legacy\"]\n{setting}\n}}"), Web(dotnet: dotnet));

        Assert.Equal(isNoted, Report.Notes.Any(note => note.Contains("migrate = true", StringComparison.Ordinal)));
    }

    private static LocalService Local(string name, bool isHost = false)
    {
        var configuration = JsonNode.Parse("""{ "config": { "ExposedPorts": { "2222/tcp": {}, "8080/tcp": {}, "9000/tcp": {} } } }""")!.AsObject();
        return new LocalService(name, name, new LocalImage(configuration, []), null, null, false) { Dotnet = new() { IsHost = isHost } };
    }
}
