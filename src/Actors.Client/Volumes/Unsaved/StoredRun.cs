using System.Text.Json.Serialization;
using Actors.Contracts.Collections;
using Actors.Contracts.Volumes;

namespace Actors.Client.Volumes.Unsaved;

/// <summary>The record of a run on the disk of its node.</summary>
/// <param name="Driver">The name of the driver of its container.</param>
internal sealed record StoredRun(KeptRun Run, string Driver)
{
    /// <summary>The first start of the task in its allocation. Files in the allocation's directory count from then on.</summary>
    public DateTimeOffset WrittenSince { get; init; }

    /// <summary>The folders for which a volume was filled since the run ended.</summary>
    public EquatableList<string> TakenFolders { get; init => field = value ?? []; } = [];

    /// <summary>It has only the files that looked like data, and no container inherits it.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The path of the tar archive with the files.</summary>
    [JsonIgnore]
    public string Archive { get; init; } = "";

    public StoredRun With(KeptState state) => this with { Run = Run with { State = state } };

    public bool HasDatabaseOutsideOfVolumes() => Run.Databases.Any(path => !TakenFolders.Any(folder => UnsavedFiles.IsWithin(path, folder)));

    /// <summary>Says how to read a path if the files are still in their container.</summary>
    public string DescribeContainer(string path) =>
        $"the files of allocation {Run.Allocation.Short} could not be copied, and are still in the container {Run.Container} on its node. "
        + $"Read them there with \"{Driver} cp {Run.Container}:{path} .\". To continue without them: pbm files discard {Run.JobId.Id} {Run.Id}";
}

[JsonSerializable(typeof(StoredRun))]
internal sealed partial class StoredRunJson : JsonSerializerContext;
