using System.Globalization;
using System.Text;
using System.Text.Json;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Link;
using Actors.Web.Allocations;

namespace Actors.Web.Files;

/// <summary>A directory of an allocation, or the beginning of a file.</summary>
/// <param name="Path">Path relative to the allocation's directory.</param>
/// <param name="Text">The text of a file; null for directories and binary files.</param>
/// <param name="Problem">Why the path cannot be shown, or null.</param>
public sealed record FilesModel(AllocationRow Allocation, string Path, IReadOnlyList<FileRow> Files, string? Text, bool IsDirectory, long Size, string? Problem, DateTimeOffset Now)
{
    private const int ShownBytes = 256 * 1024;

    /// <summary>The parent directories with their addresses.</summary>
    public IEnumerable<(string Name, string Link)> Way
    {
        get
        {
            var parts = Path.Split('/', StringSplitOptions.RemoveEmptyEntries);
            return parts.Select((name, at) => (name, Address(string.Join('/', parts.Take(at + 1)))));
        }
    }

    /// <summary>The address of the raw file.</summary>
    public string Download => $"../v1/client/fs/cat/{Allocation.Id}?path={Uri.EscapeDataString(Path)}";

    public string Address(string path) => Links.Allocation(Allocation.Id, "fs" + (path.Length > 0 ? "/" + string.Join('/', path.Split('/').Select(Uri.EscapeDataString)) : ""));

    internal static async Task<FilesModel> OfAsync(ApiRequest request, Allocation allocation, string path, DateTimeOffset now)
    {
        var model = new FilesModel(AllocationRow.Of(allocation), path, [], null, true, 0, null, now);
        try
        {
            var file = path.Length == 0 ? null : FileRow.Read(JsonDocument.Parse(await AskAsync(request, allocation, StreamMethods.Stat, path)).RootElement, path);
            if (file is { IsDirectory: false })
            {
                var bytes = await AskAsync(request, allocation, StreamMethods.ReadAt, path, ShownBytes);
                return model with { IsDirectory = false, Size = file.Size, Text = TextOf(bytes) };
            }

            var entries = JsonDocument.Parse(await AskAsync(request, allocation, StreamMethods.List, path)).RootElement.EnumerateArray();
            return model with { Files = [.. entries.Select(e => FileRow.Read(e, path)).OrderByDescending(f => f.IsDirectory).ThenBy(f => f.Name, StringComparer.Ordinal)] };
        }
        catch (Exception e) when (e is Server.ClientCallException or Server.ClientUnreachableException)
        {
            return model with { Problem = e.Message };
        }
    }

    private static async Task<ReadOnlyMemory<byte>> AskAsync(ApiRequest request, Allocation allocation, string method, string path, long limit = 0)
    {
        var arguments = new FileArguments { AllocationId = allocation.Id, Path = "/" + path, Limit = limit, Follow = false, Plain = true };
        await using var call = await request.Region.CallClientAsync(allocation.NodeId, method, JsonSerializer.SerializeToUtf8Bytes(arguments, StreamJson.Default.FileArguments), request.Aborted);
        return await ClientReply.ReadWholeAsync(request, call);
    }

    // Files with a zero byte are binary.
    private static string? TextOf(ReadOnlyMemory<byte> bytes) => bytes.Span.Contains((byte)0) ? null : Encoding.UTF8.GetString(bytes.Span);
}

/// <param name="Path">Path relative to the allocation's directory.</param>
public sealed record FileRow(string Name, string Path, bool IsDirectory, long Size, DateTimeOffset Changed)
{
    internal static FileRow Read(JsonElement file, string folder)
    {
        var name = file.GetProperty("Name").GetString() ?? "";
        var isDirectory = file.GetProperty("IsDir").GetBoolean();
        return new FileRow(
            name,
            folder.Length == 0 ? name : $"{folder}/{name}",
            isDirectory,
            file.GetProperty("Size").GetInt64(),
            DateTimeOffset.Parse(file.GetProperty("ModTime").GetString()!, CultureInfo.InvariantCulture));
    }
}
