using Actors.Connection.Answers;
using Actors.Connection.Operations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Databases;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Deploy.Deploying;

/// <summary>Lets the region record a release, and prepare the way back from it.</summary>
internal sealed class RegionReleases(DeployTarget target, IDeploymentUser user)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>A pull that takes longer goes on when the new version starts.</summary>
    private const int MostPrefetches = 30;

    private ReleaseOperations Releases => target.Region.Releases;

    /// <summary>The user wants the data from before the migrations that the new version lacks.</summary>
    public bool AwaitsEarlierData { get; private set; }

    /// <summary>The job with the user's choice about breaking migrations that it lacks. Without a choice, the servers refuse it.</summary>
    /// <exception cref="DeployException">The data cannot be returned.</exception>
    public async Task<Job> ChooseDataAsync(Job job, Job? before)
    {
        var options = target.Options;
        var dropped = before is null ? [] : JobSchema.FindDropped(before, job);
        if (dropped.Count == 0 && options.ReturnsData)
            throw new DeployException("This version lacks no breaking migration of the running one, so -data has no effect. Use \"pbm undo -data\" instead.");
        if (dropped.Count == 0 || !(options.KeepsData || options.ReturnsData)) return job;

        var names = string.Join(", ", dropped);
        if (options.ReturnsData && dropped.Except((await FindAsync().ConfigureAwait(false))?.MarkedMigrations ?? []).Any())
            throw new DeployException($"The region has no backup from before {names}. Nothing was changed. To deploy on the present data, use -keep-data.");
        AwaitsEarlierData = options.ReturnsData;
        target.AddNote(AwaitsEarlierData
            ? $"The data returns to the moment before {names}. The job stops for that, and all later writes are lost."
            : $"The database keeps {names}, which this version lacks. It may fail on that schema.");
        return job with { Meta = JobSchema.KeptMigrations.With(job.Meta, dropped) };
    }

    /// <exception cref="DeployException">This commit was deployed and undone.</exception>
    public async Task CheckCommitAsync(SourceOrigin origin)
    {
        if (target.JobBefore is null || target.Options.Forces == true || !origin.IsCommitted) return;
        if ((await FindAsync().ConfigureAwait(false))?.UndoneCommits.Contains(origin.Commit) != true) return;
        var advice = target.Options.Forces is null ? "make a new commit" : "use -force";
        throw new DeployException($"Commit {origin.Commit} was deployed and then undone. Nothing was changed. To deploy it again, {advice}.");
    }

    /// <summary>Lets the nodes fetch the images, announces the release, and waits for the backups that its migrations need.</summary>
    /// <exception cref="DeployException">One of them cannot be made.</exception>
    public async Task BeginAsync(DeploymentPlan plan)
    {
        var request = new ReleaseRequest(plan.Document.Job) { Rollback = target.Options.RollsBack, SkipsMarks = target.Options.SkipsMarks };
        await PrefetchAsync(plan.Document.Job).ConfigureAwait(false);
        var release = await Releases.BeginAsync(request, target.Namespace, target.Cancellation).ConfigureAwait(false);
        while (release is { IsMarking: true })
        {
            await Task.Delay(Pause, target.Cancellation).ConfigureAwait(false);
            release = await FindAsync().ConfigureAwait(false);
        }

        if (release is { MarkProblem.Length: > 0 })
        {
            var advice = target.Options.Forces is null ? "" : " To migrate without a backup, use -skip-backup.";
            throw new DeployException($"{release.MarkProblem}. The migrations need that backup, so nothing was changed.{advice}");
        }

        var marked = release?.MarkedVolumes ?? [];
        if (target.JobBefore is null && marked.Count > 0)
            target.AddNote($"Backed up the existing data in {string.Join(", ", marked)} before the migrations. To list the backups: pbm volume status");
        if (plan.Migrations.Count == 0) return;
        if (marked.Count > 0)
            user.ShowMarks(marked);
        if (!target.Options.SkipsMarks && (marked.Count == 0 || JobSchema.VolumesOf(plan.Document.Job).Except(marked).Any()))
            target.AddNote(DescribeUnmarked(plan, marked));
    }

    /// <summary>The job with the archives of its databases.</summary>
    public async Task<Job> PlanArchivesAsync(Job job, IReadOnlyDictionary<string, BackupSettings> backups)
    {
        if (PostgresServer.Of(job).Count == 0) return job;
        return ArchivePlan.Apply(job, target.Running, backups, (await FindAsync().ConfigureAwait(false))?.Archives == true, target.AddNote);
    }

    /// <exception cref="DeployException">A database cannot have the standby that it asks for.</exception>
    public async Task CheckStandbysAsync(Job job)
    {
        if (!Standbys.IsAskedFor(job)) return;
        var release = await FindAsync().ConfigureAwait(false);
        var hasServers = StandbyCheck.CopiesFiles(job)
            ? release?.FileStandbys == true || StandbyCheck.CopiesFiles(target.JobBefore)
            : release?.Standbys == true || (target.JobBefore is { } before && Standbys.IsAskedFor(before));
        StandbyCheck.Run(job, hasServers);
    }

    /// <summary>Says that the database is newer than the version that runs, or "".</summary>
    public async Task<string> ReadSchemaNoteAsync() => (await FindAsync().ConfigureAwait(false))?.SchemaNote ?? "";

    private static string DescribeUnmarked(DeploymentPlan plan, IReadOnlyList<string> marked)
    {
        var volumes = JobSchema.VolumesOf(plan.Document.Job).Except(marked).ToList();
        return volumes.Count == 0
            ? "The job has no database of its own, so no backup is made before the migrations."
            : $"No backup of {string.Join(", ", volumes)} is made before the migrations, so \"pbm undo\" cannot restore that data. "
                + "To see why: pbm volume status";
    }

    // Before the marks, so that an undo loses fewer changes.
    private async Task PrefetchAsync(Job job)
    {
        if (target.JobBefore is null || job.TaskGroups.All(group => group.Volumes.Count == 0)) return;
        if (await FindAsync().ConfigureAwait(false) is null) return;
        for (var attempt = 0; attempt < MostPrefetches; attempt++)
        {
            if (await Releases.PrefetchAsync(job, target.Namespace, target.Cancellation).ConfigureAwait(false)) return;
        }
    }

    private Task<ApiRelease?> FindAsync() => Releases.FindAsync(target.JobId, target.Namespace, target.Cancellation);
}
