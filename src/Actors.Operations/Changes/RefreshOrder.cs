using Actors.Contracts.Allocations;
using Actors.Contracts.Databases;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Access;
using Actors.State.Images;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Operations.Changes;

/// <summary>Gives a copied database the name that its own job uses.</summary>
public sealed record DatabaseRename(string Task, string From, string To);

/// <summary>
/// Gives one environment of an application the data of another. All backups are staged before a volume changes. The databases come first, because a
/// program that starts before their rename would create an empty one.
/// </summary>
public sealed record RefreshOrder(IReadOnlyList<PlannedRestore> Restores, IReadOnlyList<DatabaseRename> Renames) : ChangeOrder
{
    /// <summary>Does nothing if the first name is unknown, or the second is taken.</summary>
    private const string RenameScript = """
        sql -d template1 -v old="$1" -v new="$2" <<'SQL'
        SELECT format('ALTER DATABASE %I RENAME TO %I', datname, :'new') FROM pg_database
        WHERE datname = :'old' AND NOT EXISTS (SELECT FROM pg_database WHERE datname = :'new') \gexec
        SQL
        """;

    /// <summary>The JSON of the <see cref="RegisterJob"/> that starts the programs of a new preview, or null.</summary>
    public string? Registration { get; init; }

    /// <param name="at">A backup's ID, age or time; "" for the newest; null makes backups now.</param>
    /// <param name="isPreviewSource">The job's namespace grants access to the source. Volumes without backups stay empty.</param>
    public static ChangePlan Plan(RegionState state, JobState job, JobState source, string? at, DateTimeOffset now, bool isPreviewSource = false)
    {
        var busy = isPreviewSource ? null : AppChangeRules.WhyBusy(source);
        if ((AppChangeRules.WhyStopped(job) ?? busy) is { } obstacle) return ChangePlan.Refuse(obstacle);
        var pairs = PairVolumes(source.Job, job.Job);
        if (isPreviewSource) pairs.RemoveAll(pair => FindOnly(state, source, pair.From)?.WantsBackups() != true);
        if (pairs.Count == 0) return ChangePlan.Refuse($"The jobs {source.Id.Id} and {job.Id.Id} have no volumes that correspond to each other");
        var targets = pairs.ConvertAll(pair => pair.To);
        if (FindKeptPassword(job.Job, targets) is { } task)
            return ChangePlan.Refuse($"The copy of {task} would keep the password of {source.Id.Id}. Only PostgreSQL gets its own. Load a dump instead");
        if (FindUnfitVersion(source.Job, job.Job, pairs) is { } unfit) return ChangePlan.Refuse(unfit);
        var renames = PlanRenames(source.Job, job.Job, targets);
        if (PostgresServer.Of(job.Job).FirstOrDefault(server => IsRenamed(server) && job.Job.GroupNamed(server.Group)!.Count == 0) is { } idle)
            return ChangePlan.Refuse($"{idle.Task.Name} has no instance that could rename the copied database. Scale it to 1 first");

        List<PlannedRestore> restores = [];
        List<string> copies = [];
        foreach (var pair in pairs)
        {
            if (FindOnly(state, source, pair.From) is not { } from || FindOnly(state, job, pair.To) is not { } to)
                return ChangePlan.Refuse($"The region lacks volume {pair.From} or {pair.To}, or has several of that name");
            if (SortsDifferently(state, from, to))
                return ChangePlan.Refuse($"The images for {to.Name} and {from.Name} use different collations. Use the same image, or load a dump");
            var (restore, problem) = PlanRestore(state, from, to, at, now);
            if (restore is null) return ChangePlan.Refuse(problem);
            restores.Add(restore);
            var backup = from.Data?.Backups.FirstOrDefault(known => known.Id == restore.BackupId);
            copies.Add($"{pair.From} → {pair.To}{(backup is null ? "" : $" ({DescribeAge(backup, now)})")}");
        }

        return new ChangePlan(new RefreshOrder(restores, renames))
        {
            Lines =
            [
                .. copies.Select(copy => ("Data", copy)),
                .. PostgresServer.Of(job.Job).Where(server => targets.Contains(server.Volume))
                    .Select(server => ("Logins", DescribeLogins(server.Task.Name))),
            ],
            Rights =
            [
                .. isPreviewSource ? [] : RightsToRead(source, pairs.Select(pair => pair.From)),
                Requirement.InNamespace(job.Id.Namespace, isPreviewSource ? Capabilities.HostVolumeDelete : Capabilities.HostVolumeWrite),
                Requirement.InNamespace(job.Id.Namespace, Capabilities.AllocLifecycle),
                .. renames.Select(_ => Requirement.InNamespace(job.Id.Namespace, Capabilities.AllocExec)),
                .. pairs.Select(pair => new Requirement(AccessKinds.HostVolume, pair.To, [Capabilities.MountReadWrite])),
            ],
        };

        bool IsRenamed(PostgresServer server) => renames.Exists(rename => rename.Task == server.Task.Name);
    }

