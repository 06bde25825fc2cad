using System.Globalization;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Contracts.Volumes;
using Actors.Operations.Changes;
using Actors.Operations.Secrets;
using Actors.Scheduling.Reconciliation;
using Actors.State;
using Actors.State.Access;
using Actors.State.Jobs;
using Actors.State.Variables;
using Actors.State.Volumes;

namespace Actors.Operations.Releases;

/// <param name="Secrets">Changed secrets get their earlier values.</param>
public sealed record UndoChoice(DataChoice Data, bool Secrets);

/// <summary>What undoing the latest release of a job does to its code, its secrets and its data.</summary>
public sealed class UndoPlan
{
    private readonly RegionState _state;
    private readonly JobState _job;
    private readonly ReleaseRecord _record;
    private readonly SecretLedger? _ledger;
    private readonly DateTimeOffset _now;
    private readonly List<SecretValues> _changed;

    /// <param name="record">In step with the job.</param>
    /// <param name="secrets">The job's variables now.</param>
    /// <param name="overridesVerdicts">A version that was judged as failing can be the target.</param>
    /// <param name="ledger">Null if the job has none.</param>
    /// <param name="keepsCode">The job keeps its version, and the plan undoes the release whose migrations that version lacks.</param>
    public UndoPlan(
        RegionState state, JobState job, ReleaseRecord record, IReadOnlyList<SecretValues> secrets, DateTimeOffset now,
        bool overridesVerdicts = false, SecretLedger? ledger = null, bool keepsCode = false)
    {
        _ledger = ledger;
        _state = state;
        _job = job;
        _record = record;
        _now = now;
        Release = record.Latest!.IsReplaced && record.Current!.Verdict == ReleaseVerdict.Failing ? record.Current : record.Latest;
        if (keepsCode) Release = (NewerSchema.Than(job.Job, record, job).Origin ?? Release) with { IsReplaced = true };
        Target = Release.IsReplaced ? job.Job : FindPrevious(overridesVerdicts);
        Schema = Target is null ? new NewerSchema([], IsCertain: true, Origin: null) : NewerSchema.Than(Target, record, job);
        var earlierSecrets = EarlierSecrets().Where(earlier => earlier.Path != DeployedSecrets.PathOf(job.Id.Id));
        _changed = [.. earlierSecrets.Select(earlier => Changed(earlier, secrets)).Where(changed => changed.Items.Count > 0)];
    }

    public JobRelease Release { get; }

    /// <summary>The version that runs afterwards; null: there is none.</summary>
    public Job? Target { get; }

    public NewerSchema Schema { get; }

    /// <summary>Says which volumes the earlier version does not use; null if it uses all.</summary>
    public string? LeftData => Target is null ? null : DataGuard.DescribeLeftData(_job.Job, Target);

    /// <summary>Why the data cannot be returned; null: it can.</summary>
    public string? DataObstacle
    {
        get
        {
            if (Schema.Changes.Count == 0) return $"Version {Release.Version} has left no change in the schema";
            if (Marks.Count == 0) return "No backup was made before its migrations";
            if (Marks.FirstOrDefault(mark => BackupOf(mark) is { IsDump: true }) is { } dumped)
                return $"The backup of {dumped.Volume} from before its migrations is a dump. Restore it with -as, and load it with: pbm db load";
            if (Marks.FirstOrDefault(mark => !Exists(mark)) is { } lost)
                return $"The backup of {lost.Volume} from before its migrations does not exist any more";
            var cut = Marks.FirstOrDefault(mark => mark.Point is { } point && !RestorePoints.IsReachable(VolumeOf(mark)!, BackupOf(mark)!.Wal!, point));
            return cut is null ? null : $"The WAL archive of {cut.Volume} no longer reaches back to before its migrations";
        }
    }

    private IReadOnlyList<DataMark> Marks => Schema.Origin?.Marks ?? [];

    private string JobArgument => ShellWord.InNamespace(_job.Id.Namespace, _job.Id.Id);

    private string RevertAdvice => $"For \"pbm job revert\", choose a version from: pbm job history {JobArgument}";

