using System.Globalization;
using Actors.Contracts.Allocations;

namespace Actors.Contracts.Jobs;

/// <summary>Keys of a task's <c>meta</c> that make it behave like a container of Docker Compose. Earlier releases ignore them.</summary>
public static class TaskMeta
{
    /// <summary><c>allowed</c>: the task may end with 0 and stays ended. <c>required</c>: it is healthy only after that.</summary>
    public const string Completion = "task_completion";

    /// <summary>The number of restarts after which a deployment stops waiting for the task.</summary>
    public const string UnhealthyRestarts = "unhealthy_restarts";

    /// <summary>Folders of the container that last as long as the allocation, separated by colons. <c>image</c> stands for those of <c>VOLUME</c>.</summary>
    public const string InstanceVolumes = "instance_volumes";

    /// <summary>The key that says what fills a volume: <c>image</c>, or the <see cref="SeedArchive"/> with <c>once</c> or <c>update</c>.</summary>
    /// <param name="mount">The index of the <c>volume_mount</c>, from 0.</param>
    public static string Seed(int mount) => string.Create(CultureInfo.InvariantCulture, $"volume_mount_{mount}_seed");

    /// <summary>The key for the file or folder of a volume that is mounted instead of all of it.</summary>
    /// <param name="mount">The index of the <c>volume_mount</c>, from 0.</param>
    public static string Subpath(int mount) => string.Create(CultureInfo.InvariantCulture, $"volume_mount_{mount}_subpath");

    /// <summary>The destination of the artifact that fills a volume.</summary>
    /// <param name="mount">The index of the <c>volume_mount</c>, from 0.</param>
    public static string SeedArchive(int mount) => string.Create(CultureInfo.InvariantCulture, $"local/seed-{mount}.tar.gz");

    /// <summary>Whether a task that may complete has ended with 0 by itself.</summary>
    public static bool HasCompleted(JobTask task, TaskState? state) =>
        state is { Successful: true, Events: [.., var last] } && last.Type != TaskEventTypes.Killed && task.Meta.ContainsKey(Completion);
}
