using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;
using Actors.JobSpec;
using JobSchema = Actors.State.Jobs.JobSchema;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The .NET programs of a compose file get what those of a solution get.</summary>
public sealed class ComposeDotnetSpecs : TestCompose
{
    private const string Project = "services:\n  api:\n    build: .\n    environment: { DB_PASSWORD: first }\n";

    private static readonly DotnetProgram Api = new() { IsAspNet = true, HasMigrations = true, Version = 10 };

    public ComposeDotnetSpecs() => Write("Dockerfile");

    [Fact]
    public void A_program_without_a_port_gets_keys() => Assert.Equal(1, KeysOf(Valid(Project, Built('a')).Job));

    [Fact]
    public void Migrations_run_in_the_group_that_can_read_the_secrets()
    {
        var group = Assert.Single(Valid(Project, Built('a', "migrate = true")).Job.TaskGroups);

        var migration = Assert.Single(group.Tasks, JobSchema.RunsHook);
        Assert.Equal("prestart", migration.Lifecycle?.Hook);
        Assert.Contains("DB_PASSWORD", Assert.Single(migration.Templates).Data, StringComparison.Ordinal);
    }

    [Fact]
    public void They_run_only_on_request() => Assert.False(JobSchema.HasHook(Valid(Project, Built('a')).Job));

    [Fact]
    public void A_prebuilt_image_cannot_migrate() =>
        AssertSays(Create("services:\n  api:\n    image: api\n", Target with { Settings = Built('a', "migrate = true").Settings }), "api cannot migrate");

    private static int KeysOf(Job job) => KeyRing.CountIn(job.TaskGroups[0].Tasks[0]);

    private static ComposeTarget Built(char digit, string setting = "")
    {
        var digest = "sha256:" + new string(digit, 64);
        var image = new StoredImage("default/shop-api", digest, [digest], 0, 0);
        return Target with
        {
            Settings = DeployFile.Parse($"service \"api\" {{ {setting} }}", DeployFile.Name).Settings!,
            Built = new Dictionary<string, StoredImage> { ["api"] = image },
            Dotnet = new Dictionary<string, DotnetProgram?> { ["api"] = Api },
            MigrationHook = image,
        };
    }
}
