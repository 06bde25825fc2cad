using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;
using Actors.Deploy.Dotnet;
using Actors.JobSpec;
using Actors.Testing;

namespace Actors.Cli.Tests.Deploy;

/// <summary>What a .NET program gets without asking for it.</summary>
public sealed class DotnetRuleSpecs : TestSource
{
    private const string Public = "service \"web\" { address = \"https://shop.test\" }";

    [Theory]
    [InlineData("", true, "cookie")]
    [InlineData("", false, null)]
    [InlineData("sticky = \"none\"", true, null)]
    [InlineData("sticky = \"ip\"", false, "ip")]
    public void Hubs_keep_a_browser_at_its_instance(string setting, bool hasHubs, string? expected)
    {
        var job = Map(Target($"service \"web\" {{\n address = \"https://shop.test\"\n {setting}\n}}"), Web(dotnet: new() { HasHubs = hasHubs }));

        Assert.Equal(expected, MetaOf(job, "ingress_sticky"));
    }

    [Theory]
    [InlineData("Kestrel:EndpointDefaults:Protocols=Http2", "h2c")]
    [InlineData("Kestrel:EndpointDefaults:Protocols=Http1AndHttp2", null)]
    [InlineData("Kestrel:Endpoints:Rpc:Url=http://*:8080|Kestrel:Endpoints:Rpc:Protocols=http2", "h2c")]
    public void A_server_that_speaks_only_HTTP_2_gets_that(string values, string? expected) =>
        Assert.Equal(expected, MetaOf(Map(Target(Public), Web(dotnet: Configured(values.Split('|')))), "ingress_protocol"));

    [Theory]
    [InlineData("Urls=http://localhost:5123", "docker", "Urls", "http://*:8080")]
    [InlineData("Urls=http://*:8080", "docker", "Urls", null)]
    [InlineData("Urls=http://*:8080", "exec", "Urls", "http://*:${NOMAD_PORT_http}")]
    [InlineData("Kestrel:Endpoints:Http:Url=http://localhost:8080", "docker", "Kestrel__Endpoints__Http__Url", "http://*:8080")]
    public void A_server_listens_on_the_port_of_its_service(string value, string driver, string variable, string? expected) =>
        Assert.Equal(expected, TaskOf(Map(Target(driver: driver), Web(dotnet: Configured(value)))).Env.GetValueOrDefault(variable));

    [Theory]
    [InlineData("staging", "", "Staging")]
    [InlineData("qa", "QA", "QA")]
    [InlineData("production", "", null)]
    [InlineData("prod", "", null)]
    [InlineData("development", "Development", "Dev")]
    [InlineData(null, "Staging", null)]
    public void The_environment_has_the_name_that_was_asked_for_but_is_never_Development(string? asked, string file, string? expected)
    {
        var env = TaskOf(Map(Target() with { Environment = asked }, Web(dotnet: WithFile(file)))).Env;

        Assert.Equal((expected, expected), (env.GetValueOrDefault("DOTNET_ENVIRONMENT"), env.GetValueOrDefault("ASPNETCORE_ENVIRONMENT")));
    }

    [Fact]
    public void A_running_service_changes_its_environment_if_that_has_a_file()
    {
        var target = Target() with { Environment = "live", Running = new(Map(Target(), Web())) };

        Assert.Equal("Live", TaskOf(Map(target, Web(dotnet: WithFile("Live")))).Env["DOTNET_ENVIRONMENT"]);
    }

    [Fact]
    public void Without_a_file_it_is_refused_until_the_printed_block_keeps_its_environment()
    {
        var running = Map(Target(), Web());

        var block = RefusalOf(() => Update("")).Split("only:")[1];

        var env = TaskOf(Update(block)).Env;
        Assert.Equal(TaskOf(running).Env.SetItem("DOTNET_ENVIRONMENT", "Production"), env);

        Job Update(string settings) => Map(Target(settings) with { Environment = "live", Running = new(running) }, Web(dotnet: WithFile("Production")));
    }

