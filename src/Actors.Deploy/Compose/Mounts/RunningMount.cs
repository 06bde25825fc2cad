using Actors.Contracts.Jobs;

namespace Actors.Deploy.Compose;

/// <summary>A host volume that a service has in the job of the region.</summary>
/// <param name="Seed">As in <see cref="TaskMeta.Seed"/>, or null.</param>
/// <param name="Archive">The address of the files that fill it, or null.</param>
internal sealed record RunningMount(string Volume, string Target, string Subpath, string? Seed, string? Archive)
{
    public static IEnumerable<RunningMount> Of(JobTask task) => task.VolumeMounts.Select(
        (mount, index) => new RunningMount(
            mount.Volume,
            mount.Destination.TrimEnd('/'),
            TaskMeta.Subpath(index).Read(task.Meta) ?? "",
            TaskMeta.Seed(index).Read(task.Meta),
            task.Artifacts.FirstOrDefault(artifact => artifact.Destination == TaskMeta.SeedArchive(index))?.Source));

    public static RunningMount? At(ComposeService service, string target) => service.RunningMounts.FirstOrDefault(mount => mount.Target == target);

    /// <summary>Whether a task mounts a copy of project files at a path.</summary>
    public static bool HasCopyAt(JobTask? task, string target) => BindsOf(task).Any(bind => bind.Split(':').ElementAtOrDefault(1)?.TrimEnd('/') == target);

    /// <summary>The items of the driver's <c>volumes</c>.</summary>
    public static IEnumerable<string> BindsOf(JobTask? task) =>
        task?.Config.GetValueOrDefault("volumes") is { Kind: Contracts.Collections.ConfigValueKind.List } binds
            ? binds.AsList().Select(bind => bind.ToText()).OfType<string>()
            : [];
}
