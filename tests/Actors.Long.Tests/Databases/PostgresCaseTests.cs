using Actors.Journey.Fixtures;
using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Databases;

/// <summary>PostgreSQL as people set it up. The steps are in the script <c>postgres-cases</c>.</summary>
public sealed class PostgresCaseTests(ReleaseRegion region, ITestOutputHelper log) : IClassFixture<ReleaseRegion>
{
    [Theory]
    [InlineData("plain")]
    [InlineData("password-file")]
    [InlineData("user-file")]
    [InlineData("config archive")]
    [InlineData("logical cron port initdb password-file user-file config rules")]
    public Task Every_command_keeps_rows_roles_grants_and_settings(string setups) => RunAsync("journey", setups);

    [Theory]
    [InlineData("logical")]
    [InlineData("cron")]
    [InlineData("port")]
    [InlineData("initdb")]
    public Task Every_command_works_with_options_of_the_server(string setups) => RunAsync("journey", setups);

    [Theory]
    [InlineData("false", "no-init")]
    [InlineData("false", "later")]
    [InlineData("true", "extension")]
    [InlineData("true", "no-slots")]
    public Task A_backup_under_load_restores_with_restic_alone(string freezes, string setup) => RunAsync("in_place", freezes, setup);

    [Fact]
    public Task A_backup_that_loses_its_session_begins_again() => RunAsync("interrupted_backup");

    [Theory]
    [InlineData("false")]
    [InlineData("true")]
    public Task A_migration_needs_only_a_restore_point_if_the_log_covers_the_volume(string hasStandby) => RunAsync("migrations", hasStandby);

    [Fact]
    public Task A_migration_can_be_undone_although_the_target_had_lost_data_unnoticed() => RunAsync("migration_on_lost_data");

    [Fact]
    public Task A_backup_succeeds_after_the_target_has_lost_the_last_one() => RunAsync("lost_backup");

    [Fact]
    public Task A_backup_after_a_failed_verification_or_restore_uploads_what_the_target_has_lost() => RunAsync("lost_data");

    [Fact]
    public Task A_dropped_database_returns() => RunAsync("dropped_database");

    [Fact]
    public Task Deleted_rows_return_without_the_loss_of_later_ones() => RunAsync("deleted_rows");

    [Fact]
    public Task The_archive_continues_through_moves() => RunAsync("moves");

    [Fact]
    public Task Another_sort_order_is_refused_or_reported_and_can_be_converted() => RunAsync("sort_order");

    [Fact]
    public Task A_move_keeps_the_image_if_its_tag_sorts_differently_by_now() => RunAsync("moved_tag");

    [Theory]
    [InlineData("plain")]
    [InlineData("no-init")]
    public Task A_cancelled_load_leaves_the_server_as_it_was(string setup) => RunAsync("cancelled_load", setup);

    [Fact]
    public Task A_dump_of_another_server_brings_its_roles_only_if_it_loads() => RunAsync("foreign_dump");

    [Fact]
    public Task An_init_script_that_fails_ends_the_deployment() => RunAsync("init_script");

    [Fact]
    public Task Containers_have_limits_that_fit_a_database() => RunAsync("container_defaults");

    [Fact]
    public Task New_settings_get_a_backup_that_is_verified() => RunAsync("new_settings");

    [Fact]
    public Task A_week_of_archive_is_restored_within_a_gibibyte() => RunAsync("long_archive", $"{7 * 24 * 60}");

    private async Task RunAsync(params string[] arguments)
    {
        await Task.WhenAll(region.ImportPostgresAsync(), region.ImportLaterPostgresAsync(), region.ImportAlpinePostgresAsync());
        using var folder = new TemporaryFolder("postgres-case-");
        var machines = Enumerable.Range(0, ContainerRegion.Machines).ToList();
        var variables = new Dictionary<string, string>(region.User)
        {
            ["PBM"] = string.Join('\n', PbmProcess.CommandLineOf(["up"])[..^1]),
            ["ENGINES"] = string.Join(' ', machines.Select(region.Socket)),
            ["AGENTS"] = string.Join(' ', machines.Select(region.Data)),
            ["TARGETS"] = string.Join(' ', machines.Select(region.BackupTarget)),
            ["MAJOR"] = ReleaseRegion.PostgresVersion,
            ["LATER"] = ReleaseRegion.LaterVersion,
        };
        var script = Path.Combine(AppContext.BaseDirectory, "Scripts", "postgres-cases");
        await using var shell = PbmProcess.StartProgram("bash", [script, folder.Path, .. arguments], variables);
        var exitCode = await shell.EndAsync(TimeSpan.FromHours(1));
        log.WriteLine(shell.Output);
        Assert.Equal(0, exitCode);
    }
}
