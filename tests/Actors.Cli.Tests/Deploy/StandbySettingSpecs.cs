using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Databases;
using Actors.JobSpec;
using Actors.State.Volumes;

namespace Actors.Cli.Tests.Deploy;

public sealed class StandbySettingSpecs : TestCompose
{
    private const string Rows = "rows:/var/lib/postgresql/data";

    [Fact]
    public void A_compose_file_asks_for_a_standby_and_the_settings_file_wins()
    {
        var off = DeployFile.Parse("service \"db\" { standby = false }", DeployFile.Name).Settings!;

        Assert.True(Standbys.IsAskedFor(JobOf("postgres:17", Rows)));
        Assert.False(Standbys.IsAskedFor(Valid(With("postgres:17", Rows), Target with { Settings = off }).Job!));
        StandbyCheck.Run(JobOf("postgres:17", Rows), hasServers: true);
    }

    [Theory]
    [InlineData("postgres:17", Rows, false, "a region with 3 servers")]
    [InlineData("postgres:12", Rows, true, "PostgreSQL 13 or later")]
    [InlineData("postgres:17", Rows + ", 'more:/tablespace'", true, "only one volume")]
    [InlineData("redis:7", "rows:/data", true, "Only a PostgreSQL")]
    public void A_standby_that_cannot_work_is_refused(string image, string volumes, bool hasServers, string reason)
    {
        var refusal = Assert.Throws<DeployException>(() => StandbyCheck.Run(JobOf(image, volumes), hasServers));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("90s", "1m30s")]
    [InlineData("10s", null)]
    [InlineData("soon", null)]
    public void Any_volume_has_a_standby_with_an_allowed_loss(string text, string? expected)
    {
        var settings = DeployFile.Parse($"service \"db\" {{ standby = \"{text}\" }}", DeployFile.Name).Settings;
        var job = settings is null ? null : Valid(With("redis:7", "rows:/data"), Target with { Settings = settings }).Job;

        Assert.Equal(expected, job?.TaskGroups[0].Tasks.Single(Standbys.IsAskedFor).Meta[TaskMeta.VolumeStandby]);
    }

    [Theory]
    [InlineData("confined = true", false)]
    [InlineData("confined = false", true)]
    [InlineData("confined = true\nservice \"db\" { standby = \"1m\" }", true)]
    public void A_confined_environment_has_only_the_standbys_that_it_asks_for(string environment, bool hasStandby)
    {
        var file = DeployFile.Parse($"environment \"staging\" {{\nnamespace = \"staging\"\n{environment}\n}}", DeployFile.Name).Settings!;

        var job = StandbyCheck.WithoutInherited(JobOf("postgres:17", Rows), file.In(file.Environments["staging"]));

        Assert.Equal(hasStandby, Standbys.IsAskedFor(job));
    }

    [Theory]
    [InlineData("x-stanby: 1m", "", "x-stanby has no effect here; write x-standby in a service")]
    [InlineData("x-backup: {}", "", "x-backup has no effect here; write x-backup in a volume")]
    [InlineData("", "x-standby: 1m", "x-standby has no effect here; write x-standby in a service")]
    public void A_misspelled_or_misplaced_extension_gets_a_note(string ofService, string ofVolume, string note) =>
        AssertSays(Valid($"services:\n  db:\n    image: redis:7\n    volumes: [rows:/data]\n    {ofService}\nvolumes:\n  rows: {{ {ofVolume} }}"), note);

    private static string With(string image, string volumes) =>
        $"services:\n  db:\n    image: {image}\n    volumes: [{volumes}]\n    x-standby: true\nvolumes:\n  rows:\n  more:";

    private Job JobOf(string image, string volumes) => Valid(With(image, volumes)).Job!;
}
