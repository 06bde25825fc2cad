using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Model;
using Actors.JobSpec;
using JobSchema = Actors.State.Jobs.JobSchema;

namespace Actors.Aspire.Tests;

/// <summary>The projects of an AppHost get the rules and findings of a solution.</summary>
public sealed class FindingSpecs : TestApp
{
    private static readonly DotnetProgram Migrating = new() { HasMigrations = true, Version = 10, Packages = new HashSet<string> { "Npgsql" } };

    private readonly AppReport _report = new(ApplicationKinds.Aspire);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_printed_calls_end_their_findings(bool isFixed)
    {
        var api = AddProject("api").WithReference(Builder.AddPostgres("pg").AddDatabase("shop")).WithReference(Builder.AddConnectionString("crm"));
        if (isFixed)
        {
            api.WithActorsMigrations().WithActorsKeptFolders("/app").WithEnvironment("AllowedHosts", "*")
                .WithEnvironment("Mail__Password", Builder.AddParameter("mail-password", secret: true));
        }

        var settings = new Dictionary<string, string> { ["ConnectionStrings:Log"] = "Filename=a.db", ["AllowedHosts"] = "localhost", ["Mail:Password"] = "" };
        var job = await DeployAsync(Migrating with { Variables = settings });

        string[] calls =
        [
            ".WithActorsMigrations()",
            ".WithActorsKeptFolders(\"/app\")",
            ".WithEnvironment(\"Mail__Password\", builder.AddParameter(\"mail-password\", secret: true))",
            ".WithEnvironment(\"AllowedHosts\", \"*\")",
        ];
        Assert.Equal(isFixed ? [] : calls, _report.Findings.Select(finding => _report.Describe(finding).Split("AppHost: ")[1]));
        Assert.Equal(isFixed, job.TaskGroups.SelectMany(group => group.Tasks).Any(task => task.Name == "api-migrate"));
    }

    [Fact]
    public async Task A_new_application_migrates_after_its_database_and_before_its_projects()
    {
        AddProject("api").WithReference(Builder.AddPostgres("pg").AddDatabase("shop")).WaitFor(AddProject("login"));

        var job = await DeployAsync(Migrating with { MigratesItself = true, MigratesOnlyInDevelopment = true });

        var groups = job.TaskGroups.ToDictionary(group => group.Name);
        Assert.Equal(("pg", "login,api-migrate"), (groups["api-migrate"].Meta[GroupOrder.MetaKey], groups["api"].Meta[GroupOrder.MetaKey]));
        Assert.Equal("disable", groups["api"].Tasks[0].Env["PGGSSENCMODE"]);
        Assert.Empty(_report.Findings);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_project_that_runs_without_migrations_is_refused_until_a_printed_call_decides(bool? isOn)
    {
        Running = new Job { TaskGroups = [new TaskGroup { Name = "api" }] };
        var api = AddProject("api").WithReference(Builder.AddPostgres("pg").AddDatabase("shop"));
        if (isOn is null)
        {
            var refusal = await Assert.ThrowsAsync<DeployException>(() => DeployAsync(Migrating));
            Assert.Matches(@"WithActorsMigrations\(false\)\n.*WithActorsMigrations\(\)$", refusal.Message);
            return;
        }

        api.WithActorsMigrations(isOn.Value);
        Assert.Equal(isOn, (await DeployAsync(Migrating)).TaskGroups.Any(group => group.Name == "api-migrate"));
    }

    [Fact]
    public async Task A_project_does_not_lose_its_migrations_because_it_waits_for_a_one_off_resource()
    {
        var hook = new JobTask { Name = "api-migrate", Env = EquatableMap.Of((JobSchema.HookVariable, JobSchema.HookPath)) };
        Running = new Job { TaskGroups = [new TaskGroup { Name = "api" }, new TaskGroup { Name = hook.Name, Tasks = [hook] }] };
        AddProject("api").WithReference(Builder.AddPostgres("pg").AddDatabase("shop")).WaitForCompletion(AddProject("seed", isWeb: false));

        var refusal = await Assert.ThrowsAsync<DeployException>(() => DeployAsync(Migrating));

        Assert.EndsWith(".WithActorsMigrations()", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_external_database_is_not_migrated_unasked()
    {
        AddProject("api").WithReference(Builder.AddPostgres("pg").AddDatabase("shop")).WithReference(Builder.AddConnectionString("crm"));

        Assert.DoesNotContain((await DeployAsync(Migrating)).TaskGroups, group => group.Name == "api-migrate");
    }

    private async Task<Job> DeployAsync(DotnetProgram api)
    {
        var app = await MapAsync();
        app = app.WithPrograms(app.Built.Select(resource => Built(resource.Name, resource.Name == "api" ? api : new())));
        var model = app.Complete(new Dictionary<string, IReadOnlyList<string>>(), _report) with { MigrationHook = Built("hook", new()).Image };
        var job = app.Map(model, _report).Job;
        Assert.Empty(JobValidator.Validate(JobCanonicalizer.Canonicalize(job)));
        return job;
    }
}