    /// <summary>Why it cannot be done like this; null: it can.</summary>
    public string? FindObstacle(UndoChoice choice)
    {
        if (_record.WhyBusy(_job) is { } busy) return busy;
        if (AppChangeRules.WhyStopped(_job) is { } stopped) return stopped;
        if (Target is null) return $"The region has no earlier version than {_record.Current!.Version} that has worked. {RevertAdvice}";
        if (choice.Data == DataChoice.Return && DataObstacle is { } obstacle) return obstacle;
        if (choice.Data == DataChoice.None && Schema.IsBreaking) return DataObstacle is null ? "Choose -data or -keep-data" : "Confirm that with -keep-data";
        if (FindOlderDatabase(choice) is { } database) return database;
        var changesNothing = Release.IsReplaced && choice.Data == DataChoice.None && ReturnedSecrets(choice).Count == 0;
        if (changesNothing) return $"Version {Release.Version} does not run any more. {RevertAdvice}";
        return Rehearse(ToOrder(choice));
    }

    public ChangePlan ToPlan(UndoChoice choice)
    {
        if (FindObstacle(choice) is { } obstacle) return ChangePlan.Refuse(obstacle) with { Lines = Describe(choice) };
        var order = ToOrder(choice);
        return new ChangePlan(order)
        {
            Lines = Describe(choice),
            Rights =
            [
                Requirement.InNamespace(_job.Id.Namespace, Capabilities.SubmitJob, Capabilities.RevertJob),
                .. MessageRequirements.OfCsi(_job.Id.Namespace, _job.FindVersion(order.Target) ?? _job.Job),
                .. order.Restores.Select(_ => Requirement.InNamespace(_job.Id.Namespace, Capabilities.HostVolumeWrite)),
                .. order.Secrets.Select(values => Requirement.OfVariable(_job.Id.Namespace, values.Path, Capabilities.Write)),
            ],
        };
    }

    public UndoOrder ToOrder(UndoChoice choice)
    {
        var marks = choice.Data == DataChoice.Return ? Marks : [];
        return new UndoOrder(Release.Version, Target!.Version)
        {
            Data = choice.Data,
            DataRelease = Schema.Origin?.Version ?? Release.Version,
            Restores = [.. marks.Select(RestoreOf)],
            Secrets = ReturnedSecrets(choice),
        };
    }

    /// <summary>A topic and its sentences, for code, secrets and data.</summary>
    public IReadOnlyList<(string Topic, string Text)> Describe(UndoChoice choice) => Target is null ? [] :
    [
        ("Code", DescribeCode(Target)),
        .. DescribeVerdict(Target).Select(text => ("Warning", text)),
        .. DescribeRestarts(Target).Select(text => ("Code", text)),
        .. DescribeCounts(Target).Select(text => ("Code", text)),
        ("Secrets", DescribeSecrets(choice)),
        .. DescribeData(choice).Select(text => ("Data", text)),
    ];

    /// <summary>The newest version with other code that has worked, or any if the job has no deployments to tell.</summary>
    private Job? FindPrevious(bool overridesVerdicts)
    {
        bool HasFailed(Job version) => _record.FindFailure(_job, version) is not null;
        var earlier = EarlierVersions().Where(version => overridesVerdicts || !HasFailed(version)).ToList();

        // A verdict takes the stable mark from a version whose deployment has succeeded.
        var deployed = earlier.Find(version => version.Stable == true || HasFailed(version));
        return deployed ?? (_job.Job.Type == JobTypes.Service ? null : earlier.FirstOrDefault());
    }

    private IEnumerable<Job> EarlierVersions() => _job.Versions.Where(version => version.Stop != true && !JobDecisions.IsSameRelease(version, _job.Job));

    private string? Rehearse(UndoOrder order)
    {
        if (order.Secrets.FirstOrDefault(values => _state.Operator.Variables.Find(_job.Id.Namespace, values.Path)?.Lock is not null) is { } locked)
            return $"The variable {locked.Path} is locked";
        List<HostVolume> staged = [];
        foreach (var restore in order.Restores)
        {
            var (planned, problem) = VolumeSteps.Rehearse(VolumeSteps.OrderOf(_state, restore), _state, _state.FindVolume(restore.VolumeId)!, _now);
            if (planned.Count == 0) return problem;
            staged.AddRange(planned);
        }

        return order.RehearseRevert(_state, _job, staged, _now);
    }

    private static SecretValues Changed(SecretValues earlier, IReadOnlyList<SecretValues> now)
    {
        var current = now.FirstOrDefault(values => values.Path == earlier.Path)?.Items;
        var changed = earlier.Items.Where(item => current?.GetValueOrDefault(item.Key) != item.Value);
        return earlier with { Items = changed.Where(item => !item.Key.StartsWith(SecretTracking.KeyRingItem, StringComparison.Ordinal)).ToDictionary() };
    }

