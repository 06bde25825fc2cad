using System.Formats.Tar;
using System.IO.Compression;
using Actors.Deploy.Images;

namespace Actors.Deploy.Dotnet;

/// <summary>Finds out whether an image has a shell.</summary>
internal static class ImageShell
{
    /// <summary>Reads from the bottom up, so that a usual image is known after a few megabytes.</summary>
    public static async Task<bool> ExistsAsync(LocalImage image, CancellationToken cancellation)
    {
        foreach (var layer in image.Layers)
        {
            if (await MayHaveShellAsync(layer, cancellation).ConfigureAwait(false))
                return true;
        }

        return false;
    }

    private static async Task<bool> MayHaveShellAsync(LocalLayer layer, CancellationToken cancellation)
    {
        await using var stream = layer.Open();
        await using var archive = layer.IsCompressed ? new GZipStream(stream, CompressionMode.Decompress) : stream;
        await using var reader = new TarReader(archive);
        try
        {
            while (await reader.GetNextEntryAsync(copyData: false, cancellation).ConfigureAwait(false) is { } entry)
            {
                if (ImagePaths.Resolve("/", entry.Name) is "/bin/sh" or "/usr/bin/sh")
                    return true;
            }

            return false;
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException or NotSupportedException)
        {
            // Engines read more kinds of archives than .NET does.
            return true;
        }
    }
}
