namespace Actors.State.Images;

/// <summary>The namespaces of a state. One that a state merely lacks may be newer than that state, so only a comparison shows a deletion.</summary>
public sealed class SeenNamespaces(RegionState state)
{
    private readonly ulong _restoredIndex = state.RestoredIndex;
    private readonly IEnumerable<string> _names = state.Operator.Namespaces.Keys;

    /// <summary>The namespaces that were certainly deleted since. Across a restore, none is.</summary>
    public IEnumerable<string> DeletedIn(SeenNamespaces later) => later._restoredIndex == _restoredIndex ? _names.Except(later._names) : [];
}
