using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;

namespace Actors.State.Jobs;

/// <summary>A migration, or a run of a program that may change data.</summary>
/// <param name="Breaking">Why an earlier version may fail afterwards, such as <c>drops the column Orders.Note</c>; null: it only adds.</param>
public sealed record SchemaChange(string Id, string? Breaking)
{
    /// <summary>Whether it stands for one build of a program, such as <c>migrate@5ea9de7f1d46</c>. The next build does not name it again.</summary>
    public bool IsBuild() => Id.Contains('@', StringComparison.Ordinal);

    /// <summary>Its line in a plan.</summary>
    public string Describe() => Breaking is null ? $"{Id}: additive" : $"{Id}: breaking, because it {Breaking}";

    public override string ToString() => Breaking is null ? Id : $"{Id} ({Breaking})";
}

/// <summary>What a version of a job says about the schema of its databases.</summary>
public static class JobSchema
{
    public const string HookFile = "Actors.Migrations.dll";

    /// <summary>Takes the place of <c>-keep-data</c> for a command that has no such option.</summary>
    public const string KeepVariable = "ACTORS_KEEP_DATA";

    public const string HookVariable = "DOTNET_STARTUP_HOOKS";
    public const string HookPath = $"${{NOMAD_TASK_DIR}}/migrations/{HookFile}";

    /// <summary>In the <c>meta</c> of a task: the migrations of its image, the oldest first.</summary>
    public static TypedKey<IReadOnlyList<SchemaChange>> Migrations { get; } = new(MetaKeys.Migrations, Parse, Format);

    /// <summary>In the <c>meta</c> of a task: its migrations change files of its own volumes.</summary>
    public static TypedKey<bool> IsInVolume { get; } = TypedKey.Flag(MetaKeys.MigrationsInVolume);

    /// <summary>In the <c>meta</c> of a job: the breaking migrations that the database may keep, although this version lacks them.</summary>
    public static TypedKey<IReadOnlyList<string>> KeptMigrations { get; } = TypedKey.List(MetaKeys.KeepMigrations);

    /// <summary>The breaking migrations that a version lacks, of services that it still has. No version names the builds of an earlier one.</summary>
    public static IReadOnlyList<string> FindDropped(Job current, Job next)
    {
        var staying = current with { TaskGroups = [.. current.TaskGroups.Where(group => next.GroupNamed(group.Name) is not null)] };
        return [.. Added(next, staying).Where(change => change.Breaking is not null && !change.IsBuild()).Select(change => change.Id)];
    }

    public static IEnumerable<SchemaChange> Of(Job? job) =>
        (job?.TaskGroups ?? []).SelectMany(group => group.Tasks).SelectMany(task => Migrations.Read(task.Meta)).DistinctBy(change => change.Id);

    public static IReadOnlyList<SchemaChange> Added(Job? before, Job after) => [.. Of(after).ExceptBy(Of(before).Select(old => old.Id), change => change.Id)];

    /// <summary>Whether a task applies EF Core migrations for Actors.</summary>
    public static bool RunsHook(JobTask task) => task.Env.GetValueOrDefault(HookVariable) == HookPath;

    public static bool HasHook(Job job) => job.TaskGroups.SelectMany(group => group.Tasks).Any(RunsHook);

    /// <summary>The migrations that a deployment may apply. A version without the hook names migrations that may never have run.</summary>
    public static IReadOnlyList<SchemaChange> Pending(Job before, Job after)
    {
        if (HasHook(before)) return Added(before, after);
        var turnedOn = after.TaskGroups.SelectMany(group => group.Tasks).Where(RunsHook).SelectMany(task => Migrations.Read(task.Meta));
        return [.. turnedOn.UnionBy(Added(before, after), change => change.Id)];
    }

    /// <summary>The names of the volumes that migrations may change.</summary>
    public static IReadOnlyList<string> VolumesOf(Job job) =>
    [
        .. job.TaskGroups.SelectMany(VolumeWriters.WritesOf)
            .Where(write => write.Writer == ImageKind.Database || IsInVolume.Read(write.Task.Meta))
            .Select(write => write.Request.Source).Distinct(),
    ];

    /// <summary>The tasks that run a database, with the name of a volume in which it keeps its files.</summary>
    public static IEnumerable<(JobTask Task, string Volume)> DatabasesOf(Job job) =>
        job.TaskGroups.SelectMany(VolumeWriters.WritesOf).Where(write => write.Writer != ImageKind.Other).Select(write => (write.Task, write.Request.Source));

    /// <summary>The names of the groups that run no database.</summary>
    public static IEnumerable<string> ProgramGroupsOf(Job job) =>
        job.TaskGroups.Where(group => VolumeWriters.WritesOf(group).All(write => write.Writer == ImageKind.Other)).Select(group => group.Name);

    private static IReadOnlyList<SchemaChange> Parse(string? text) =>
    [
        .. (text ?? "").Split(';', StringSplitOptions.RemoveEmptyEntries).Select(item => item.Split('=', 2))
            .Select(parts => new SchemaChange(parts[0], parts.ElementAtOrDefault(1))),
    ];

    private static string? Format(IReadOnlyList<SchemaChange> changes) => changes.Count == 0
        ? null
        : string.Join(';', changes.Select(change => change.Breaking is { } reason ? $"{Plain(change.Id)}={Plain(reason)}" : Plain(change.Id)));

    // The node would interpolate ${…}.
    private static string Plain(string text) => string.Concat(text.Select(letter => letter is ';' or '=' or '$' || char.IsControl(letter) ? '_' : letter));
}
