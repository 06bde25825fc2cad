using System.Text.Json.Nodes;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.AppHosts;
using Actors.Deploy.Building;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Source;
using Actors.Ingress;
using Actors.State.Jobs;

namespace Actors.Cli.Tests.Deploy;

/// <summary><c>pbm up</c> in a solution with an Aspire AppHost.</summary>
public sealed class AppHostSpecs : TestSource
{
    private const string Manifest = """
        { "resources": {
          "pg": {
            "type": "container.v0", "image": "docker.io/library/postgres:18.6",
            "connectionString": "Host={pg.bindings.tcp.host};Port={pg.bindings.tcp.port};Password={admin.value}",
            "env": { "POSTGRES_USER": "postgres", "POSTGRES_PASSWORD": "{admin.value}" },
            "bindings": { "tcp": { "scheme": "tcp", "protocol": "tcp", "targetPort": 5432 } }
          },
          "orders": { "type": "value.v0", "connectionString": "{pg.connectionString};Database=orders" },
          "admin": { "type": "parameter.v0" },
          "api-key": { "type": "parameter.v0" },
          "title": { "type": "parameter.v0" },
          "salt": { "type": "parameter.v0", "inputs": { "value": { "default": { "generate": { "minLength": 60 } } } } },
          "salt-uri": { "type": "annotated.string", "value": "{salt.value}", "filter": "uri" },
          "blobs": { "type": "azure.bicep.v0", "path": "blobs.bicep", "connectionString": "{blobs.outputs.endpoint}" },
          "seed": { "type": "project.v0", "path": "seed/seed.csproj" },
          "prices": {
            "type": "project.v0", "path": "api/api.csproj",
            "env": { "ConnectionStrings__orders": "{orders.connectionString}", "Front": "{front.bindings.https.url}" },
            "bindings": { "https": { "scheme": "https", "protocol": "tcp" } }
          },
          "front": {
            "type": "project.v0", "path": "web/web.csproj",
            "env": {
              "services__prices__https__0": "{prices.bindings.https.url}", "Title": "{a.b} {title.value}", "Key": "{api-key.value}{salt-uri.value}",
              "ConnectionStrings__blobs": "{blobs.connectionString}", "BLOBS_URI": "{blobs.outputs.endpoint}"
            },
            "bindings": { "https": { "scheme": "https", "protocol": "tcp", "external": true } }
          }
        } }
        """;

    private const string Details = """
        {
          "pg": { "Class": "PostgresServerResource" },
          "orders": { "Parent": "pg", "DatabaseName": "orders" },
          "title": { "Value": "Fair" },
          "seed": { "Waits": ["prices", "orders"] },
          "front": { "Replicas": 3, "Waits": ["seed"], "Completions": ["seed"] }
        }
        """;

    private static readonly string Root = Path.GetFullPath("shop");
    private static readonly BuiltService[] Projects = [Web(), Web("api"), Worker("seed")];
    private static readonly DotnetProject[] Hosts = [HostAt("Host"), HostAt("TestHost")];

    [Fact]
    public void A_database_gets_a_volume_and_only_those_who_reference_it_get_its_password()
    {
        var job = Map(Hosted(), Projects);

        Assert.Single(job.GroupNamed("pg")!.Volumes);
        Assert.Contains("CREATE DATABASE \"orders\"", TemplatesOf(job, "pg"), StringComparison.Ordinal);
        Assert.Contains("\"Host=pg;Port=5432;Password=%s;Database=orders\" (.pg_password)", TemplatesOf(job, "api"), StringComparison.Ordinal);
        Assert.DoesNotContain("pg_password", TemplatesOf(job, "web"), StringComparison.Ordinal);
    }

    [Fact]
    public void Projects_keep_their_names_and_are_found_by_those_of_the_AppHost()
    {
        var job = Map(Hosted("service \"web\" { address = \"https://shop.example.com\" }"), Projects);

        Assert.Equal("http://api:8080", VariableOf(job, "web", "services__prices__http__0"));
        Assert.Equal("https://shop.example.com", VariableOf(job, "api", "Front"));
        Assert.Equal("{a.b} Fair", VariableOf(job, "web", "Title"));
        Assert.Equal(3, job.GroupNamed("web")!.Count);
    }

