using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy;
using Actors.Deploy.Model;
using Actors.Deploy.Source;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

/// <summary>What SQL Server gets from a compose file. <c>GroupSpecs</c> has Aspire.</summary>
public sealed class SqlServerSpecs : TestCompose
{
    private const string Image = "mcr.microsoft.com/mssql/server:2022-latest";
    private const string Accepted = "environment: { ACCEPT_EULA: Y }";

    [Theory]
    [InlineData("docker", "", 2560, null, "2048")]
    [InlineData("podman", "", 2560, null, "2048")]
    [InlineData("docker", "mem_reservation: 512m", 2560, null, "2048")]
    [InlineData("docker", "mem_reservation: 5000m", 5000, null, "4000")]
    [InlineData("docker", "mem_limit: 2g", 2048, null, "1638")]
    [InlineData("docker", "deploy: { resources: { limits: { memory: 5000m } } }", 2560, "5000", "4000")]
    public void It_reserves_enough_and_is_told_its_limit(string driver, string memory, int reserved, string? hardLimit, string told)
    {
        var group = Valid(Server($"{Accepted}, {memory}"), Target with { Driver = driver }).Job.TaskGroups[0];

        var task = group.Tasks[0];
        Assert.Equal((reserved, told), (task.Resources!.MemoryMb, task.Env["MSSQL_MEMORY_LIMIT_MB"]));
        Assert.Equal(hardLimit, task.Config.GetValueOrDefault("memory_hard_limit")?.ToText());
        Assert.Contains(group.Constraints, constraint => constraint.RightTarget == "amd64");
    }

    [Theory]
    [InlineData("", "lacks ACCEPT_EULA")]
    [InlineData("environment: { ACCEPT_EULA: '${EMPTY}' }", "lacks ACCEPT_EULA")]
    public void A_server_that_would_not_start_is_refused_in_its_line(string settings, string expected)
    {
        var error = Assert.Single(Create(Server(settings)).Problems, problem => problem.Severity == DiagnosticSeverity.Error);

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        Assert.Equal(2, error.Span?.Line);
    }

    [Fact]
    public void A_new_server_gets_a_login_check_and_a_start_script_and_keeps_them()
    {
        var job = Valid(Server(Accepted)).Job;

        var group = job.TaskGroups[0];
        Assert.Contains(group.Services[0].Checks, check => check.Name == "login");
        Assert.Contains("entrypoint", group.Tasks[0].Config.Keys);
        Assert.Contains(VolumeWriters.MetaKey, group.Meta.Keys);
        Assert.Equal(job, Valid(Server(Accepted), Target with { Running = new(Stored(JobHcl.Write(job))) }).Job);
    }

    [Fact]
    public void A_limit_below_the_minimum_is_deployed_with_a_note() => Assert.Contains(
        Valid(Server($"{Accepted}, mem_limit: 1g")).Report.Notes, note => note.Contains("is limited to 1024 MB", StringComparison.Ordinal));

    [Theory]
    [InlineData("entrypoint: [/opt/mssql-tools18/bin/sqlcmd, -i, /init.sql]")]
    [InlineData("command: sh /init.sh")]
    public void A_service_that_has_the_image_for_its_tools_is_left_alone(string settings) =>
        Assert.Equal(256, Valid(Server(settings)).Job.TaskGroups[0].Tasks[0].Resources!.MemoryMb);

    [Theory]
    [InlineData("", "SQL Server Developer", true)]
    [InlineData("MSSQL_PID: StandardDeveloper", "SQL Server StandardDeveloper", true)]
    [InlineData("MSSQL_PID: Express", "SQL Server Express, free", false)]
    [InlineData("MSSQL_PID: Standard", "SQL Server Standard, which needs a licence", false)]
    [InlineData("MSSQL_PID: 11111-22222-33333-44444-55555", "SQL Server in the edition that MSSQL_PID stands for", false)]
    public void The_plan_names_the_edition(string edition, string expected, bool isUnlicensed)
    {
        var report = Valid(Server($"environment: {{ ACCEPT_EULA: Y, {edition} }}")).Report;

        Assert.StartsWith($"db: {expected}", Assert.Single(report.Found), StringComparison.Ordinal);
        Assert.Equal(isUnlicensed, report.Notes.Any(note => note.Contains("not licensed for production", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(true, false, null, 1)]
    [InlineData(false, false, null, null)]
    [InlineData(false, true, null, 1)]
    [InlineData(true, true, 6, 6)]
    public void A_new_database_is_backed_up_hourly_unless_it_names_an_interval(bool isNew, bool hasSettings, int? hours, int? expected)
    {
        var job = JobFile.Parse(JobHcl.Write(Valid(Server(Accepted)).Job)).Job!;
        var volume = job.TaskGroups[0].Volumes.Keys.Single();
        Dictionary<string, BackupSettings> given = hasSettings ? new() { [volume] = new() { Interval = TimeSpan.FromHours(1) * hours } } : [];

        var planned = SqlServerRules.PlanBackups(job, given, _ => isNew, _ => { });

        Assert.Equal(TimeSpan.FromHours(1) * expected, planned.GetValueOrDefault(volume)?.Interval);
    }

    private static string Server(string settings) => $"services:\n  db: {{ image: '{Image}', {settings} }}";

    private static Job Stored(string text) => JobCanonicalizer.Canonicalize(JobFile.Parse(text).Job!);

    public sealed class InSolution : TestSource
    {
        [Fact]
        public void It_gets_the_same_as_from_a_compose_file()
        {
            var group = Map(Target($"service \"db\" {{\n image = \"{Image}\"\n env {{ ACCEPT_EULA = \"Y\" }}\n}}"), Web())
                .TaskGroups.Single(found => found.Name == "db");

            Assert.Equal((2560, "2048"), (group.Tasks[0].Resources!.MemoryMb, group.Tasks[0].Env["MSSQL_MEMORY_LIMIT_MB"]));
            Assert.Equal("amd64", Assert.Single(group.Constraints).RightTarget);
            Assert.Contains(Report.Notes, note => note.Contains("not licensed for production", StringComparison.Ordinal));
        }

        [Fact]
        public void A_missing_consent_is_refused_without_a_build()
        {
            var services = new Dictionary<string, ServiceSettings> { ["db"] = new() { Image = Image, Env = EquatableMap<string>.Empty } };

            Assert.EndsWith("ACCEPT_EULA to \"Y\".", Assert.Throws<DeployException>(() => ImageServices.Check(services)).Message,
                StringComparison.Ordinal);
        }
    }
}
