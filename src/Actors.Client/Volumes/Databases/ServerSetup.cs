using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Contracts.Databases;
using Actors.Contracts.Volumes;

namespace Actors.Client.Volumes.Databases;

/// <summary>
/// How a PostgreSQL is set up, by its own answer. It is a file in the data directory, so every backup, copy and move has the answer for its files.
/// The task can write that file, so it decides nothing outside of the task's own image and volume.
/// </summary>
internal sealed record ServerSetup
{
    public const int MaxBytes = 4 << 20;

    public string Superuser { get; init => field = value ?? ""; } = "";

    /// <summary>The database that the task asks the image to create.</summary>
    public string Database { get; init => field = value ?? ""; } = "";

    public int Port { get; init; }

    /// <summary>The path of its <c>pg_hba.conf</c> in the container.</summary>
    public string? RulesFile { get; init; }

    /// <summary>The settings that matter wherever its files are opened, as lines of <c>postgresql.conf</c>.</summary>
    public string Settings { get; init => field = value ?? ""; } = "";

    /// <inheritdoc cref="DatabaseSetup.SettingsHash"/>
    public string SettingsHash { get; init => field = value ?? ""; } = "";

    public int PreparedTransactions { get; init; }

    /// <summary>A preloaded library writes records of its own into the log.</summary>
    public bool HasCustomLog { get; init; }

    /// <summary>The options of <c>initdb</c> for the first locale whose order depends on the image, or null.</summary>
    public string? Locale { get; init; }

    /// <inheritdoc cref="DatabaseSetup.SortOrder"/>
    public string? SortOrder { get; init; }

    /// <inheritdoc cref="DatabaseSetup.RefusedSortOrder"/>
    public string? RefusedSortOrder { get; init; }

    /// <inheritdoc cref="DatabaseSetup.HasStaleIndexes"/>
    public bool HasStaleIndexes { get; init; }

    /// <summary>The last image with <see cref="SortOrder"/> that has run on the files.</summary>
    public string? ImageId { get; init; }

    /// <summary>Its digest in a registry, or null.</summary>
    public string? ImageDigest { get; init; }

    /// <inheritdoc cref="DatabaseSetup.HasOwnArchive"/>
    public bool HasOwnArchive { get; init; }

    /// <inheritdoc cref="DatabaseSetup.ArchivesToRegion"/>
    public bool ArchivesToRegion { get; init; }

    /// <summary>How many databases an interrupted <c>DROP DATABASE</c> has left.</summary>
    public int InvalidDatabases { get; init; }

    /// <summary>A JSON object with the hash of each role's password, in hexadecimal digits. It never leaves the node.</summary>
    public string? Passwords { get; init; }

    /// <summary>Reads the file of a volume. It blocks.</summary>
    /// <returns>Null if the server has never answered.</returns>
    public static ServerSetup? Read(string volume) =>
        DatabaseFiles.ReadOfPostgres(volume, PostgresTasks.SetupFile, MaxBytes) is { } bytes ? Parse(Encoding.UTF8.GetString(bytes).Split('\n', 2)[^1]) : null;

    /// <returns>Null if the text is damaged.</returns>
    public static ServerSetup? Parse(string json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, SetupJson.Default.ServerSetup);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public string ToJson() => JsonSerializer.Serialize(this, SetupJson.Default.ServerSetup);

    public DatabaseSetup ForRegion() => new(Shorten(Superuser)!, Port, Shorten(SettingsHash)!)
    {
        SortOrder = Shorten(SortOrder),
        RefusedSortOrder = Shorten(RefusedSortOrder),
        HasStaleIndexes = HasStaleIndexes,
        HasOwnArchive = HasOwnArchive,
        ArchivesToRegion = ArchivesToRegion,
    };

    /// <summary>Adds to a new answer what only the earlier one knows. The indexes keep their order, whichever image runs.</summary>
    public ServerSetup After(ServerSetup? earlier)
    {
        if (earlier?.SortOrder is null || earlier.Locale != Locale) return this;
        if (earlier.SortOrder == SortOrder) return this with { RefusedSortOrder = earlier.RefusedSortOrder, ImageDigest = ImageDigest ?? earlier.ImageDigest };
        return this with { SortOrder = earlier.SortOrder, ImageId = earlier.ImageId, ImageDigest = earlier.ImageDigest, HasStaleIndexes = true };
    }

    private static string? Shorten(string? text) => text is null ? null : string.Concat(text.Where(letter => !char.IsControl(letter)).Take(100));
}

[JsonSerializable(typeof(ServerSetup))]
internal sealed partial class SetupJson : JsonSerializerContext;
