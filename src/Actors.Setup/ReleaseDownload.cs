using System.Security.Cryptography;

namespace Actors.Setup;

/// <summary>Fetches a package of a release.</summary>
internal static class ReleaseDownload
{
    private const int MaxBytes = 512 << 20;
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(30);

    /// <param name="path">Where it is kept for the next command, under the name that it has in the release.</param>
    /// <param name="report">Gets its URL if it has to be fetched.</param>
    /// <returns>The path.</returns>
    /// <exception cref="SetupException">It cannot be fetched, or differs from its checksum.</exception>
    public static async Task<string> ProvideAsync(string release, string path, Action<string> report, CancellationToken cancellation)
    {
        var name = Path.GetFileName(path);
        if (!Uri.TryCreate($"{release.TrimEnd('/')}/", UriKind.Absolute, out var folder) || !IsSecure(folder))
            throw new SetupException($"{SetupSession.ReleaseVariable}: found \"{release}\", expected a URL with https://");
        using var http = new HttpClient { Timeout = Deadline, MaxResponseContentBufferSize = MaxBytes };
        try
        {
            var sums = await http.GetStringAsync(new Uri(folder, "SHA256SUMS"), cancellation).ConfigureAwait(false);
            var expected = DebianPackage.FindSum(sums.Split('\n'), name) ?? throw new SetupException($"The release at {folder} has no {name}.");
            if (File.Exists(path) && HashOf(await File.ReadAllBytesAsync(path, cancellation).ConfigureAwait(false)) == expected)
                return path;

            report(new Uri(folder, name).AbsoluteUri);
            var package = await http.GetByteArrayAsync(new Uri(folder, name), cancellation).ConfigureAwait(false);
            if (HashOf(package) != expected)
                throw new SetupException($"{name} does not match the SHA256SUMS of its release. No machine was changed.");
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            await File.WriteAllBytesAsync(path, package, cancellation).ConfigureAwait(false);
            return path;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new SetupException($"Cannot download {new Uri(folder, name)}: {e.Message.TrimEnd('.')}. Fetch it yourself, and add -package {name}.", e);
        }
    }

    private static bool IsSecure(Uri url) => url is { Scheme: "https" } or { Scheme: "http", IsLoopback: true };

    private static string HashOf(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content));
}
