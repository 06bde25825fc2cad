using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Actors.Cli.Tests.Manual;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy;
using Actors.Deploy.AppHosts;
using Actors.Deploy.Building;
using Actors.Deploy.Compose;
using Actors.Deploy.Databases;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;
using Actors.Deploy.Model;
using Actors.Deploy.Source;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The job of each sample does not depend on the job that runs. Project files stand in for the builds.</summary>
public sealed partial class SampleJobSpecs : TestSource
{
    /// <summary>What <c>samples/aspire</c> publishes.</summary>
    private const string Manifest = """
        { "resources": {
          "admin-key": { "type": "parameter.v0" },
          "queue": {
            "type": "container.v0", "image": "docker.io/library/redis:8", "connectionString": "{queue.bindings.tcp.host}:{queue.bindings.tcp.port}",
            "bindings": { "tcp": { "scheme": "tcp", "protocol": "tcp", "targetPort": 6379 } }
          },
          "postgres-password": { "type": "parameter.v0" },
          "postgres": {
            "type": "container.v0", "image": "docker.io/library/postgres:18",
            "connectionString": "Host={postgres.bindings.tcp.host};Port={postgres.bindings.tcp.port};Password={postgres-password.value}",
            "env": { "POSTGRES_USER": "postgres", "POSTGRES_PASSWORD": "{postgres-password.value}" },
            "bindings": { "tcp": { "scheme": "tcp", "protocol": "tcp", "targetPort": 5432 } }
          },
          "visits": { "type": "value.v0", "connectionString": "{postgres.connectionString};Database=visits" },
          "worker": {
            "type": "project.v0", "path": "Visits.Worker/Visits.Worker.csproj",
            "env": { "ConnectionStrings__queue": "{queue.connectionString}", "ConnectionStrings__visits": "{visits.connectionString}" }
          },
          "web": {
            "type": "project.v0", "path": "Visits.Web/Visits.Web.csproj",
            "env": {
              "AdminKey": "{admin-key.value}",
              "ConnectionStrings__queue": "{queue.connectionString}", "ConnectionStrings__visits": "{visits.connectionString}"
            },
            "bindings": { "http": { "scheme": "http", "protocol": "tcp" } }
          }
        } }
        """;

    private const string Details = """
        {
          "postgres": { "Class": "PostgresServerResource" },
          "visits": { "Parent": "postgres", "DatabaseName": "visits" },
          "worker": { "Waits": ["queue", "visits"] },
          "web": { "Replicas": 2, "Waits": ["queue", "visits"] }
        }
        """;

    private const string ComposeSamples = "tests/Actors.Cli.Tests/Deploy/ComposeFiles";

    /// <summary>A program for which the rules that the samples' own code does not reach have work.</summary>
    private static readonly DotnetProgram Demanding = new()
    {
        Version = 10,
        HasHttpClient = true,
        HasMigrations = true,
        MigratesItself = true,
        MigratesOnlyInDevelopment = true,
        ListenCalls = [new ListenCall("http://localhost:5000", IsFixed: false)],
        Packages = new HashSet<string> { "Npgsql" },
    };

    /// <summary>Every file that <c>pbm up</c> can deploy, except for those that a solution or a compose file includes.</summary>
    public static TheoryData<string> Inputs()
    {
        var files = FilesIn(Repository.At("samples")).Concat(FilesIn(Repository.At(ComposeSamples))).Where(file => InputName().IsMatch(file)).ToList();
        var wholes = files.FindAll(file => App.FindKind(file) == AppKind.Compose || file.EndsWith(".slnx", StringComparison.Ordinal));
        bool IsPart(string file) => App.FindKind(file) != AppKind.JobFile && !wholes.Contains(file)
            && wholes.Exists(whole => file.StartsWith(Path.GetDirectoryName(whole) + Path.DirectorySeparatorChar, StringComparison.Ordinal));
        return [.. files.Where(file => !IsPart(file)).Select(file => Path.GetRelativePath(Repository.At("samples"), file))];
    }

    [Theory]
    [MemberData(nameof(Inputs))]
    public void The_job_of_a_sample_is_the_same_whatever_runs(string input)
    {
        var app = App.Find(Path.GetFullPath(input, Repository.At("samples")));
        switch (app.Kind)
        {
            case AppKind.JobFile:
                var written = ParseJob(File.ReadAllText(app.Path));
                RunningJobs.AssertHaveNoEffect(running => WithArchives(written, running));
                break;
            case AppKind.Compose:
                RunningJobs.AssertHaveNoEffect(running => WithArchives(MapCompose(app, running), running));
                break;
            case AppKind.Dotnet:
                CheckSolution(app);
                break;
            default:
                Assert.Fail($"Teach this test to map {input}, which is of the kind {app.Kind}.");
                break;
        }
    }

