using Actors.Contracts.Jobs;
using Actors.Deploy.Jobs;
using Actors.State.Jobs;

namespace Actors.Deploy.Dotnet;

/// <summary>Writes into a job which migrations its images have, so that the region knows when the schema is newer than a version.</summary>
internal static class SchemaMeta
{
    private const int ShownDigest = 12;

    private static readonly string[] HelperSuffixes = ["-fill", "-done", "-databases"];

    public static Job AddTo(Job job, IReadOnlyList<BuiltService> built)
    {
        var hasHook = JobSchema.HasHook(job);
        return job with { TaskGroups = job.TaskGroups.Map(group => group with { Tasks = group.Tasks.Map(task => AddTo(group, task)) }) };

        JobTask AddTo(TaskGroup group, JobTask task)
        {
            if (IsHelper(group, task) || built.FirstOrDefault(service => Runs(task, service)) is not { } source) return task;
            var changes = ChangesOf(task, source, hasHook);
            var isInVolume = changes.Count > 0 && task.VolumeMounts.Count > 0 && (source.Dotnet?.HasSqlite == true || RunsOnce(task));
            return task with { Meta = JobSchema.IsInVolume.With(JobSchema.Migrations.With(task.Meta, changes), isInVolume) };
        }
    }

    // Where tasks of ours apply the migrations, only they name them: they also report which ones they have applied.
    private static IReadOnlyList<SchemaChange> ChangesOf(JobTask task, BuiltService source, bool hasHook)
    {
        var migrations = source.Dotnet?.Migrations ?? [];
        if (JobSchema.RunsHook(task) || (source.Dotnet?.MigratesItself == true && migrations.Count > 0)) return migrations;
        if (RunsOnce(task))
            return [.. migrations, new SchemaChange($"{task.Name}@{source.Image.Digest.Split(':')[^1][..ShownDigest]}", "runs once, with an unknown effect")];
        return hasHook ? [] : migrations;
    }

    internal static bool RunsOnce(JobTask task) => task.Lifecycle is { Sidecar: false } || TaskMeta.Completion.Read(task.Meta) == TaskCompletion.Required;

    private static bool IsHelper(TaskGroup group, JobTask task) => group.Tasks.Any(other => HelperSuffixes.Any(suffix => task.Name == other.Name + suffix));

    internal static bool Runs(JobTask task, BuiltService service) => service.Program is null
        ? task.Config.GetValueOrDefault("image")?.AsString()?.EndsWith(service.Image.Digest, StringComparison.Ordinal) == true
        : task.Artifacts.Any(artifact => artifact.Source == StoreAddress.OfLayer(service.Image.Repository, service.Image.Layers[^1]));
}
