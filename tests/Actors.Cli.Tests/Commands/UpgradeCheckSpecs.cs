using System.Text.Json;
using Actors.Commands.Upgrades;
using Actors.Contracts.Jobs;
using Actors.JobSpec;
using Actors.Testing;

namespace Actors.Cli.Tests.Commands;

public sealed class UpgradeCheckSpecs
{
    private static readonly RunningGroup[] Running = [new("default", "web", "g", "two"), new("default", "web", "g", "one"), new("other", "web", "g", "three")];

    [Theory]
    [InlineData("{{ range service `db` }}{{ .Port }}{{ end }}", "change_mode = \"noop\"", "Templates of tasks")]
    [InlineData("{{ with nomadVar `a` }}{{ .b }}{{ end }}", "change_mode = \"signal\"\nchange_signal = \"SIGHUP\"", "Templates of tasks")]
    [InlineData("{{ range service `db` }}{{ .Port }}{{ end }}", "", null)]
    [InlineData("{{ range service `db` }}{{ .Port }}{{ end }}", "change_mode = \"noop\"\nonce = true", null)]
    [InlineData("{{ range nomadService `db` }}{{ .Port }}{{ end }}", "change_mode = \"noop\"", null)]
    public void Templates_that_can_change_without_a_restart_are_named(string data, string settings, string? change) =>
        AssertChange(change, Job("web", task: $"template {{\ndestination = \"local/a\"\n{settings}\ndata = <<EOT\n{data}\nEOT\n}}"));

    [Theory]
    [InlineData("", null)]
    [InlineData("service {\nprovider = \"nomad\"\nmeta { ingress = \"htps://shop.test\" }\n}", "These jobs keep running, but pbm up")]
    [InlineData("shutdown_delay = \"2000000h\"", "These jobs keep running")]
    public void Groups_that_are_treated_differently_are_named(string group, string? change) => AssertChange(change, Job("web", group));

    [Fact]
    public void A_running_Connect_service_is_named_with_its_nodes()
    {
        const string Sidecar = "network { mode = \"bridge\" }\nservice {\nname = \"db\"\nport = \"6379\"\nconnect {\nsidecar_service {}\n}\n}";
        var region = new UpgradeSubject([Job("web", Sidecar), Job("idle", Sidecar)]) { Running = Running };

        var finding = Assert.Single(UpgradeRules.Check(region, ReleaseAge.Last));

        Assert.StartsWith("client.private-sidecars", finding.Change, StringComparison.Ordinal);
        Assert.Equal(["job web, group \"g\", on one, two"], finding.Places);
    }

