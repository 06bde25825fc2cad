using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.State.Jobs;
using Actors.State.Volumes;
using Xunit;

namespace Actors.State.Tests;

public sealed class UpgradeRuleSpecs
{
    private const string Migration = "1_PostgreSQL18";

    private readonly TestRegion _region = new();

    public UpgradeRuleSpecs()
    {
        var volume = new HostVolume { Id = $"{_region.NewId()}", Name = "rows", Namespace = JobId.DefaultNamespace, NodeId = $"{_region.AddNode()}" };
        _region.Send(new ApplyHostVolume(_region.Context(), volume));
        _region.Register(JobWith("postgres:17"));
        _region.Now += TimeSpan.FromMinutes(1);
    }

    private HostVolume Volume => _region.State.Operator.HostVolumes.Values.Single();

    private VolumeOperation Staged => VolumeOperations.New(Guid.Empty, VolumeOperationKind.Upgrade, [Volume], _region.Now) with
    {
        Upgrade = new DatabaseUpgrade("postgres:18", "/var/lib/postgresql") { Migration = Migration },
        Term = 1,
        IsExclusive = true,
        IsStaged = true,
    };

    [Fact]
    public void Only_the_version_with_its_migration_completes_an_upgrade()
    {
        _region.Register(JobWith("postgres:18"));
        Assert.False(UpgradeRules.IsRegistered(_region.State, Volume.With(Staged)));
        _region.Register(JobWith("postgres:18", Migration));
        Assert.True(UpgradeRules.IsRegistered(_region.State, Volume.With(Staged)));
        Assert.False(UpgradeRules.IsRegistered(_region.State, Volume.With(Staged with { IsStaged = false })));
    }

    [Fact]
    public void A_new_leader_continues_only_with_files_that_are_staged()
    {
        Assert.Equal(Staged with { Term = 2 }, VolumeOperations.TakeOver(Staged, 2, _region.Now));
        Assert.Null(VolumeOperations.TakeOver(Staged with { IsStaged = false }, 2, _region.Now));
    }

    [Fact]
    public void An_earlier_version_returns_only_with_the_earlier_data()
    {
        var mark = new VolumeBackup("mark", _region.Now.AddSeconds(-1), 1, TimeSpan.Zero, IsDump: false);
        Complete(Staged);
        _region.Now += TimeSpan.FromMinutes(1);
        _region.Register(JobWith("postgres:18", Migration));
        Complete(Staged with { Kind = VolumeOperationKind.Move });
        Complete(Staged with { Kind = VolumeOperationKind.Restore, Backup = mark with { At = _region.Now } });
        Assert.Contains("cannot open its files", Assert.IsType<CommandRefused>(Revert()).Message, StringComparison.Ordinal);

        Complete(Staged with { Kind = VolumeOperationKind.Restore, Backup = mark });
        Assert.IsType<JobChanged>(Revert());
    }

    [Fact]
    public void The_release_before_outlasts_any_number_of_stops_and_starts()
    {
        var id = TestRegion.IdOf(TestRegion.NewJob());
        _region.Send(new SetJobStability(_region.Context(), id, 0, Stable: true));
        for (var start = 0; start < 5; start++)
        {
            _region.Register(JobWith("postgres:18"));
            _region.Send(new SetJobStability(_region.Context(), id, _region.State.FindJob(id)!.Job.Version, Stable: true));
            _region.Send(new DeregisterJob(_region.Context(), id, Purge: false));
        }

        Assert.Equal([10UL, 9, 8, 7, 6, 5, 0], _region.State.FindJob(id)!.Versions.Select(version => version.Version));
    }

    private static Job JobWith(string image, params string[] migrations)
    {
        var job = TestRegion.NewJob();
        var task = job.TaskGroups[0].Tasks[0] with
        {
            Config = EquatableMap.Of(("image", ConfigValue.Of(image))),
            Meta = JobSchema.Migrations.With(EquatableMap<string>.Empty, [.. migrations.Select(id => new SchemaChange(id, "converts"))]),
            VolumeMounts = [new VolumeMount { Volume = "data", Destination = "/var/lib/postgresql" }],
        };
        var volumes = EquatableMap.Of(("data", new VolumeRequest { Type = "host", Source = "rows" }));
        return job with { TaskGroups = [job.TaskGroups[0] with { Tasks = [task], Volumes = volumes }] };
    }

    private void Complete(VolumeOperation operation) =>
        _region.Send(new ChangeVolumeData(_region.Context(), [Volume.With(operation).Complete(_region.State.NodeOf(Volume)!, _region.Now)]));

    private ICommandReply Revert() => _region.Send(new RevertJob(_region.Context(), TestRegion.IdOf(TestRegion.NewJob()), 0));
}
