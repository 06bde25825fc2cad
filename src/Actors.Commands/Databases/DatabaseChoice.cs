using Actors.Commands.CommandLine;

namespace Actors.Commands.Databases;

/// <summary>Chooses the database that an application uses. A job may name one, and its program may still use another.</summary>
/// <param name="Server">The name of its task.</param>
/// <param name="All">Its databases, without those that <c>pbm db load</c> has left.</param>
/// <param name="WithTables">Those of them that have tables.</param>
/// <param name="OfJob">The one that the job names, or null.</param>
internal sealed record DatabaseChoice(string Server, IReadOnlyList<string> All, IReadOnlyList<string> WithTables, string? OfJob)
{
    private const string BuiltIn = "postgres";

    /// <param name="replaces">The command replaces the database, so a guess could overwrite that of another program.</param>
    /// <exception cref="UsageException">Only the user can tell.</exception>
    public string Choose(bool replaces)
    {
        var own = All.Where(name => name != BuiltIn).ToList();
        var usual = OfJob ?? (own.Count <= 1 ? own.FirstOrDefault(BuiltIn) : null);
        if (usual is not null && (WithTables.Count == 0 || WithTables.Contains(usual)))
            return usual;
        if (WithTables.Count == 1 && !replaces)
            return WithTables[0];
        throw new UsageException(usual is null
            ? $"{Server} has several databases. Choose one with -database: {string.Join(", ", own.Union(WithTables))}"
            : $"{DescribeEmpty(usual)} Choose one with -database.");
    }

    /// <summary>A sentence if a database has no tables while others have some, or null.</summary>
    public string? DescribeEmpty(string database) => WithTables.Count == 0 || WithTables.Contains(database)
        ? null
        : $"The database {database} of {Server} has no tables. These have some: {string.Join(", ", WithTables)}.";
}
