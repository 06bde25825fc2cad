using System.Text.Json.Serialization;
using Actors.Contracts.Volumes;

namespace Actors.Contracts.Link;

/// <summary>What a client can be asked about the files of ended containers, with <see cref="KeptFileArguments"/>.</summary>
internal static class KeptFileMethods
{
    public const string Prefix = "kept_files.";

    /// <summary>Answers with an array of the job's <see cref="KeptRun"/>s.</summary>
    public const string List = Prefix + "list";

    /// <summary>Answers with a tar archive of a run.</summary>
    public const string Export = Prefix + "export";

    /// <summary>Like <see cref="Export"/>, but in the form that <see cref="Receive"/> reads.</summary>
    public const string Send = Prefix + "send";

    /// <summary>Restarts a task with the files that the caller sends. Answers with <see cref="RestoredFiles"/> when its new container has them.</summary>
    public const string Receive = Prefix + "receive";

    public const string MarkRestored = Prefix + "mark_restored";

    /// <summary>Lets a run expire, or all runs of the job if none is named.</summary>
    public const string Discard = Prefix + "discard";
}

internal sealed record KeptFileArguments(JobId JobId)
{
    public string? Run { get; init; }

    /// <summary>Limits an archive to this file or folder of the container. Null for all.</summary>
    public string? Path { get; init; }

    /// <summary>The allocation that receives files, or null.</summary>
    public AllocationId? Allocation { get; init; }

    public string? Task { get; init; }
}

/// <param name="Files">The number of files that the task gets.</param>
/// <param name="InVolumes">The number of files that were left out, because the task now has a volume at their path.</param>
internal sealed record RestoredFiles(int Files, int InVolumes);

[JsonSourceGenerationOptions(RespectNullableAnnotations = true)]
[JsonSerializable(typeof(KeptFileArguments))]
[JsonSerializable(typeof(KeptRun[]))]
[JsonSerializable(typeof(RestoredFiles))]
internal sealed partial class KeptFileJson : JsonSerializerContext;
