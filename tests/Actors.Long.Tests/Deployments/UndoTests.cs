using Actors.Journey.Fixtures;
using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Deployments;

[Collection(Collections.Regions)]
public sealed class UndoTests(BaseImage dotnet, ReleaseRegion region, ITestOutputHelper log) : ReleaseCase(dotnet, region, log)
{
    private const string Earlier = "first on 20260101000000_First";
    private const string Later = "second on 20260101000001_DropText";

    private static readonly string[] Steps = ["Staging", "Switching", "Registering", "Starting", "Done", "Failed"];

    [Fact]
    public async Task Code_and_data_belong_together_when_the_leader_dies_at_each_step()
    {
        using var app = await DeployAsync("desk", 8330);
        await app.AddTicketAsync(1);
        app.AddMigration("1_DropText", DeskApp.DropText);
        app.WriteCode("second", "author");
        await app.PbmAsync("up -yes");
        using var done = new CancellationTokenSource();
        var seen = WatchSchemaAsync(app, done.Token);

        await app.PbmAsync("undo -yes -data -detach");
        foreach (var step in Steps[..4])
        {
            var leader = await Region.FindLeaderAsync();
            var found = await WaitForReleaseAsync("desk", "UndoStep", now => Array.IndexOf(Steps, now) >= Array.IndexOf(Steps, step));
            await Region.CrashAgentAsync(leader);
            Log.WriteLine($"=== killed the leader node-{leader} at {found}");
        }

        Assert.Equal("Done", await WaitForReleaseAsync("desk", "UndoStep", step => step is "Done" or "Failed"));
        await Eventually.DespiteHttpErrors.BecomesAsync(() => app.ReadAsync("/schema"), schema => schema == Earlier, "the first version answers", Patience);
        await done.CancelAsync();
        Assert.Empty((await seen).Except([Earlier, Later]));
        Assert.Equal([1], await app.ListAsync("/tickets"));
    }

    [Fact]
    public async Task Staging_gets_the_data_of_production_and_a_removed_application_can_be_restored()
    {
        using var app = await DeployAsync("shop", 8340);
        await app.AddTicketAsync(7);
        await app.PbmAsync("namespace apply staging");
        await app.PbmAsync("up -yes -env staging");

        await app.PbmAsync("refresh -yes -env staging -from production");
        Assert.Equal([7], await app.ListAsync("/tickets", ofStaging: true));
        Assert.Equal([7], await app.ListAsync("/uploads", ofStaging: true));
        var password = await app.PbmAsync("var get -item db_password nomad/jobs/shop");
        Assert.NotEqual(password, await app.PbmAsync("var get -item db_password -namespace staging nomad/jobs/shop"));

        await app.PbmAsync("remove -yes -env staging");
        Assert.Empty((await Region.GetAsync("/v1/volumes?type=host&namespace=staging")).AsArray());
        Assert.Empty((await Region.GetAsync("/v1/vars?namespace=staging")).AsArray());
        Assert.Equal([7], await app.ListAsync("/tickets"));

        await app.PbmAsync("remove -restore -namespace staging shop");
        await app.PbmAsync("up -yes -env staging");
        Assert.Equal([7], await app.ListAsync("/tickets", ofStaging: true));
        await app.PbmAsync("stop -namespace staging shop");
        await app.PbmAsync("stop shop");
    }

    [Fact]
    public async Task After_an_interrupted_migration_of_SQLite_the_earlier_version_starts_and_so_does_the_next()
    {
        using var app = await DeployAsync("notes", 8350, usesSqlite: true);
        await app.AddTicketAsync(1);
        app.AddMigration("1_Slow", $"Console.WriteLine(\"It begins\"); Thread.Sleep(TimeSpan.FromMinutes(9)); {DeskApp.AddNote}");
        await app.PbmAsync("up -yes -detach");
        await Eventually.BecomesAsync(
            async () => (await Region.GetAsync("/v1/jobs/logs?job=notes&search=begins")).ToJsonString(),
            found => found.Contains("It begins", StringComparison.Ordinal),
            "the migration holds its lock",
            Patience);

        await app.PbmAsync($"deployment fail -detach {(await Region.GetAsync("/v1/job/notes/deployment"))["ID"]}");
        await Eventually.DespiteHttpErrors.BecomesAsync(() => app.ReadAsync("/schema"), schema => schema == Earlier, "the first version answers", Patience);

        app.AddMigration("1_Slow", DeskApp.AddNote);
        await app.PbmAsync("up -yes");
        Assert.Equal("first on 20260101000001_Slow", await app.ReadAsync("/schema"));
        Assert.Equal([1], await app.ListAsync("/tickets"));
        await app.PbmAsync("stop notes");
    }

    /// <returns>The pairs of code and schema that have answered.</returns>
    private static async Task<HashSet<string>> WatchSchemaAsync(DeskApp app, CancellationToken done)
    {
        var seen = new HashSet<string>();
        while (!done.IsCancellationRequested)
        {
            try
            {
                seen.Add(await app.ReadAsync("/schema"));
            }
            catch (HttpRequestException)
            {
                // The site pauses.
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200), CancellationToken.None);
        }

        return seen;
    }
}