    [Fact]
    public void Programs_without_a_container_get_ports_on_localhost()
    {
        var job = Map(Hosted(driver: "exec"), Projects);

        var port = IngressMeta.StablePort.Read(job.GroupNamed("pg")!.Services[0].Meta);
        Assert.Contains($"Host=127.0.0.1;Port={port};", TemplatesOf(job, "api"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_project_that_is_awaited_runs_once_after_those_that_it_waits_for()
    {
        var services = Read(Hosted(), Projects).Services.ToDictionary(service => service.Name);

        Assert.True(services["seed"].RunsOnce);
        Assert.Equal(["api", "pg"], services["seed"].After);
        Assert.Equal(["pg"], services["api"].After);
        Assert.Equal(["seed"], services["web"].After);
    }

    [Fact]
    public void Parameters_without_a_value_are_required_or_generated()
    {
        var parameters = Read(Hosted(), Projects).Services.SelectMany(service => service.Parameters).ToList();

        Assert.Equal("api_key", Assert.Single(parameters, parameter => parameter.IsFromUser).Key);
        Assert.Equal(60, Assert.Single(parameters, parameter => parameter.Generated is not null).Generate().Length);
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("service \"web\" { secrets = [\"ConnectionStrings__blobs\"] }", 0)]
    [InlineData("leave_out = [\"blobs\", \"pg\"]", 0)]
    public void A_cloud_resource_is_a_doubt_until_the_settings_replace_it(string settings, int doubts)
    {
        Map(Hosted(settings), Projects);

        Assert.Equal(doubts, Report.DoubtsOn("web").Count());
    }

    [Fact]
    public void A_database_that_was_deployed_without_the_AppHost_stays_as_it_is_with_the_line_that_the_refusal_names()
    {
        const string Settings = "service \"pg\" {\nimage = \"postgres:17\"\nconnection = \"orders\"\n}";
        var before = Map(Target(Settings), Projects);
        var line = RefusalOf(() => Hosted(Settings, running: before)).Split("deploy.hcl: ")[1];

        var job = Map(Hosted($"{Settings}\n{line}", running: before), Projects);

        Assert.Equal(before.GroupNamed("pg"), job.GroupNamed("pg"));
        Assert.Equal(TemplatesOf(before, "api"), TemplatesOf(job, "api"));
    }

    [Theory]
    [InlineData("", false, "Host")]
    [InlineData("apphost = \"Host/\"", true, "Host")]
    [InlineData("leave_out = [\"Host\"]", false, null)]
    [InlineData("service \"db\" { image = \"postgres:17\" }", false, null)]
    [InlineData("service \"web\" { secrets = [\"ConnectionStrings__db\"] }", false, null)]
    public void What_was_deployed_or_configured_without_the_AppHost_gets_it_only_on_request(string settings, bool isDeployed, string? expected)
    {
        var reader = new AppHostReader(Root, Target(settings).Settings, new(isDeployed ? Map(Target(), Projects) : null));

        Assert.Equal(expected, reader.Choose(Hosts)?.Name);
    }

    [Fact]
    public void A_job_that_was_deployed_without_the_AppHost_is_refused_until_a_printed_line_decides()
    {
        var running = Map(Target(), Projects);

        var lines = RefusalOf(() => Choose("", running)).Split('\n')[1..].Select(line => line.Split(": ")[^1]).ToList();

        Assert.Equal(["Host", null], lines.Select(line => Choose(line, running)));
    }

    [Fact]
    public void A_job_with_the_AppHost_and_a_connection_string_of_its_own_keeps_the_AppHost_with_the_printed_line()
    {
        const string Settings = "service \"web\" { secrets = [\"ConnectionStrings__blobs\"] }";
        var running = Map(Hosted(), Projects);

        var line = RefusalOf(() => Choose(Settings, running)).Split(": ")[^1];

        Assert.Equal("Host", Choose($"{line}\n{Settings}", running));
    }

    [Fact]
    public void A_project_without_endpoints_is_found_by_its_name_in_the_AppHost()
    {
        const string WithoutEndpoints = """{ "resources": { "prices": { "type": "project.v0", "path": "api/api.csproj" } } }""";

        var job = Map(Hosted(manifest: WithoutEndpoints), Web(dotnet: new() { HasHttpClient = true }), Web("api"));

        Assert.Equal("http://api:8080", VariableOf(job, "web", "services__prices__http__0"));
    }

    [Fact]
    public void A_job_that_has_the_AppHost_keeps_it_unchanged()
    {
        var running = Map(Hosted(), Projects);

        Assert.Equal("Host", new AppHostReader(Root, new(), new(running)).Choose(Hosts)?.Name);
        Assert.Equal(running, Map(Hosted(running: running), Projects));
    }

    [Fact]
    public void A_job_loses_its_AppHost_only_on_request()
    {
        var running = Map(Hosted(), Projects);

        Assert.Throws<DeployException>(() => new AppHostReader(Root, new(), new(running)).Choose([]));
        Assert.Null(new AppHostReader(Root, new() { LeaveOut = ["apphost"] }, new(running)).Choose([]));
    }

    [Fact]
    public void The_settings_cannot_change_the_user_of_the_connection_strings() =>
        Assert.Throws<DeployException>(() => Hosted("service \"pg\" { env = { POSTGRES_USER = \"shop\" } }"));

    [Fact]
    public void An_unknown_AppHost_is_refused() =>
        Assert.Throws<DeployException>(() => new AppHostReader(Root, new() { AppHost = "Gone" }, new(null)).Choose(Hosts));

    [Fact]
    public void A_Dockerfile_keeps_its_stage_and_arguments_and_names_what_is_left_out()
    {
        const string WithTool = """
            { "resources": {
              "title": { "type": "parameter.v0" },
              "api-key": { "type": "parameter.v0" },
              "tool": { "type": "container.v1", "build": {
                "context": "tool", "dockerfile": "tool/Dockerfile.prod", "stage": "runtime",
                "args": { "FLAVOR": "prod", "TITLE": "{title.value}", "OWN": "host", "KEY": "{api-key.value}" },
                "secrets": { "feed": { "type": "env", "value": "{api-key.value}" } }
              } }
            } }
            """;
        var host = Hosted("service \"tool\" { build = \"tool\" }", manifest: WithTool).AppHost!;
        var written = new DockerfileSource(Path.Combine(Root, "tool", "Dockerfile"), Root) { Arguments = EquatableMap.Of(("OWN", "settings")) };

        var source = AppHostBuild.Apply(host, "tool", written, Report);

        Assert.Equal((Path.Combine(Root, "tool", "Dockerfile.prod"), Path.Combine(Root, "tool"), "runtime"), (source.Path, source.Context, source.Target));
        Assert.Equal(EquatableMap.Of(("FLAVOR", "prod"), ("TITLE", "Fair"), ("OWN", "settings")), source.Arguments);
        Assert.Equal(2, Report.Notes.Count());
    }

    private static string? Choose(string settings, Job running) => new AppHostReader(Root, Target(settings).Settings, new(running)).Choose(Hosts)?.Name;

    private static DotnetProject HostAt(string name) => new(name, Path.Combine(Root, name, $"{name}.csproj"), ProjectKind.Other, name, IsWeb: false);

    private static SourceTarget Hosted(string settings = "", string driver = "docker", Job? running = null, string manifest = Manifest)
    {
        var target = Target(settings, driver) with { Running = new(running) };
        var projects = Projects.Select(built => new LocalService(built.Name, built.Source, new LocalImage(new JsonObject(), []), null, null, false));
        return target.With(new AppHostServices(AppHostManifest.Parse(manifest, Details, Root), Root, [.. projects], target.Settings, target.Running));
    }

    private static string VariableOf(Job job, string group, string name) => job.GroupNamed(group)!.Tasks[0].Env[name];

    private static string TemplatesOf(Job job, string group) =>
        string.Concat(job.GroupNamed(group)!.Tasks.SelectMany(task => task.Templates).Select(template => template.Data));
}
