using System.Text.RegularExpressions;
using Actors.Contracts.Volumes;

namespace Actors.Contracts.Jobs;

/// <summary>What a job was generated from.</summary>
internal enum AppOrigin
{
    /// <summary>A person wrote the job.</summary>
    None,

    /// <summary>A solution or a Dockerfile, with <c>deploy.hcl</c>.</summary>
    Source,
    Compose,
    Aspire,
}

/// <summary>Tells applications, whose jobs a deployment generates, from job files.</summary>
internal static partial class AppJobs
{
    /// <summary>Stands between the job and the service in the name of a volume.</summary>
    public const string Separator = "--";

    public static AppOrigin OriginOf(Job job) => job.Application switch
    {
        ApplicationKinds.Source => AppOrigin.Source,
        ApplicationKinds.Compose => AppOrigin.Compose,
        ApplicationKinds.Aspire => AppOrigin.Aspire,
        _ => InferOrigin(job),
    };

    public static bool IsGenerated(Job job) => OriginOf(job) != AppOrigin.None;

    /// <summary>A text as a part of the name of a job, a service or a volume.</summary>
    public static string NameOf(string text) => OtherCharacters().Replace(text.ToLowerInvariant(), "-").Trim('-') is { Length: > 0 } name ? name : "app";

    /// <summary>Begins the names of a job's own volumes. A node has one volume of a name for all namespaces, and policies cannot name underscores.</summary>
    public static string VolumePrefixOf(string job, string jobNamespace) =>
        (jobNamespace == JobId.DefaultNamespace ? "" : NameOf(jobNamespace) + Separator) + NameOf(job) + Separator;

    /// <summary>The name under which a generated group keeps data, or null if it has no volume. It follows <c>data_name</c> through a rename.</summary>
    public static string? DataNameOf(Job job, TaskGroup group)
    {
        if (group.Volumes.Count == 0) return null;
        return OriginOf(job) switch
        {
            AppOrigin.None => null,

            // The names of further volumes begin with that of the first.
            AppOrigin.Source => group.Volumes.Values.Select(volume => volume.Source.Split(Separator)[^1]).MinBy(name => name.Length),
            _ => group.Name,
        };
    }

    // Jobs of earlier releases, and generated jobs that were saved as a file, have no record.
    private static AppOrigin InferOrigin(Job job)
    {
        var tasks = job.TaskGroups.SelectMany(group => group.Tasks);
        if (job.TaskGroups.Any(IsOfCompose)) return AppOrigin.Compose;

        var volumes = job.TaskGroups.SelectMany(group => group.Volumes.Values);
        var isBuilt = tasks.Any(task => task.Meta.ContainsKey(TaskMeta.SourceKey));
        if (!volumes.Any())
        {
            if (isBuilt) return AppOrigin.Source;
            return job.TaskGroups.Any(group => IsResource(job, group)) ? AppOrigin.Aspire : AppOrigin.None;
        }

        // A person's job may build its images too, but names its volumes otherwise.
        if (isBuilt && volumes.Any(IsOfSource)) return AppOrigin.Source;

        var hasNames = job.TaskGroups.SelectMany(group => group.Services).Any(service => service.Meta.ContainsKey(MetaKeys.Hostnames));
        return hasNames && volumes.Any(IsOfAspire) ? AppOrigin.Aspire : AppOrigin.None;

        static bool IsOfSource(VolumeRequest volume) => volume.Source == volume.Name && volume.Source.Contains(Separator, StringComparison.Ordinal);
        bool IsOfAspire(VolumeRequest volume) => volume.Source == $"{job.Id}-{volume.Name}" && volume.AttachmentMode == VolumeModes.FileSystem;
    }

    // Earlier jobs may lack the mark of the group. A migration of a solution has instance volumes too, but not those of its image.
    private static bool IsOfCompose(TaskGroup group) =>
        GroupMeta.IsCompose.Read(group.Meta) || group.Tasks.Any(task => TaskMeta.InstanceVolumes.Read(task.Meta).Contains(TaskMeta.FromImage));

    private static bool IsResource(Job job, TaskGroup group) => group.Tasks.Any(task => task.Name == group.Name)
        && group.Services.Any(service => service.Name == $"{job.Id}-{group.Name}" && service.Meta.GetValueOrDefault(MetaKeys.Hostnames) == group.Name);

    [GeneratedRegex("[^a-z0-9]+")]
    private static partial Regex OtherCharacters();
}