    [Fact]
    public void A_service_that_gets_a_TCP_address_is_told_that_it_loses_forwarded_headers()
    {
        var running = Map(Target("service \"web\" { address = \"https://shop.test\" }"), Web());

        var job = Map(Target("service \"web\" { address = \"https://shop.test,tcp://:7000\" }") with { Running = new(running) }, Web());

        Assert.DoesNotContain("ASPNETCORE_FORWARDEDHEADERS_ENABLED", TaskOf(job).Env.Keys);
        Assert.Contains("no longer trusts forwarded headers", Assert.Single(Report.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void Settings_win_over_what_is_detected()
    {
        var target = Target("service \"web\" {\n key_ring = false\n stop_timeout = \"7s\"\n env { ASPNETCORE_ENVIRONMENT = \"Development\" }\n}");

        var task = TaskOf(Map(target with { Environment = "staging" }, Web()));

        Assert.Equal((TimeSpan.FromSeconds(7), 0, false), (task.KillTimeout, task.Templates.Count, task.Env.ContainsKey("DOTNET_ENVIRONMENT")));
    }

    [Fact]
    public void Programs_of_dotnet_have_30_seconds_to_stop_and_web_servers_share_their_keys()
    {
        var tasks = Map(Target(), Web(), Worker(), Built("other", 80)).TaskGroups.Select(group => group.Tasks[0]);

        Assert.Equal([(30, 1), (30, 0), (null, 0)], tasks.Select(task => (task.KillTimeout?.Seconds, KeyRing.CountIn(task))));
        Assert.Equal(["web: ASP.NET Core (instances share their keys)"], Report.Found);
    }

    [Theory]
    [InlineData("", "DataSource=Data/app.db;Cache=Shared", "Data")]
    [InlineData("", "Data Source=app.db", ".")]
    [InlineData("volume = \"Other\"", "Data Source=Data\\app.db", "Data")]
    [InlineData("volume = \"Data\"", "Data Source=./Data/app.db", null)]
    [InlineData("volume = \".\"", "Data Source=app.db", null)]
    [InlineData("secrets = [\"ConnectionStrings__Shop\"]", "Data Source=app.db", null)]
    [InlineData("", "Data Source=sql.example.com;Initial Catalog=shop", null)]
    public void A_SQLite_file_without_a_volume_is_named(string setting, string connection, string? folder)
    {
        var program = Configured($"ConnectionStrings:Shop={connection}") with { StartsAnywhere = true, Files = new HashSet<string> { "app.db" } };
        foreach (var driver in (string[])["docker", "exec"])
            Map(Target($"service \"web\" {{ {setting} }}", driver), Web(dotnet: program));

        string[] lines = folder is null ? [] : [$"keep = [\"{folder}\"]", $"volume = \"{folder}\""];
        Assert.Equal(lines, Report.Notes.Select(note => note.Split(": ")[^1]));
    }

    [Theory]
    [InlineData("", "", ".")]
    [InlineData("", "../sqlite/data.db", "../sqlite")]
    [InlineData("", "data/a.db b.db", ".")]
    [InlineData("keep = [\"data\"]", "app.db", null)]
    [InlineData("disposable = [\"app.db\"]", "app.db", null)]
    [InlineData("secrets = [\"ConnectionStrings__Shop\"]", "app.db", null)]
    public void A_database_that_only_the_code_names_gets_a_line_and_no_tick(string setting, string literals, string? folder)
    {
        var program = new DotnetProgram { HasFileDatabase = true, DatabaseLiterals = literals.Split(' ', StringSplitOptions.RemoveEmptyEntries) };

        Map(Target($"service \"web\" {{ {setting} }}"), Web(dotnet: program));

        Assert.Equal(folder is null ? [] : [$"keep = [\"{folder}\"]"], Report.Notes.Select(note => note.Split(": ")[^1]));
        Assert.Equal(folder is not null, Report.DoubtsOn("web").Any());
    }

    [Fact]
    public void The_databases_of_a_program_are_found_among_its_literals()
    {
        string[] texts = ["DataSource=../own/literal.db;Cache=Shared", "own/plain.sqlite3", "Data Source=own/memory.db;Mode=Memory"];
        using var file = new PEReader(File.OpenRead(typeof(DotnetRuleSpecs).Assembly.Location));

        var found = DotnetCode.ReadLiterals(file.GetMetadataReader()).Select(DatabaseFiles.FindInLiteral).OfType<string>()
            .Where(path => texts.Any(text => text.Contains(path, StringComparison.Ordinal)));

        Assert.Equal(2, found.Count(path => path.Contains("own/", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("/app/uploads", 1)]
    [InlineData("/home/app/.aspnet/DataProtection-Keys", 0)]
    [InlineData("/root", 0)]
    public void The_rules_hold_for_a_compose_file_which_keeps_the_keys_that_it_stores_itself(string mount, int keys)
    {
        var text = $"services:\n  web: {{ image: web, ports: ['80:8080'], volumes: ['data:{mount}'] }}\nvolumes: {{ data: }}";
        using var folder = new TemporaryFolder("pbm-compose-");
        var path = folder.At("compose.yaml");
        File.WriteAllText(path, text);
        var dotnet = new Dictionary<string, DotnetProgram?> { ["web"] = new() { IsAspNet = true, HasHubs = true } };

        var job = ComposeJob.Create(ComposeFile.Read(path, File.ReadAllText, _ => null),
            new ComposeTarget("shop", "default", "docker") { Dotnet = dotnet }).Job;

        Assert.Equal(("cookie", 30, keys), (MetaOf(job, "ingress_sticky"), TaskOf(job).KillTimeout?.Seconds, KeyRing.CountIn(TaskOf(job))));
    }

    [Theory]
    [InlineData("secrets = [\"A=B\"]", "a name without blanks")]
    [InlineData("secrets = [\"\"]", "the name of an environment variable")]
    [InlineData("sticky = \"yes\"", "cookie, ip")]
    [InlineData("run = \"twice\"", "always or once")]
    [InlineData("volume = \"../data\"", "a folder such as")]
    public void A_wrong_value_is_named(string setting, string expected) =>
        Assert.Contains(expected, Assert.Single(DeployFile.Parse($"service \"web\" {{ {setting} }}", "deploy.hcl").Diagnostics).Message,
            StringComparison.Ordinal);

    private static DotnetProgram WithFile(string environment) =>
        new() { Settings = new Dictionary<string, IReadOnlyDictionary<string, string>> { [environment] = new Dictionary<string, string>() } };

    private static JobTask TaskOf(Job job) => job.TaskGroups[0].Tasks[0];

    private static string? MetaOf(Job job, string key) => job.TaskGroups[0].Services[0].Meta.GetValueOrDefault(key);
}