    [Fact]
    public void A_solution_with_every_kind_of_image_gets_the_same_job_whatever_runs()
    {
        const string Settings = """
            service "web" { address = "https://shop.example.com,tcp://:7000" }
            service "db" {
              image   = "postgres:17"
              standby = true
            }
            service "sql" {
              image = "mcr.microsoft.com/mssql/server:2022-latest"
              env   = { ACCEPT_EULA = "Y" }
            }
            service "documents" { image = "couchdb" }
            """;
        var program = Demanding with { HasMigrations = false };
        foreach (var driver in (string[])["docker", "exec"])
            RunningJobs.AssertHaveNoEffect(running => WithArchives(Map(Target(Settings, driver) with { Running = running }, Web(dotnet: program)), running));
    }

    private static IEnumerable<string> FilesIn(string folder) => Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories)
        .Select(Path.GetFullPath)
        .Where(file => !Path.GetRelativePath(folder, file).Split(Path.DirectorySeparatorChar).Any(part => part is "bin" or "obj" or "node_modules"))
        .Order(StringComparer.Ordinal);

    private static Job ParseJob(string text)
    {
        var required = new Dictionary<string, string> { ["queue"] = "http://queue" };
        return JobFile.Parse(text).Job ?? JobFile.Parse(text, new JobFileOptions { Variables = required }).Job!;
    }

    private static Job WithArchives(Job job, RunningJob running) =>
        ArchivePlan.Apply(job, running, new Dictionary<string, BackupSettings>(), canArchive: true, _ => { });

    private static Job MapCompose(App app, RunningJob running)
    {
        var target = new ComposeTarget("shop", "default", "docker") { Volumes = [], Running = running };
        return ComposeJob.Create(ComposeFile.Read(app.Path, File.ReadAllText, _ => null), target).Job;
    }

    private static LocalService Inspect(App app, string project, DotnetProgram program)
    {
        var isWeb = File.ReadAllText(project).Contains("Microsoft.NET.Sdk.Web", StringComparison.Ordinal);
        var name = App.NameOf(Path.GetFileNameWithoutExtension(project).Split('.')[^1]);
        var source = Path.GetRelativePath(app.Folder, project).Replace('\\', '/');
        var image = new LocalImage(new JsonObject(), []);
        return new LocalService(name, source, image, null, isWeb ? 8080 : null, isWeb) { Dotnet = program with { IsAspNet = isWeb } };
    }

    private static AppHostManifest ManifestOf(App app, DotnetProject host)
    {
        var manifest = AppHostManifest.Parse(Manifest, Details, app.Folder);
        var code = string.Concat(Directory.GetFiles(Path.GetDirectoryName(host.Path)!, "*.cs").Select(File.ReadAllText));
        var added = AddedResource().Matches(code).Select(call => call.Groups["name"].Value);
        Assert.Equal(added.Order(StringComparer.Ordinal), manifest.Resources.Keys.Except(["postgres-password"]).Order(StringComparer.Ordinal));
        return manifest;
    }

    private void CheckSolution(App app)
    {
        var path = Path.Combine(app.Folder, DeployFile.Name);
        var file = File.Exists(path) ? DeployFile.Parse(File.ReadAllText(path), DeployFile.Name).Settings! : new DeploySettings();
        var environments = file.Environments.Keys.Select(name => AppSettings.Of(file, name)).Prepend(new AppSettings(file, null, false));
        var targets =
            from settings in environments
            from driver in (string[])["docker", "exec"]
            select Target(driver: driver) with { Settings = settings.Values, Environment = settings.Environment };
        foreach (var target in targets)
        {
            foreach (var program in (DotnetProgram[])[new(), Demanding])
            {
                var mayRefuse = target.Environment is not null || app.Folder.EndsWith("aspire", StringComparison.Ordinal);
                RunningJobs.AssertHaveNoEffect(running => WithArchives(MapSolution(app, target with { Running = running }, program), running), mayRefuse);
            }
        }
    }

    private Job MapSolution(App app, SourceTarget target, DotnetProgram program)
    {
        var projects = FilesIn(app.Folder).Where(file => file.EndsWith(".csproj", StringComparison.Ordinal))
            .Where(file => !file.EndsWith(".Tests.csproj", StringComparison.Ordinal))
            .ToLookup(file => File.ReadAllText(file).Contains("Aspire.AppHost.Sdk", StringComparison.Ordinal));
        var programs = projects[false].Select(project => Inspect(app, project, program)).ToList();
        var hosts = projects[true].Select(project => new DotnetProject("AppHost", project, ProjectKind.Other, "AppHost", IsWeb: false)).ToList();
        if (new AppHostReader(app.Folder, target.Settings, target.Running).Choose(hosts) is { } host)
            target = target.With(new AppHostServices(ManifestOf(app, host), app.Folder, programs, target.Settings, target.Running));

        var services = SourceChoice.Services(programs, target, Report).Select(service => SourceChoice.WithWebPort(service, null, target, Report));
        return Map(target, [.. services.Select(service => Built(service.Name, service.Port) with { Source = service.Source, Dotnet = service.Dotnet })]);
    }

    [GeneratedRegex(@"(\.slnx?|\.[cf]sproj|\.nomad\.hcl|[/\\-]compose\.ya?ml|Dockerfile|package\.json)$")]
    private static partial Regex InputName();

    [GeneratedRegex("""\.Add(?!ActorsEnvironment)[\w<>.]+\("(?<name>[^"]+)""")]
    private static partial Regex AddedResource();
}