    internal static string DescribeAge(VolumeBackup backup, DateTimeOffset now)
    {
        var seconds = Math.Max(0, Math.Round((now - backup.At).TotalSeconds));
        return $"backup from {GoDuration.Format(TimeSpan.FromSeconds(seconds))} ago";
    }

    internal override AppChange Begin(string id, JobState job)
    {
        var copying = Restores[0].BackupId is null ? AppChangePhase.BackingUp : AppChangePhase.Staging;
        return new() { Id = id, Kind = AppChangeKind.Refresh, Phase = Registration is null ? copying : AppChangePhase.Checking };
    }

    internal override NextStep Next(ChangeFacts facts) => facts.Change.Phase switch
    {
        AppChangePhase.Checking => AwaitDatabases(facts),
        AppChangePhase.BackingUp => VolumeSteps.BackUp(facts, Restores.Select(restore => restore.SourceId!)) ?? facts.Enter(AppChangePhase.Staging),
        AppChangePhase.Staging => VolumeSteps.Stage(facts, Restores) ?? BeginSwitch(facts),
        AppChangePhase.Switching => VolumeSteps.Switch(facts, RestoresOfDatabases(facts.Job.Job)) ?? facts.Enter(AppChangePhase.Recovering),
        AppChangePhase.Recovering => Recover(facts),
        AppChangePhase.Restarting => VolumeSteps.Switch(facts, Restores) ?? StartPrograms(facts),
        _ => Finish(facts),
    };

    internal override NextStep Revert(ChangeFacts facts)
    {
        var restored = VolumeSteps.NameRestored(facts, Restores);
        return facts.EndWith(restored.Length == 0 ? "The data is as before" : $"The new data is in {restored}. Repeat the refresh to complete it");
    }

    private static IEnumerable<Requirement> RightsToRead(JobState source, IEnumerable<string> volumes) =>
    [
        Requirement.InNamespace(source.Id.Namespace, Capabilities.HostVolumeWrite),
        .. volumes.Select(volume => new Requirement(AccessKinds.HostVolume, volume, [Capabilities.MountReadOnly, Capabilities.MountReadWrite])),
    ];

    // The copy takes its logins from the database that it replaces.
    private static NextStep AwaitDatabases(ChangeFacts facts)
    {
        if (RunningDatabases.IncompleteGroups(facts).FirstOrDefault() is not { } group) return facts.Enter(AppChangePhase.Staging);
        return facts.IsOverdue ? facts.Abort($"{group} has not started") : facts.Wait();
    }

    /// <summary>Pairs the volumes that the same task of both jobs writes at the same folder.</summary>
    private static List<(string From, string To)> PairVolumes(Job source, Job target)
    {
        var pairs =
            from given in source.TaskGroups.SelectMany(VolumeWriters.WritesOf)
            join taken in target.TaskGroups.SelectMany(VolumeWriters.WritesOf) on (given.Task.Name, given.Folder) equals (taken.Task.Name, taken.Folder)
            where source.Namespace != target.Namespace || given.Request.Source != taken.Request.Source
            select (From: given.Request.Source, To: taken.Request.Source);
        return [.. pairs.DistinctBy(pair => pair.To)];
    }

    /// <summary>The name of a database task that would keep a password that its job does not have, or null.</summary>
    internal static string? FindKeptPassword(Job target, List<string> volumes) => (
        from database in JobSchema.DatabasesOf(target)
        let kind = KnownImage.Of(database.Task.ConfiguredImage()).Official
        where volumes.Contains(database.Volume) && (kind is OfficialImage.MySql or OfficialImage.SqlServer)
        where database.Task.Templates.Any(template => template.Env == true)
        select database.Task.Name).FirstOrDefault();

    private static string? FindUnfitVersion(Job source, Job target, List<(string From, string To)> pairs) => (
        from pair in pairs
        join original in JobSchema.DatabasesOf(source) on pair.From equals original.Volume
        join copy in JobSchema.DatabasesOf(target) on pair.To equals copy.Volume
        let files = DatabaseVersion.OfTag(original.Task.ConfiguredImage())
        let program = DatabaseVersion.OfTag(copy.Task.ConfiguredImage())
        where files is not null && program?.Opens(files) == false
        select $"{copy.Task.Name} runs {program}, which cannot open the files of {files}. Load a dump instead").FirstOrDefault();

    // With one image, another order only means another locale, which the copy brings along.
    private static bool SortsDifferently(RegionState state, HostVolume from, HostVolume to)
    {
        if (from.Data?.Setup?.SortOrder is not { } given || to.Data?.Setup?.SortOrder is not { } taken || given == taken) return false;
        return state.ServerOf(from) is { } source && state.ServerOf(to) is { } copy && source.Task.ConfiguredImage() != copy.Task.ConfiguredImage();
    }

