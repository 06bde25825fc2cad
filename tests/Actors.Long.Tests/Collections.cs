[assembly: CollectionBehavior(MaxParallelThreads = 3)]

namespace Actors.Long.Tests;

/// <summary>Most tests wait for processes, so three run at a time: one of each collection. Keep the collections about equally long.</summary>
internal static class Collections
{
    public const string Machines = "machines";
    public const string Data = "data";
    public const string Regions = "regions";

    /// <summary>It begins when another one has ended.</summary>
    public const string Databases = "databases";

    /// <inheritdoc cref="Databases"/>
    public const string Compose = "compose";
}