    private static string NameOf(JobTask task) => (task.Config.GetValueOrDefault("image")?.AsString() ?? "").Split('@')[0];

    // The node guards the sort order of PostgreSQL. Other databases cannot always return to an earlier patch.
    private static bool HaveSameFormat(string image, string other) => image == other
        || (DatabaseVersion.OfTag(image) is { Product: DatabaseVersion.Postgres } version && version == DatabaseVersion.OfTag(other));

    private static string KeysOf(IEnumerable<SecretValues> all) => string.Join(", ", all.SelectMany(values => values.Items.Keys).Distinct());

    private PlannedRestore RestoreOf(DataMark mark) =>
        new(mark.VolumeId, mark.Volume, VolumeOf(mark)!.Generation, mark.BackupId) { Point = mark.Point, CopyGeneration = mark.CopyGeneration };

    private bool Exists(DataMark mark) => mark.CopyGeneration is { } generation
        ? VolumeOf(mark) is { } volume && _state.CopiesOf(volume).Any(found => found.Copy.Generation == generation)
        : BackupOf(mark) is { IsMissing: false };

    private HostVolume? VolumeOf(DataMark mark) => _state.Operator.HostVolumes.GetValueOrDefault(mark.VolumeId);

    private VolumeBackup? BackupOf(DataMark mark) => VolumeOf(mark)?.Data?.Backups.FirstOrDefault(backup => backup.Id == mark.BackupId);

    private IReadOnlyList<SecretValues> EarlierSecrets()
    {
        bool IsOfTarget(JobRelease release) => _job.FindVersion(release.Version) is { } version && JobDecisions.IsSameRelease(version, Target!);
        if (Target is null) return [];

        // The history may have dropped the release's own version, and kept one that a revert or a start has made of it.
        var origin = _record.Releases.FirstOrDefault(IsOfTarget) ?? NewerSchema.FindReleasesOf(Target, _record, _job).FirstOrDefault();
        if (origin is null) return [];

        // A release records the values that it began with. A changed secret has given it a later version.
        var beforeUndone = _job.Versions.Where(version => version.Version < Release.Version && version.Stable == true);
        var last = Release.IsReplaced ? beforeUndone.FirstOrDefault(version => JobDecisions.IsSameRelease(version, Target)) : Target;
        var first = _job.FindVersion(origin.Version) ?? Target with { SecretRevisions = null };
        var rotated = last is null ? [] : SecretRevisions.FindChanged(first, last).ToList();
        return [.. origin.Secrets.Select(values => values with { Items = values.Items.ToDictionary(item => item.Key, item => ValueOf(values.Path, item)) })];

        string ValueOf(string path, KeyValuePair<string, string> item)
        {
            var name = new SecretName(path, item.Key);
            return (rotated.Contains(name) ? _ledger?.Find(name)?.Find(last!.RevisionOf(name))?.Value : null) ?? item.Value;
        }
    }

    // A password belongs to the files of its database: it returns with them, and only with them. So do the connection strings that have it.
    private List<SecretValues> ReturnedSecrets(UndoChoice choice)
    {
        var passwords = (
            from database in JobSchema.DatabasesOf(Target!)
            from values in _changed
            from item in values.Items
            where Reads(database.Task, values.Path, item.Key)
            select (database.Volume, item.Value)).ToList();

        bool Returns(string value)
        {
            var volumes = passwords.Where(password => SecretTracking.HasPassword(value, password.Value)).Select(password => password.Volume).ToList();
            return volumes.Count == 0 ? choice.Secrets : choice.Data == DataChoice.Return && Marks.Any(mark => volumes.Contains(mark.Volume));
        }

        var chosen = _changed.Select(values => values with { Items = values.Items.Where(item => Returns(item.Value)).ToDictionary() });
        return [.. chosen.Where(values => values.Items.Count > 0)];

        static bool Reads(JobTask task, string path, string key) => task.Templates.Any(template =>
            template.Data.Contains($"\"{path}\"", StringComparison.Ordinal) && template.Data.Contains(key, StringComparison.Ordinal));
    }

