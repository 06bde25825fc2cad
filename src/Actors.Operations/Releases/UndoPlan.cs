using System.Globalization;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Variables;

namespace Actors.Operations.Releases;

/// <param name="Secrets">Changed secrets get their earlier values.</param>
public sealed record UndoChoice(DataChoice Data, bool Secrets);

/// <summary>What undoing the latest release of a job does to its code, its secrets and its data.</summary>
public sealed class UndoPlan
{
    /// <summary>The beginning of the items of a key ring. What they have encrypted must stay readable, so they never return.</summary>
    private const string KeyRingItem = "data_protection_key_";

    private readonly RegionState _state;
    private readonly JobState _job;
    private readonly ReleaseRecord _record;
    private readonly DateTimeOffset _now;
    private readonly List<SecretValues> _changed;

    /// <param name="record">In step with the job.</param>
    /// <param name="secrets">The job's variables now.</param>
    public UndoPlan(RegionState state, JobState job, ReleaseRecord record, IReadOnlyList<SecretValues> secrets, DateTimeOffset now)
    {
        _state = state;
        _job = job;
        _record = record;
        _now = now;
        Release = record.Latest!;
        Target = Release.IsReplaced ? job.Job : FindPrevious(job, Release);
        Schema = Target is null ? new NewerSchema([], IsCertain: true, Origin: null) : NewerSchema.Than(Target, record, job);
        var earlierSecrets = EarlierSecrets().Where(earlier => earlier.Path != DeployedSecrets.PathOf(job.Id.Id));
        _changed = [.. earlierSecrets.Select(earlier => Changed(earlier, secrets)).Where(changed => changed.Items.Count > 0)];
    }

    public JobRelease Release { get; }

    /// <summary>The version that runs afterwards; null: there is none.</summary>
    public Job? Target { get; }

    public NewerSchema Schema { get; }

    /// <summary>Why the data cannot be returned; null: it can.</summary>
    public string? DataObstacle
    {
        get
        {
            if (Schema.Changes.Count == 0) return $"Version {Release.Version} has left no change in the schema";
            if (Marks.Count == 0) return "No backup was made before its migrations";
            var lost = Marks.FirstOrDefault(mark => VolumeOf(mark)?.Data?.Backups.Any(backup => backup.Id == mark.BackupId && !backup.IsMissing) != true);
            return lost is null ? null : $"The backup of {lost.Volume} from before its migrations does not exist any more";
        }
    }

    private IReadOnlyList<DataMark> Marks => Schema.Origin?.Marks ?? [];

    private string JobArgument => ShellWord.InNamespace(_job.Id.Namespace, _job.Id.Id);

    /// <summary>Why it cannot be done like this; null: it can.</summary>
    public string? FindObstacle(UndoChoice choice)
    {
        if (_record.Undo is { IsRunning: true } running) return $"Version {running.Release} is being undone already";
        if (_job.Job.Stop == true) return $"The job is stopped. Start it first: pbm job start {JobArgument}";
        if (Target is null) return $"The region has no earlier version than {Release.Version} that has worked";
        if (choice.Data == DataChoice.Return && DataObstacle is { } obstacle) return obstacle;
        if (choice.Data == DataChoice.None && Schema.IsBreaking) return DataObstacle is null ? "Choose -data or -keep-data" : "Confirm that with -keep-data";
        if (FindOlderDatabase(choice) is { } database) return database;
        var changesNothing = Release.IsReplaced && choice.Data == DataChoice.None && ReturnedSecrets(choice).Count == 0;
        return changesNothing ? $"Version {Release.Version} does not run any more. For an earlier version, see: pbm job history {JobArgument}" : null;
    }

    public UndoOrder ToOrder(UndoChoice choice)
    {
        var returnsData = choice.Data == DataChoice.Return;
        return new UndoOrder(Release.Version, Target!.Version, _now)
        {
            Step = returnsData ? UndoStep.Staging : UndoStep.Registering,
            StepAt = _now,
            From = _job.Job.Version,
            Data = choice.Data,
            DataRelease = Schema.Origin?.Version ?? Release.Version,
            Restores = returnsData ? [.. Marks.Select(mark => new DataRestore(mark, VolumeOf(mark)!.Generation))] : [],
            Secrets = ReturnedSecrets(choice),
        };
    }

