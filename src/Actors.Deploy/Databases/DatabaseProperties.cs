using System.Text.RegularExpressions;

namespace Actors.Deploy.Databases;

/// <summary>
/// What belongs to a database and not to its content: locale, owner, rights and settings. These are the statements of <c>pg_dump --create</c>, in
/// which the variable <c>name</c> of <c>psql</c> stands for the database.
/// </summary>
/// <param name="Creation">The statement that creates it, or null.</param>
/// <param name="Changes">Those that follow it.</param>
public sealed partial record DatabaseProperties(string? Creation, IReadOnlyList<string> Changes)
{
    private const string Name = """([^\s"]+|("[^"]*")+)""";

    /// <summary>Such as <c>en_US.utf8</c>, or "".</summary>
    public string Locale => LocaleOption().Matches(Creation ?? "").LastOrDefault()?.Groups["locale"].Value ?? "";

    public static DatabaseProperties Read(string dump)
    {
        var statements = Statement().Matches(dump).Select(found => $"{found.Groups["before"].Value} :\"name\" {found.Groups["after"].Value}")
            .ToLookup(statement => statement.StartsWith("CREATE", StringComparison.Ordinal));
        return new DatabaseProperties(statements[true].FirstOrDefault(), [.. statements[false]]);
    }

    /// <summary>Whether a dump sorts text as this database does, or does not say.</summary>
    public bool HasLocaleOf(DatabaseProperties dump) =>
        dump.Locale.Length == 0 || Locale.Replace("-", "").Equals(dump.Locale.Replace("-", ""), StringComparison.OrdinalIgnoreCase);

    /// <summary>The changes of a dump that cannot lock the application out of the database which it replaces.</summary>
    /// <param name="isUser">Whether a role is an ordinary one that can log in to this server.</param>
    public IEnumerable<string> SafeChanges(Func<string, bool> isUser) =>
        Changes.Where(change => Addition().IsMatch(change) || (Owner().IsMatch(change) && DumpFile.RolesOf(change).All(isUser)));

    [GeneratedRegex(
        $"""^(?<before>(CREATE|ALTER|COMMENT ON|ALTER ROLE {Name} IN|(GRANT|REVOKE) [A-Z,]+ ON) DATABASE) {Name} (?<after>([^';\n]|'[^']*')*;)$""",
        RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Statement();

    [GeneratedRegex("(LOCALE|LC_COLLATE) = '(?<locale>[^']*)'", RegexOptions.ExplicitCapture)]
    private static partial Regex LocaleOption();

    [GeneratedRegex("""^GRANT |^ALTER .*?:"name" SET (?!\w+_libraries |role |default_transaction_read_only )""")]
    private static partial Regex Addition();

    [GeneratedRegex("""^ALTER DATABASE :"name" OWNER TO """)]
    private static partial Regex Owner();
}
