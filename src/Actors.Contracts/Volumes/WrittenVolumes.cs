using Actors.Contracts.Jobs;

namespace Actors.Contracts.Volumes;

/// <summary>Finds the host volumes that a group writes to.</summary>
public static class WrittenVolumes
{
    /// <summary>The names of the host volumes that an instance of a group may write to.</summary>
    public static IEnumerable<string> VolumesWrittenBy(this TaskGroup group, int nameIndex) => group.Volumes.Values
        .Where(request => request.IsHost() && !request.ReadOnly && request.AccessMode != VolumeModes.Reader)
        .Select(request => request.SourceFor(nameIndex));
}
