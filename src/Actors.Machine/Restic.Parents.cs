using System.Globalization;
using System.Text.Json;

namespace Actors.Machine;

/// <summary>Snapshots that take files from a parent snapshot. Restic does not read a file that the parent has with the same path, size and time.</summary>
public sealed partial class Restic
{
    private const string DraftTag = "actors-draft";
    private const int SomeFilesUnread = 3;

    /// <param name="parent">The ID of a snapshot, or null to read all files.</param>
    /// <returns>The snapshot, and the number of files that it has from the parent.</returns>
    public async Task<(string Id, long UnreadFiles)> SaveAsync(string directory, string? parent, IEnumerable<string> paths, CancellationToken cancellationToken)
    {
        var summary = await SaveAsync(directory, parent, paths, acceptedCode: 0, cancellationToken).ConfigureAwait(false);
        return (summary.GetProperty("snapshot_id").GetString()!, summary.GetProperty("files_unmodified").GetInt64());
    }

    /// <summary>Saves files that may change or vanish meanwhile. The snapshot is dated 1970, so that "latest" never prefers it to a backup.</summary>
    public async Task<string> SaveDraftAsync(string directory, string? parent, IEnumerable<string> arguments, CancellationToken cancellationToken)
    {
        string[] marked = ["--tag", DraftTag, "--time", "1970-01-02 00:00:00", .. arguments];
        var summary = await SaveAsync(directory, parent, marked, SomeFilesUnread, cancellationToken).ConfigureAwait(false);
        return summary.GetProperty("snapshot_id").GetString()!;
    }

    public async Task<IReadOnlyList<string>> FindDraftsAsync(CancellationToken cancellationToken)
    {
        var json = "";
        await RunAsync(["snapshots", "--no-lock", "--json", "--tag", DraftTag], "/", ReadAsync, cancellationToken).ConfigureAwait(false);
        var snapshots = JsonElement.Parse(json);
        return snapshots.ValueKind == JsonValueKind.Array ? [.. snapshots.EnumerateArray().Select(found => found.GetProperty("id").GetString()!)] : [];

        async Task ReadAsync(StreamReader output) => json = await output.ReadToEndAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <param name="visit">Gets the absolute path of each file, and an inode with its size and time.</param>
    public Task ListFilesAsync(string snapshot, Action<string, Inode> visit, CancellationToken cancellationToken)
    {
        return RunAsync(["ls", "--no-lock", "--json", "--", snapshot], "/", ReadAsync, cancellationToken);

        async Task ReadAsync(StreamReader output)
        {
            while (await output.ReadLineAsync(cancellationToken).ConfigureAwait(false) is { } line)
            {
                using var document = JsonDocument.Parse(line);
                var node = document.RootElement;
                if (!node.TryGetProperty("type", out var type) || !type.ValueEquals("file")) continue;
                var size = node.TryGetProperty("size", out var bytes) ? bytes.GetInt64() : 0;
                if (ReadNanoseconds(node.GetProperty("mtime")) is { } modified)
                    visit(node.GetProperty("path").GetString()!, default(Inode) with { Size = size, Modified = modified });
            }
        }
    }

    /// <returns>Null for a time that an <see cref="Inode"/> cannot give to a copy.</returns>
    private static long? ReadNanoseconds(JsonElement text)
    {
        const long Second = 1_000_000_000;
        if (!text.TryGetDateTimeOffset(out var time) || time.ToUnixTimeSeconds() is < 0 or >= long.MaxValue / Second) return null;
        var fraction = text.GetString()!.Split('.').ElementAtOrDefault(1)?.Split('Z', '+', '-')[0] ?? "";
        return (time.ToUnixTimeSeconds() * Second) + long.Parse(fraction.PadRight(9, '0'), CultureInfo.InvariantCulture);
    }

    private async Task<JsonElement> SaveAsync(
        string directory, string? parent, IEnumerable<string> arguments, int acceptedCode, CancellationToken cancellationToken)
    {
        var summary = "";
        string[] reuse = parent is null ? ["--force"] : [$"--parent={parent}", "--ignore-inode"];
        await RunAsync([.. Backup, .. reuse, .. arguments], directory, ReadAsync, cancellationToken, acceptedCode).ConfigureAwait(false);
        return JsonElement.Parse(summary);

        async Task ReadAsync(StreamReader output) => summary = (await ReadLastLinesAsync(output).ConfigureAwait(false)).LastOrDefault("");
    }
}
