using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Contracts.Images;
using SharpCompress.Common;
using SharpCompress.Compressors.ZStandard;

namespace Actors.Deploy.Images;

/// <summary>
/// Identifies a layer by the files in it. Builds store the time in each layer, so that the same source gives another archive each time.
/// The identity leaves out times and the order of files.
/// </summary>
internal static partial class LayerContent
{
    // The .NET SDK writes the times of static files into this file of a web application.
    private const string StaticFiles = ".staticwebassets.endpoints.json";

    /// <summary>The identity of a layer's files, as a digest.</summary>
    /// <exception cref="DeployException">The layer is damaged, or has an unknown compression.</exception>
    public static async Task<string> IdentifyAsync(LocalLayer layer, CancellationToken cancellation)
    {
        try
        {
            return await IdentifyFilesAsync(layer, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            // Engines read archives that .NET does not, such as those with sparse files.
            return await IsIntactAsync(layer, cancellation).ConfigureAwait(false) ? layer.DiffId : throw new DeployException(
                $"Cannot read the layer {layer.DiffId}: it is damaged, or compressed with neither gzip nor zstd. Pull the base image again.", e);
        }
    }

    private static bool IsUnreadable(Exception e) =>
        e is InvalidDataException or IOException or NotSupportedException or FormatException or OverflowException or ArgumentException
            or ZstdException or SharpCompressException;

    private static Stream OpenArchive(LocalLayer layer) => layer.IsCompressed ? new GZipStream(layer.Open(), CompressionMode.Decompress) : layer.Open();

    private static async Task<bool> IsIntactAsync(LocalLayer layer, CancellationToken cancellation)
    {
        try
        {
            await using var archive = OpenArchive(layer);
            return await ImageDigest.OfAsync(archive, cancellation).ConfigureAwait(false) == layer.DiffId;
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            return false;
        }
    }

    private static async Task<string> IdentifyFilesAsync(LocalLayer layer, CancellationToken cancellation)
    {
        await using var archive = OpenArchive(layer);
        await using var reader = new TarReader(archive);
        var lines = new List<string>();
        while (await reader.GetNextEntryAsync(copyData: false, cancellation).ConfigureAwait(false) is { } entry)
        {
            if (entry.EntryType is TarEntryType.GlobalExtendedAttributes)
                continue;
            var attributes = entry is PaxTarEntry pax
                ? string.Join(',', pax.ExtendedAttributes.Where(attribute => attribute.Key.StartsWith("SCHILY.xattr.", StringComparison.Ordinal)).Select(attribute => $"{attribute.Key}={attribute.Value}").Order(StringComparer.Ordinal))
                : "";
            var device = entry is PosixTarEntry { EntryType: TarEntryType.BlockDevice or TarEntryType.CharacterDevice } special ? $"{special.DeviceMajor}:{special.DeviceMinor}" : "";
            lines.Add($"{entry.Name.Trim('/')}\n{entry.EntryType}\n{(int)entry.Mode}\n{entry.Uid}:{entry.Gid}\n{entry.LinkName}\n{attributes}\n{device}\n{await HashAsync(entry, cancellation).ConfigureAwait(false)}\n");
        }

        lines.Sort(StringComparer.Ordinal);
        return ImageDigest.Of(Encoding.UTF8.GetBytes(string.Concat(lines)));
    }

    private static async Task<string> HashAsync(TarEntry entry, CancellationToken cancellation)
    {
        if (entry.DataStream is not { } data)
            return "";
        if (!entry.Name.EndsWith(StaticFiles, StringComparison.Ordinal))
            return Convert.ToHexStringLower(await SHA256.HashDataAsync(data, cancellation).ConfigureAwait(false));
        using var text = new StreamReader(data, Encoding.UTF8);
        return ImageDigest.Of(Encoding.UTF8.GetBytes(LastModified().Replace(await text.ReadToEndAsync(cancellation).ConfigureAwait(false), "")));
    }

    [GeneratedRegex("""\{\s*"Name":\s*"Last-Modified",\s*"Value":\s*"[^"]*"\s*\}""")]
    private static partial Regex LastModified();
}
