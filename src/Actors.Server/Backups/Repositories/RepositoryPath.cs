using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Actors.Server.Backups.Repositories;

/// <summary>A file or a folder of a repository.</summary>
/// <param name="Repository">The repository's folder in the target, with a final slash.</param>
/// <param name="Kind">One of restic's folders, <see cref="Config"/>, or "" for the whole repository.</param>
/// <param name="Hash">The name of a file in that folder, or "".</param>
internal sealed partial record RepositoryPath(string Repository, string Kind, string Hash)
{
    /// <summary>Beside the images, which programs of a node get through its agent in the same way. No image has such a name.</summary>
    public const string Route = "/v2/_backups/";

    public const string Config = "config";

    /// <summary>The folder of <see cref="WalFile"/>s. Restic does not know it.</summary>
    public const string Wal = "wal";

    /// <summary>The parameter with which a server asks another one to leave damaged files out of a list.</summary>
    public const string OnlyIntact = "intact";

    public bool IsFolder => Hash.Length == 0 && Kind != Config;

    /// <summary>Where it is in the target.</summary>
    public string Name => Kind switch
    {
        "" or Config => Repository + Kind,
        "data" when Hash.Length > 0 => $"{Repository}data/{Hash[..2]}/{Hash}",
        _ => $"{Repository}{Kind}/{Hash}",
    };

    public static string OfVolume(string id) => $"volumes/{id}/";

    public static bool IsConfig(string name) => Path.GetFileName(name) == Config;

    /// <summary>Reads a path of restic's protocol, or a <see cref="Name"/>; null: it is neither.</summary>
    public static RepositoryPath? Parse(string text) => Pattern().Match(text) is { Success: true, Groups: var groups }
        ? new RepositoryPath(groups["repository"].Value, groups["kind"].Value, groups["hash"].Value)
        : null;

    [GeneratedRegex(@"^(?<repository>(volumes|regions)/[0-9a-fA-F-]{16,36}/)"
        + @"((?<kind>config)|(?<kind>data|index|keys|locks|snapshots)/(([0-9a-f]{2}/)?(?<hash>[0-9a-f]{64}))?"
        + @"|(?<kind>wal)/(?<hash>[0-9a-f-]{1,100}-[0-9a-f]{64})?)?\z")]
    private static partial Regex Pattern();
}

internal sealed record ListedFile(string Name, long Size);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(List<ListedFile>))]
[JsonSerializable(typeof(RegionBackupStatus))]
[JsonSerializable(typeof(RegionSnapshot))]
internal sealed partial class BackupsJson : JsonSerializerContext;
