using Actors.Journey.Fixtures;
using Actors.Testing;
using Actors.Testing.Machines;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Deployments;

public sealed class ReleaseTests(BaseImage dotnet, ReleaseRegion region, ITestOutputHelper log) : ReleaseCase(dotnet, region, log)
{
    [Fact]
    public async Task Under_writes_good_and_bad_releases_leave_a_site_that_works()
    {
        using var alerts = new AlertReceiver(Region.TestAddress);
        using var folder = new TemporaryFolder("webhook-");
        await File.WriteAllTextAsync(folder.At("url"), alerts.Url);
        using var app = await DeployAsync("desk", 8310);
        await app.PbmAsync($"alert set -format slack -interval 10s -url-file {folder.At("url")}");
        await using var visitors = new DeskVisitors(app.Sites);

        await ReleaseWellAsync(app, visitors);
        await FailOnOnePathAsync(app, visitors, alerts);
        await FailMigrationAsync(app, visitors);
        await FailHalfWayAsync(app, visitors);
        await app.PbmAsync("stop desk");
    }

    [Fact]
    public async Task Neither_an_outage_of_the_database_nor_a_dropped_column_is_rolled_back_and_undo_returns_the_values()
    {
        using var app = await DeployAsync("outage", 8320);
        await using var visitors = new DeskVisitors(app.Sites);
        app.WriteCode("second");
        await app.PbmAsync("up -yes");
        var database = (await Region.GetAsync("/v1/job/outage/allocations")).AsArray().First(allocation => (string?)allocation!["TaskGroup"] == "db");
        await app.PbmAsync($"alloc signal {database!["ID"]}");

        // Errors that count against a release lead to a verdict in less than a minute.
        for (var second = 0; second < 90; second++)
        {
            Assert.Equal("Pending", await ReadReleaseAsync("outage", "Verdict"));
            await Task.Delay(TimeSpan.FromSeconds(1));
        }

        Assert.InRange((await visitors.CountAsync()).Failures.Count, 5, int.MaxValue);
        Assert.Equal("second", await app.ReadAsync("/"));
        await Eventually.DespiteHttpErrors.BecomesAsync(() => app.ListAsync("/tickets"), rows => rows.Count > 0, "the database is back", Patience);

        var before = visitors.Written;
        app.AddMigration("1_DropText", DeskApp.DropText);
        app.WriteCode("third", "author", isReportBroken: true);
        Assert.Contains("breaking, because it drops the column tickets.text", await app.PbmAsync("up -yes -watch", exitCode: 1), StringComparison.Ordinal);
        Assert.Equal("Failing", await ReadReleaseAsync("outage", "Verdict"));
        Assert.Equal("third", await app.ReadAsync("/"));

        Assert.Contains("Choose -data or -keep-data", await app.PbmAsync("undo -yes", exitCode: 1), StringComparison.Ordinal);
        await app.PbmAsync("undo -yes -data");
        Assert.Equal("second", await app.ReadAsync("/"));
        Assert.Empty(before.Except(await app.ListAsync("/tickets")));
        await app.PbmAsync("stop outage");
    }

    [Fact]
    public async Task A_move_to_a_node_without_the_image_loses_no_request()
    {
        using var app = await DeployAsync("moving", 8360);
        await using var visitors = new DeskVisitors(app.Sites);

        await app.PbmAsync("volume move moving--web");

        var (failures, lost) = await MeasureAsync("a move", app, visitors);
        await AssertPulledAheadAsync("moving");
        Assert.Empty(failures);
        Assert.Empty(lost);
        Assert.Empty(visitors.Written.Except(await app.ListAsync("/uploads")));
        await app.PbmAsync("stop moving");
    }

    private async Task ReleaseWellAsync(DeskApp app, DeskVisitors visitors)
    {
        app.AddMigration("1_AddNote", DeskApp.AddNote);
        app.WriteCode("good");
        var output = await app.PbmAsync("up -yes");
        await AssertPulledAheadAsync("desk");
        await app.PbmAsync("job restart -yes -group web desk");

        var (failures, lost) = await MeasureAsync("a good release and a restart", app, visitors);
        Assert.Contains("1_AddNote: additive", output, StringComparison.Ordinal);
        Assert.Equal("good", await app.ReadAsync("/"));
        Assert.Empty(failures);
        Assert.Empty(lost);
    }

    private async Task FailOnOnePathAsync(DeskApp app, DeskVisitors visitors, AlertReceiver alerts)
    {
        app.WriteCode("broken", isReportBroken: true);
        await app.PbmAsync("up -yes -watch", exitCode: 1);

        var (_, lost) = await MeasureAsync("a release that answers one path with 500", app, visitors);
        Assert.Equal("good", await app.ReadAsync("/"));
        Assert.Empty(lost);
        var alert = await Eventually.BecomesAsync(() => Task.FromResult(alerts.Text), text => text.Contains("Rolled back"), "an alert arrives", Patience);
        Assert.Matches(@"\d+ of \d+ requests failed at service \S+, and 0 of \d+ before", alert);
    }

    private async Task FailMigrationAsync(DeskApp app, DeskVisitors visitors)
    {
        app.AddMigration("2_Unique", $"m.Sql(\"SELECT pg_sleep(10)\"); {DeskApp.UniquePriority}");
        app.WriteCode("never");
        var output = await app.PbmAsync("up -yes", exitCode: 1);
        app.RemoveMigration("2_Unique");

        var (failures, lost) = await MeasureAsync("a migration that fails", app, visitors);
        Assert.Contains("23505: could not create unique index", output, StringComparison.Ordinal);
        Assert.DoesNotContain("The database is newer", output, StringComparison.Ordinal);
        Assert.Equal("good", await app.ReadAsync("/"));
        Assert.Empty(failures);
        Assert.Empty(lost);
    }

    private async Task FailHalfWayAsync(DeskApp app, DeskVisitors visitors)
    {
        var before = visitors.Written;
        app.AddMigration("3_Rename", DeskApp.RenameText);
        app.AddMigration("4_Unique", DeskApp.UniquePriority);
        app.WriteCode("never", "title");
        var output = await app.PbmAsync("up -yes", exitCode: 1);
        Assert.Contains("3_Rename (renames the column tickets.text) was applied", output, StringComparison.Ordinal);
        Assert.Contains("pbm undo -data desk", output, StringComparison.Ordinal);

        await app.PbmAsync("undo -yes -data desk");

        var (_, lost) = await MeasureAsync("a migration that fails half way, and its undo", app, visitors);
        Assert.Equal("good", await app.ReadAsync("/"));
        Assert.Empty(lost.Intersect(before));
        Assert.Empty(visitors.Written.Except(await app.ListAsync("/uploads")));
        await app.AddTicketAsync(0);
    }
}