    [Theory]
    [InlineData("postgres:17", true, "The next deployment of these applications restarts PostgreSQL")]
    [InlineData("postgres:17", false, null)]
    [InlineData("example/mysql:8", false, "pbm up no longer generates the account")]
    public void Databases_that_the_next_deployment_treats_differently_are_named(string image, bool hasTarget, string? change)
    {
        const string Volume = "volume \"data\" {\ntype = \"host\"\nsource = \"data\"\n}";
        const string Database = """
            volume_mount {
              volume      = "data"
              destination = "/var/lib/postgresql/data"
            }
            template {
              destination = "secrets/password.env"
              data        = "PASSWORD=x"
            }
            """;
        var job = Job("shop", Volume, Database, image: image) with { Application = ApplicationKinds.Source };

        var findings = UpgradeRules.Check(new UpgradeSubject([job]) { HasBackupTarget = hasTarget }, ReleaseAge.Last);

        if (change is null) Assert.Empty(findings);
        else Assert.StartsWith(change, Assert.Single(findings).Change, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0.5.1719", "Last")]
    [InlineData("0.5.1550", "Last")]
    [InlineData("29e8d244", "Last")]
    [InlineData("0.4.1548", "Older")]
    [InlineData("ee61e63d", "Older")]
    [InlineData("0.6.1720", "Newer")]
    [InlineData("0.10.1", "Newer")]
    [InlineData("latest", "")]
    public void A_release_is_named_by_number_or_by_commit(string name, string age) => Assert.Equal(age, $"{LastRelease.AgeOf(name)}");

    [Theory]
    [InlineData("0.5.1719", 2, "job -namespace shop web, group \"g\", on one")]
    [InlineData("0.6.1720", 0, "None of the checked jobs and settings has a known difference")]
    [InlineData("0.4.1548", 2, "can be upgraded only from release 0.5.1719")]
    [InlineData("", 2, "The releases of the agents are unknown")]
    public async Task Only_changes_since_the_release_of_the_agent_are_shown(string version, int exitCode, string text)
    {
        await using var agent = await StartAgentAsync(version);

        var run = await agent.PbmAsync("operator", "upgrade", "check");

        Assert.Contains(text, run.Output, StringComparison.Ordinal);
        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains("GET /v1/job/web?namespace=shop", agent.Asked);
    }

    [Theory]
    [InlineData("nomad.hcl", "client { enabled = true }", "0.5.1719", "the configuration of -config")]
    [InlineData("nomad.hcl", "plugin \"raw_exec\" {\nconfig { enabled = true }\n}", "0.5.1719", "job -namespace shop web")]
    [InlineData("agent.hocon", "actors.data-dir = '/var/lib'", "0.6.1720", "agent.hocon:1: found '/var/lib'")]
    public async Task Settings_that_are_read_differently_are_named(string file, string configuration, string version, string place)
    {
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder.At(file), configuration);
        await using var agent = await StartAgentAsync(version);

        var run = await agent.PbmAsync("operator", "upgrade", "check", "-json", "-config", folder.At(file));

        Assert.Equal(2, run.ExitCode);
        using var result = JsonDocument.Parse(run.Output);
        Assert.Contains(place, result.RootElement.GetProperty("Findings")[0].GetProperty("Places")[0].GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0.5", "0.6.1720", "ready", "0.5.1719")]
    [InlineData("0.6.1720", "0.5.1719", "ready", "0.5.1719")]
    [InlineData("0.6.1720", "0.4.1548", "ready", "0.4.1548")]
    [InlineData("0.6.1720", "0.4.1548", "down", "0.6.1720")]
    public async Task During_an_upgrade_the_earliest_running_agent_counts(string otherServer, string node, string nodeStatus, string expected)
    {
        await using var agent = await StartAgentAsync("0.6.1720");
        agent.Answers("/v1/agent/members", MembersWith("0.6.1720", otherServer));
        agent.Answers("/v1/nodes", JsonSerializer.Serialize(new[] { new { Version = node, Status = nodeStatus } }));

        var run = await agent.PbmAsync("operator", "upgrade", "check", "-json");

        using var result = JsonDocument.Parse(run.Output);
        Assert.Equal(expected, result.RootElement.GetProperty("FromVersion").GetString());
    }

    private static void AssertChange(string? change, Job job)
    {
        var findings = UpgradeRules.Check(new UpgradeSubject([job]) { Running = Running }, ReleaseAge.Last);
        if (change is null) Assert.Empty(findings);
        else Assert.StartsWith(change, Assert.Single(findings).Change, StringComparison.Ordinal);
    }

    private static string MembersWith(params string[] builds) => JsonSerializer.Serialize(new
    {
        ServerRegion = "global",
        Members = builds.Select(build => new { Status = "alive", Tags = new { region = "global", build } }),
    });

    private static async Task<RecordedAgent> StartAgentAsync(string version) => (await RecordedAgent.StartAsync())
        .Answers("/v1/agent/members", MembersWith(version))
        .Answers("/v1/nodes", "[]")
        .Answers("/v1/jobs", """[{"ID": "web", "Namespace": "shop"}, {"ID": "purged", "Namespace": "shop"}]""")
        .Answers("/v1/allocations", """[{"JobID": "web", "Namespace": "shop", "TaskGroup": "g", "NodeName": "one", "ClientStatus": "running"}]""")
        .Answers("/v1/job/web", JsonSerializer.Serialize(Job("web", driver: "raw_exec") with { Namespace = "shop" }, JobJson.Default.Job));

    private static Job Job(string name, string group = "", string task = "", string driver = "docker", string image = "redis:7") => JobCanonicalizer.Canonicalize(JobFile.Parse($$"""
        job "{{name}}" {
          group "g" {
            {{group}}
            task "t" {
              driver = "{{driver}}"
              config { {{(driver == "docker" ? "image" : "command")}} = "{{image}}" }
              {{task}}
            }
          }
        }
        """).Job!);
}
