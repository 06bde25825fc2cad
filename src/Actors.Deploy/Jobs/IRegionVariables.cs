namespace Actors.Deploy.Jobs;

/// <param name="Index">The version of the variable; 0: it does not exist.</param>
public sealed record StoredItems(IReadOnlyDictionary<string, string> Items, ulong Index);

public enum WriteOutcome
{
    Written,

    /// <summary>The variable is locked, or has changed since it was read.</summary>
    Conflict,
    Forbidden,
}

/// <summary>The variables of the namespace into which an application is deployed.</summary>
public interface IRegionVariables
{
    /// <returns>Null: the caller may not read it.</returns>
    Task<StoredItems?> ReadAsync(string path, string? otherNamespace = null);

    /// <summary>Replaces the items, if the variable still has the version in <paramref name="next"/>.</summary>
    Task<WriteOutcome> WriteAsync(string path, StoredItems next);
}