    /// <summary>A topic and its sentences, for code, secrets and data.</summary>
    public IReadOnlyList<(string Topic, string Text)> Describe(UndoChoice choice) =>
        Target is null ? [] : [("Code", DescribeCode(Target)), ("Secrets", DescribeSecrets(choice)), .. DescribeData(choice).Select(text => ("Data", text))];

    /// <summary>The newest version before a release that has worked, or any if the job has no deployments to tell.</summary>
    private static Job? FindPrevious(JobState job, JobRelease release)
    {
        var earlier = job.Versions.Where(version => version.Version < release.Version && version.Stop != true).ToList();
        earlier.RemoveAll(version => JobDecisions.IsSameRelease(version, job.Job));
        return earlier.Find(version => version.Stable == true) ?? (job.Job.Type == JobTypes.Service ? null : earlier.FirstOrDefault());
    }

    private static SecretValues Changed(SecretValues earlier, IReadOnlyList<SecretValues> now)
    {
        var current = now.FirstOrDefault(values => values.Path == earlier.Path)?.Items;
        var changed = earlier.Items.Where(item => current?.GetValueOrDefault(item.Key) != item.Value);
        return earlier with { Items = changed.Where(item => !item.Key.StartsWith(KeyRingItem, StringComparison.Ordinal)).ToDictionary() };
    }

    private static string NameOf(JobTask task) => (task.Config.GetValueOrDefault("image")?.AsString() ?? "").Split('@')[0];

    private static string KeysOf(IEnumerable<SecretValues> all) => string.Join(", ", all.SelectMany(values => values.Items.Keys).Distinct());

    private HostVolume? VolumeOf(DataMark mark) => _state.Operator.HostVolumes.GetValueOrDefault(mark.VolumeId);

    private IReadOnlyList<SecretValues> EarlierSecrets()
    {
        bool IsOfTarget(JobRelease release) => _job.FindVersion(release.Version) is { } version && JobDecisions.IsSameRelease(version, Target!);
        return Target is null ? [] : _record.Releases.FirstOrDefault(IsOfTarget)?.Secrets ?? [];
    }

    // A password belongs to the files of its database: it returns with them, and only with them.
    private List<SecretValues> ReturnedSecrets(UndoChoice choice)
    {
        bool Returns(string path, string key)
        {
            var volumes = JobSchema.DatabasesOf(Target!).Where(database => Reads(database.Task, path, key)).Select(database => database.Volume).ToList();
            return volumes.Count == 0 ? choice.Secrets : choice.Data == DataChoice.Return && Marks.Any(mark => volumes.Contains(mark.Volume));
        }

        var chosen = _changed.Select(values => values with { Items = values.Items.Where(item => Returns(values.Path, item.Key)).ToDictionary() });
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
            where NameOf(now.Task) != NameOf(before.Task) && !(choice.Data == DataChoice.Return && Marks.Any(mark => mark.Volume == now.Volume))
            select $"Version {Release.Version} changed the image of {now.Task.Name} from {NameOf(before.Task)} to {NameOf(now.Task)}, and the earlier "
                + "one may not open its files. Deploy the earlier code with the present image instead";
        return changes.FirstOrDefault();
    }

    private string DescribeCode(Job target)
    {
        if (Release.IsReplaced)
            return $"version {target.Version} stays. It has replaced version {Release.Version}";
        var commit = _job.FindSubmission(target.Version)?.Commit;
        return $"version {_job.Job.Version} → {target.Version}{(commit is null ? "" : $" (commit {commit})")}";
    }

    private string DescribeSecrets(UndoChoice choice)
    {
        if (_changed.Count == 0)
            return EarlierSecrets().Count == 0 ? "They stay as they are." : "None has changed.";
        var returned = ReturnedSecrets(choice);
        if (returned.Count > 0)
            return $"Changed since: {KeysOf(_changed)}. The earlier value returns for {KeysOf(returned)}.";
        var isPossible = ReturnedSecrets(choice with { Secrets = true }).Count > 0;
        return $"Changed since: {KeysOf(_changed)}. The present values stay{(isPossible ? "; -secrets brings the earlier ones back" : "")}.";
    }

    private IEnumerable<string> DescribeData(UndoChoice choice)
    {
        if (Schema.Changes.Count == 0)
        {
            yield return "It stays. The schema has not changed.";
            yield break;
        }

        yield return Schema.IsBreaking
            ? $"{Schema.Summary}, so version {Target!.Version} may fail."
            : $"{Schema.Summary}. That only adds to the schema, so version {Target!.Version} fits.";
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
