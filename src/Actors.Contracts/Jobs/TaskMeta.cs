using System.Globalization;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;

namespace Actors.Contracts.Jobs;

/// <summary>What it means when a task of a service ends with 0.</summary>
public enum TaskCompletion
{
    /// <summary>It is restarted.</summary>
    Never,

    /// <summary>It stays ended.</summary>
    Allowed,

    /// <summary>It stays ended, and is healthy only then.</summary>
    Required,
}

/// <summary>Keys of a task's <c>meta</c> that make it behave like a container of Docker Compose.</summary>
public static class TaskMeta
{
    /// <summary>In <see cref="InstanceVolumes"/> and <see cref="Seed"/>: what the image has.</summary>
    public const string FromImage = "image";

    /// <summary>In <see cref="Seed"/>: the <see cref="SeedArchive"/> fills an empty volume.</summary>
    public const string Once = "once";

    /// <summary>In <see cref="Seed"/>: the <see cref="SeedArchive"/> also replaces files that no task has changed.</summary>
    public const string Update = "update";

    /// <summary>In <see cref="Seed"/>: each new image fills the volume, and replaces the files that no task has changed.</summary>
    public const string Merge = "merge";

    /// <summary>The key that says from what <c>pbm up</c> builds the task.</summary>
    public const string SourceKey = "build";

    /// <summary>Whether the task may end with 0 and stay ended.</summary>
    public static TypedKey<TaskCompletion> Completion { get; } = new(
        "task_completion",
        text => text switch { null => TaskCompletion.Never, "required" => TaskCompletion.Required, _ => TaskCompletion.Allowed },
        value => value switch { TaskCompletion.Never => null, TaskCompletion.Required => "required", _ => "allowed" });

    /// <summary>The node lets the task's PostgreSQL archive its log, and the region keeps that beside the backups.</summary>
    public static TypedKey<bool> ContinuousBackup { get; } = new("continuous_backup", text => text == "true", isOn => isOn ? "true" : null);

    /// <summary>The region keeps a standby of the task's PostgreSQL on another node.</summary>
    public static TypedKey<bool> Standby { get; } = new("postgres_standby", text => text == "true", isOn => isOn ? "true" : null);

    /// <summary>The region keeps a standby of the volumes of the task's group. A takeover may lose the changes of this time.</summary>
    public static TypedKey<TimeSpan?> VolumeStandby { get; } = TypedKey.Duration("volume_standby");

    /// <summary>The number of restarts after which a deployment stops waiting for the task.</summary>
    public static TypedKey<int?> UnhealthyRestarts { get; } = TypedKey.Number("unhealthy_restarts");

    /// <summary>Folders of the container that last as long as the allocation. <see cref="FromImage"/> stands for those of <c>VOLUME</c>.</summary>
    public static TypedKey<IReadOnlyList<string>> InstanceVolumes { get; } = TypedKey.List("instance_volumes", ':');

    /// <summary>Files and folders of the container that may be lost, so that the node neither reports nor keeps them.</summary>
    public static TypedKey<IReadOnlyList<string>> Disposable { get; } = TypedKey.List("disposable_paths", ':');

    /// <summary>What fills a volume: <see cref="FromImage"/>, <see cref="Merge"/>, <see cref="Once"/> or <see cref="Update"/>.</summary>
    /// <param name="mount">The index of the <c>volume_mount</c>, from 0.</param>
    public static TypedKey<string?> Seed(int mount) => TypedKey.Text(string.Create(CultureInfo.InvariantCulture, $"volume_mount_{mount}_seed"));

    /// <summary>The file or folder of a volume that is mounted instead of all of it.</summary>
    /// <param name="mount">The index of the <c>volume_mount</c>, from 0.</param>
    public static TypedKey<string?> Subpath(int mount) => TypedKey.Text(string.Create(CultureInfo.InvariantCulture, $"volume_mount_{mount}_subpath"));

    /// <summary>The destination of the artifact that fills a volume.</summary>
    /// <param name="mount">The index of the <c>volume_mount</c>, from 0.</param>
    public static string SeedArchive(int mount) => string.Create(CultureInfo.InvariantCulture, $"local/seed-{mount}.tar.gz");

    /// <summary>Whether a task that may complete has ended with 0 by itself.</summary>
    public static bool HasCompleted(JobTask task, TaskState? state) =>
        state is { Successful: true, Events: [.., var last] } && last.Type != TaskEventTypes.Killed && Completion.Read(task.Meta) != TaskCompletion.Never;
}
