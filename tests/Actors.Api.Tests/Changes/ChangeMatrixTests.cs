using Actors.Contracts.Jobs;
using Actors.Server.Releases;
using Actors.Server.Variables;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Api.Tests.Changes;

/// <summary>Every kind of change meets every other one, each set-up, a stop, a purge and a cancellation.</summary>
public sealed class ChangeMatrixTests(ChangeHost host) : IClassFixture<ChangeHost>
{
    /// <summary>A client runs a load, which <see cref="LoadChangeTests"/> covers.</summary>
    private static readonly AppChangeKind[] RunByRegion = [.. Enum.GetValues<AppChangeKind>().Except([AppChangeKind.Load])];

    public static TheoryData<AppChangeKind> Kinds => [.. RunByRegion];

    public static TheoryData<AppChangeKind, AppChangeKind> Pairs => KindsWith(RunByRegion);

    public static TheoryData<AppChangeKind, ShopSetUp> SetUps => KindsWith([.. Enum.GetValues<ShopSetUp>().Except([ShopSetUp.NoTarget])]);

    [Theory]
    [MemberData(nameof(SetUps))]
    public async Task A_change_succeeds_although_its_runner_dies_after_each_write(AppChangeKind kind, ShopSetUp setUp)
    {
        var shop = await ChangingShop.StartAsync(host, setUp);

        await shop.BeginAsync(kind);
        await shop.SettleAsync();

        await AssertDoneAsync(shop, kind);
        AssertWhole(shop);
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task A_second_change_is_refused_in_each_step_of_the_first_and_afterwards_ends_or_changes_nothing(AppChangeKind first, AppChangeKind second)
    {
        var shop = await ChangingShop.StartAsync(host);
        await shop.BeginAsync(first);
        while (shop.Job?.RunningChange is not null)
        {
            Assert.Contains($"The {first.Noun()} of job shop, begun by Bootstrap Token, is still running", await shop.TryBeginAsync(second));
            await RunToNextPhaseAsync(shop);
        }

        await shop.SettleAsync();
        var index = shop.State.Index;
        var refusal = await shop.TryBeginAsync(second);
        await shop.SettleAsync();

        if (refusal is not null) Assert.Equal(index, shop.State.Index);
        Assert.Null(shop.Job?.LatestChange!.Problem);
        AssertWhole(shop);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task The_other_ways_to_a_version_or_to_other_data_are_refused_meanwhile(AppChangeKind kind)
    {
        var shop = await ChangingShop.StartAsync(host);
        await shop.BeginAsync(kind);

        string?[] refusals =
        [
            await shop.TryAsync(HttpMethod.Put, "jobs", shop.Define("")),
            await shop.TryAsync(HttpMethod.Put, "job/shop/revert", """{"JobID": "shop", "JobVersion": 0}"""),
            await shop.TryAsync(HttpMethod.Put, $"volume/host/{shop.Database.Id}/restore"),
            await shop.TryAsync(HttpMethod.Put, "ingress/pause/shop"),
            await shop.TryAsync(HttpMethod.Delete, "job/shop/parts"),
        ];

        Assert.All(refusals, refusal => Assert.Contains($"The {kind.Noun()} of job shop", refusal));
        await shop.PutAsync("job/shop/evaluate", """{"JobID": "shop", "EvalOptions": {"ForceReschedule": true}}""");
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task A_stop_in_any_phase_lasts_and_the_next_start_fits_the_data(AppChangeKind kind) => InEachPhaseAsync(kind, async shop =>
    {
        Assert.Null(await shop.TryAsync(HttpMethod.Delete, "job/shop"));
        await shop.SettleAsync();
        if (kind == AppChangeKind.Remove) return;

        Assert.True(shop.Job!.Job.Stop);
        var latest = shop.Job.Versions.First(version => version.Stop != true).Version;
        await shop.PutAsync("job/shop/revert", $$"""{"JobID": "shop", "JobVersion": {{latest}} }""");
    });

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task A_purge_in_any_phase_leaves_no_operation_behind(AppChangeKind kind) => InEachPhaseAsync(kind, async shop =>
        Assert.Equal(kind == AppChangeKind.Remove, await shop.TryAsync(HttpMethod.Delete, "job/shop?purge=true") is not null));

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task A_cancellation_in_any_phase_takes_everything_back_or_nothing(AppChangeKind kind) => InEachPhaseAsync(kind, async shop =>
    {
        var files = new SimulatedFiles("shop", "postgres:17", ["1_First", "2_Drop"]);
        var wasWaiting = shop.Change.Phase == AppChangePhase.Starting;
        var refusal = await shop.TryAsync(HttpMethod.Delete, "changes/shop");
        await shop.SettleAsync();

        if (refusal is not null)
            await AssertDoneAsync(shop, kind);
        else if (!wasWaiting)
            Assert.Equal((files, "first", true), (shop.Files, shop.Password, shop.Change.IsCancelled));
    });

    /// <summary>Nothing is left of the change, and the job runs on the data that belongs to it.</summary>
    internal static void AssertWhole(ChangingShop shop)
    {
        Assert.All(shop.State.Operator.HostVolumes.Values, volume => Assert.Null(volume.Data?.Operation));
        Assert.Empty(RegionRecords.NamesIn(shop.State, "change/"));
        Assert.Empty(shop.State.SkippedEvents);
        if (shop.Job is not { Job: var job }) return;
        var running = shop.State.AllocationsOfJob(ChangingShop.Id).Where(allocation => !allocation.Terminal);
        Assert.Equal(["db", "web"], running.Select(allocation => allocation.TaskGroup).Order());
        Assert.Equal(job.TaskGroups[0].Tasks[0].Config["image"].AsString(), shop.Files.Image);
        Assert.Equal(JobSchema.Migrations.Read(job.TaskGroups[1].Tasks[0].Meta).Select(migration => migration.Id), shop.Files.Migrations);
    }

    private static async Task AssertDoneAsync(ChangingShop shop, AppChangeKind kind)
    {
        Assert.Null(shop.Job?.LatestChange!.Problem);
        switch (kind)
        {
            case AppChangeKind.Undo:
                Assert.Equal(["1_First"], shop.Files.Migrations);
                break;
            case AppChangeKind.Refresh:
                Assert.Equal(("live", "live"), (shop.Files.Rows, shop.Node.Files["shop--web"].Rows));
                break;
            case AppChangeKind.Password:
                Assert.NotEqual("first", shop.Password);
                break;
            case AppChangeKind.Backup:
                Assert.Equal("""["shop--db"]""", (await shop.GetAsync("job/shop/release"))["MarkedVolumes"]!.ToJsonString());
                break;
            case AppChangeKind.Upgrade:
                Assert.Equal("postgres:18", shop.Files.Image);
                break;
            default:
                AssertRemoved(shop);
                break;
        }
    }

    private static void AssertRemoved(ChangingShop shop)
    {
        Assert.Null(shop.Job);
        Assert.Null(shop.State.Operator.Variables.Find("team", "nomad/jobs/shop"));
        Assert.Equal(["live--db", "live--web"], shop.State.Operator.HostVolumes.Values.Select(volume => volume.Name).Order());
        var removed = shop.Get<RegionRecords>().Find(shop.State, RemovedApp.KeyOf(ChangingShop.Id))!;
        Assert.Equal([false, false], removed.ReadVolumes().Select(volume => volume.LastBackup()!.IsDump));
        Assert.Equal("first", Assert.Single(removed.Variables).Items["db_password"]);
    }

    private async Task InEachPhaseAsync(AppChangeKind kind, Func<ChangingShop, Task> interfere)
    {
        for (var phases = 0; ; phases++)
        {
            var shop = await ChangingShop.StartAsync(host);
            await shop.BeginAsync(kind);
            for (var passed = 0; passed < phases; passed++) await RunToNextPhaseAsync(shop);
            if (shop.Job?.RunningChange is not { } change) return;

            // These phases have effects before their end.
            if (change.Phase is AppChangePhase.Staging or AppChangePhase.Stopping) await shop.StepAsync();
            await interfere(shop);
            await shop.SettleAsync();
            AssertWhole(shop);
        }
    }

    private static Task RunToNextPhaseAsync(ChangingShop shop)
    {
        var phase = shop.Change.Phase;
        return shop.RunUntilAsync(() => shop.Job?.RunningChange?.Phase != phase);
    }

    private static TheoryData<AppChangeKind, T> KindsWith<T>(T[] others)
    {
        var cases = new TheoryData<AppChangeKind, T>();
        foreach (var kind in RunByRegion)
        {
            foreach (var other in others) cases.Add(kind, other);
        }

        return cases;
    }
}
