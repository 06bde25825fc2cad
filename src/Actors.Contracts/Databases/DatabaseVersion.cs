using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Contracts.Images;

namespace Actors.Contracts.Databases;

/// <summary>The release of a database, as far as the format of its files depends on it.</summary>
/// <remarks>It has no minor version where that makes no difference, as since PostgreSQL 10.</remarks>
internal sealed partial record DatabaseVersion(string Product, int Major, int? Minor)
{
    public const string Postgres = "PostgreSQL";
    public const string MySql = "MySQL";
    public const string MariaDb = "MariaDB";

    private const int FirstPostgresWithoutMinor = 10;

    /// <summary>MySQL opens the files of an earlier release only if none of these lies between the two.</summary>
    private static readonly (int Major, int Minor)[] MySqlSteps = [(5, 6), (5, 7), (8, 0), (8, 4), (9, 7)];

    private (int Major, int Minor) Number => (Major, Minor ?? 0);

    /// <summary>Reads the first number of a text, such as <c>16</c> or <c>8.4.3-1.el9</c>.</summary>
    /// <returns>Null: the text does not name one format.</returns>
    public static DatabaseVersion? Read(string product, string? text)
    {
        var found = NumberPattern().Match(text ?? "");
        if (!found.Success) return null;
        var major = int.Parse(found.Groups["major"].Value, CultureInfo.InvariantCulture);
        if (product == Postgres && major >= FirstPostgresWithoutMinor) return new DatabaseVersion(product, major, null);
        return found.Groups["minor"].Success ? new DatabaseVersion(product, major, int.Parse(found.Groups["minor"].Value, CultureInfo.InvariantCulture)) : null;
    }

    /// <summary>The reverse of <see cref="ToString"/>.</summary>
    public static DatabaseVersion? Parse(string text) => text.Split(' ') is [var product, var number] ? Read(product, number) : null;

    /// <returns>Null: only the image itself can tell, as with <c>latest</c> or <c>mysql:8</c>.</returns>
    public static DatabaseVersion? OfTag(string image)
    {
        var name = ImageReference.Parse(image.Split('@')[0]);
        return KnownImage.Of(image).Official switch
        {
            OfficialImage.Postgres when name.Repository.EndsWith("pgvector", StringComparison.Ordinal) =>
                Read(Postgres, name.Tag.Split("pg").ElementAtOrDefault(1)),
            OfficialImage.Postgres => Read(Postgres, name.Tag),
            OfficialImage.MySql => Read(name.Repository.EndsWith("mariadb", StringComparison.Ordinal) ? MariaDb : MySql, name.Tag),
            _ => null,
        };
    }

    /// <param name="variables">Those that an image sets, such as <c>PG_MAJOR=17</c>.</param>
    public static DatabaseVersion? OfImage(IReadOnlyCollection<string> variables)
    {
        return Read(Postgres, Find("PG_MAJOR")) ?? Read(MariaDb, Find("MARIADB_VERSION")) ?? Read(MySql, Find("MYSQL_VERSION"));

        string? Find(string name) => variables.FirstOrDefault(line => line.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..];
    }

    /// <param name="read">Returns the beginning of a file of the folder, or null.</param>
    /// <returns>Null: the folder has no known database.</returns>
    public static DatabaseVersion? OfFolder(Func<string, string?> read)
    {
        if (read("PG_VERSION") is { } postgres) return Read(Postgres, postgres);
        if ((read("mariadb_upgrade_info") ?? read("mysql_upgrade_info")) is { } info && info.Contains(MariaDb, StringComparison.Ordinal))
            return Read(MariaDb, info);
        if (read("mysql_upgrade_history") is { } history) return Read(MySql, HistoryEntry().Matches(history).LastOrDefault()?.Groups[1].Value);

        // The history began with MySQL 8.4, and this file with 8.0.
        if (read("mysql.ibd") is not null) return new DatabaseVersion(MySql, 8, 0);
        return read("auto.cnf") is null ? null : new DatabaseVersion(MySql, 5, 7);
    }

    public bool Opens(DatabaseVersion files) => (Product, files.Product) switch
    {
        (Postgres, Postgres) => this == files,
        (MariaDb, MariaDb) => !IsBefore(Number, files.Number),
        (MariaDb, MySql) => files.Major < 8,

        // The files of 5.6 look like those of 5.7.
        (MySql, MySql) when Major == 5 => files.Major == 5,
        (MySql, MySql) => !IsBefore(Number, files.Number) && !MySqlSteps.Any(step => IsBefore(files.Number, step) && IsBefore(step, Number)),
        _ => false,
    };

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Product} {Major}{(Minor is null ? "" : ".")}{Minor}");

    private static bool IsBefore((int, int) one, (int, int) other) => one.CompareTo(other) < 0;

    // Debian's versions may begin with an epoch.
    [GeneratedRegex(@"^([0-9]:)?(?<major>[0-9]{1,3})(\.(?<minor>[0-9]{1,3}))?", RegexOptions.ExplicitCapture)]
    private static partial Regex NumberPattern();

    [GeneratedRegex(@"""version""\s*:\s*""([^""]*)")]
    private static partial Regex HistoryEntry();
}