    private static string DescribeLogins(string task) => $"The roles of {task} keep their passwords. Roles that only the source has get none.";

    private static List<DatabaseRename> PlanRenames(Job source, Job target, List<string> volumes) =>
    [
        .. from copy in PostgresServer.Of(target)
           join original in PostgresServer.Of(source) on copy.Task.Name equals original.Task.Name
           where volumes.Contains(copy.Volume) && original.Database is not null && copy.Database is not null
           where original.Database != copy.Database
           select new DatabaseRename(copy.Task.Name, original.Database!, copy.Database!),
    ];

    private static HostVolume? FindOnly(RegionState state, JobState job, string name) =>
        state.Operator.HostVolumes.Values.Where(volume => volume.Namespace == job.Id.Namespace && volume.Name == name).ToList() is [var only] ? only : null;

    private static (PlannedRestore? Restore, string Problem) PlanRestore(RegionState state, HostVolume source, HostVolume to, string? at, DateTimeOffset now)
    {
        var restore = new PlannedRestore(to.Id, to.Name, to.Generation, at, source.Id);
        var order = VolumeSteps.OrderOf(state, restore);
        if (at is null)
        {
            if (VolumeSteps.WhyNoBackup(state, [source], now) is { } obstacle) return (null, obstacle);
            var expected = new VolumeBackup("", now, 0, TimeSpan.Zero, IsDump: false);
            order = order with { Source = source with { Data = new VolumeData { Backups = [expected] } } };
        }

        var (planned, problem) = VolumeSteps.Rehearse(order, state, to, now);
        if (planned.Count == 0) return (null, problem);
        var backup = planned[0].Data!.Operation!.Backup!;
        if (backup.IsDump) return (null, $"That backup of {source.Name} is a dump. Leave out -at to copy the present data");
        return (at is null ? restore : restore with { BackupId = backup.Id }, "");
    }

    private static NextStep BeginSwitch(ChangeFacts facts) => new(facts.Change.Enter(AppChangePhase.Switching, facts.Now) with { ShowsMaintenance = true }, []);

    // Their migrations must run on the new data, and they must forget what they have read of the old.
    private static NextStep RestartPrograms(ChangeFacts facts)
    {
        var programs = JobSchema.ProgramGroupsOf(facts.Job.Job).ToHashSet();
        var stops =
            from allocation in facts.State.AllocationsOfJob(facts.Job.Id)
            where allocation is { ServerTerminal: false, NextAllocation: null } && programs.Contains(allocation.TaskGroup)
            where !allocation.ClientTerminal || allocation.ClientStatus == AllocationClientStatus.Failed
            select facts.Send(context => new StopAllocation(context, allocation.NodeId, allocation.Id));
        return facts.Enter(AppChangePhase.Starting, [.. stops]);
    }

    private static NextStep Finish(ChangeFacts facts)
    {
        var stopping = facts.State.LiveAllocationsOf(facts.Job).Where(allocation => allocation.StopRequested).Select(allocation => allocation.TaskGroup);
        if (stopping.Concat(RunningDatabases.IncompleteGroups(facts)).FirstOrDefault() is not { } group) return facts.Enter(AppChangePhase.Done);
        return facts.IsOverdue ? facts.Fail($"The job has the new data, but {group} has not become healthy") : facts.Wait();
    }

    private NextStep StartPrograms(ChangeFacts facts) =>
        Registration is null ? RestartPrograms(facts) : facts.Enter(AppChangePhase.Done, facts.Register(Registration));

    private List<PlannedRestore> RestoresOfDatabases(Job job) =>
        [.. Restores.IntersectBy(JobSchema.DatabasesOf(job).Select(database => database.Volume), restore => restore.Name)];

    private NextStep Recover(ChangeFacts facts)
    {
        List<ChangeEffect> effects = [];
        foreach (var server in PostgresServer.Of(facts.Job.Job))
        {
            var name = server.Task.Name;
            var password = RunningDatabases.PasswordOf(facts, server);
            if (password.State == PasswordState.Failed) return facts.Abort($"{name}: {password.Message}");
            if (password.State == PasswordState.Pending || RunningDatabases.IncompleteGroups(facts).Contains(server.Group))
                return facts.IsOverdue ? facts.Abort($"{name} has not started on the new data") : facts.Wait();
            if (Renames.FirstOrDefault(rename => rename.Task == name) is not { } renamed) continue;
            if (facts.State.FindRunning(facts.Job, server) is not { } running) return facts.Abort($"{name} was stopped before its database was renamed");
            var command = PostgresTasks.Command(RenameScript, renamed.From, renamed.To);
            effects.Add(new ChangeEffect.RunInTask(running, name, command, $"rename the database {renamed.From}", MayRecover: !facts.IsOverdue));
        }

        return facts.Enter(AppChangePhase.Restarting, effects);
    }
}