    // A newer major version has converted its files.
    private string? FindOlderDatabase(UndoChoice choice)
    {
        var changes =
            from now in JobSchema.DatabasesOf(_job.Job)
            join before in JobSchema.DatabasesOf(Target!) on now.Volume equals before.Volume
            where !HaveSameFormat(NameOf(now.Task), NameOf(before.Task))
            where !(choice.Data == DataChoice.Return && Marks.Any(mark => mark.Volume == now.Volume))
            select $"Version {Release.Version} changed the image of {now.Task.Name} from {NameOf(before.Task)} to {NameOf(now.Task)}, and the earlier "
                + "one may not open its files. Deploy the earlier code with the present image instead";
        return changes.FirstOrDefault();
    }

    private string DescribeCode(Job target)
    {
        if (Release.IsReplaced)
            return $"version {target.Version} stays. It has replaced version {Release.Version}";
        var commit = _job.FindSubmission(target.Version)?.Commit;
        var code = $"version {_job.Job.Version} → {target.Version}{(commit is null ? "" : $" (commit {commit})")}";
        var failed = EarlierVersions().FirstOrDefault(version => version.Version > target.Version && _record.FindFailure(_job, version) is not null);
        return failed is null ? code : $"{code}. Version {failed.Version} is skipped because of its high error rate; -force returns to it";
    }

    private IEnumerable<string> DescribeVerdict(Job target)
    {
        if (!Release.IsReplaced && _record.FindFailure(_job, target) is { } failure)
            yield return $"Version {target.Version} may fail too. Its verdict was: {failure.Finding}";
    }

    private IEnumerable<string> DescribeRestarts(Job target)
    {
        var restarted = target.TaskGroups.Select(group => group.Name).Where(name => TasksUpdated.Reason(_job.Job, target, name) is not null).ToList();
        if (restarted.Count > 0) yield return $"It restarts {string.Join(", ", restarted)}.";
        var images =
            from now in JobSchema.DatabasesOf(_job.Job)
            join before in JobSchema.DatabasesOf(target) on now.Volume equals before.Volume
            where NameOf(now.Task) != NameOf(before.Task)
            select $"The database {now.Task.Name} returns from {NameOf(now.Task)} to {NameOf(before.Task)}.";
        foreach (var image in images.Distinct()) yield return image;
    }

    private IEnumerable<string> DescribeCounts(Job target) =>
        from earlier in ScaledCounts.Keep(_job, target).TaskGroups
        let present = _job.Job.GroupNamed(earlier.Name)
        where present is not null && present.Count != earlier.Count
        select $"The count of {earlier.Name} returns from {present.Count} to {earlier.Count}.";

    private string DescribeSecrets(UndoChoice choice)
    {
        if (_changed.Count == 0)
            return EarlierSecrets().Count == 0 ? "They stay as they are." : "None has changed.";
        var returned = ReturnedSecrets(choice);
        if (returned.Count > 0)
            return $"Changed since: {KeysOf(_changed)}. The earlier value returns for {KeysOf(returned)}.";
        var isPossible = ReturnedSecrets(choice with { Secrets = true }).Count > 0;
        var reason = isPossible ? "; -secrets brings the earlier ones back" : ", because the password of a database returns only with its data";
        return $"Changed since: {KeysOf(_changed)}. The present values stay{reason}.";
    }

    private IEnumerable<string> DescribeData(UndoChoice choice)
    {
        if (LeftData is { } left) yield return left;
        if (Schema.Changes.Count == 0)
        {
            if (LeftData is null) yield return "It stays. The region knows of no migration since that version.";
            yield break;
        }

        yield return Schema.IsBreaking
            ? $"{Schema.Summary}, so version {Target!.Version} may fail."
            : $"{Schema.Summary}. That only adds to the schema, so version {Target!.Version} is compatible.";
        if (choice.Data == DataChoice.Keep || (choice.Data == DataChoice.None && !Schema.IsBreaking))
            yield return "The data stays as it is.";
        else if (DataObstacle is { } obstacle)
            yield return $"{obstacle}.";
        else
            yield return DescribeLoss();
    }

    private string DescribeLoss()
    {
        var at = Marks.Min(mark => mark.At);
        var minutes = Math.Max(1, (long)Math.Ceiling((_now - at).TotalMinutes));
        var volumes = string.Join(" and ", Marks.Select(mark => mark.Volume));
        return string.Create(
            CultureInfo.InvariantCulture,
            $"-data returns {volumes} to {at.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC, and loses {minutes} minute{(minutes == 1 ? "" : "s")} of changes.");
    }
}
