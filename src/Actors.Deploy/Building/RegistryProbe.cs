using System.Net.Sockets;
using Actors.Contracts.Images;

namespace Actors.Deploy.Building;

/// <summary>
/// Asks the registries of base images while the .NET SDK compiles. If one cannot be reached, the build leaves the images out instead of trying
/// for half a minute.
/// </summary>
/// <param name="output">The folder in which the build describes its projects.</param>
internal sealed class RegistryProbe(string output)
{
    private const string BaseKey = "base=";

    // pbm.targets looks for it.
    private const string Mark = "unreachable";

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(4);

    /// <param name="buildEnded">The build is over.</param>
    /// <returns>Why a registry cannot be reached; null: all that were asked answered.</returns>
    public async Task<string?> RunAsync(CancellationToken buildEnded)
    {
        using var http = new HttpClient { Timeout = AnswerLimit };
        var asked = new HashSet<string>(StringComparer.Ordinal);
        try
        {
            while (true)
            {
                foreach (var registry in Registries().Where(asked.Add).ToList())
                {
                    if (await FindProblemAsync(http, registry, buildEnded).ConfigureAwait(false) is not { } problem)
                        continue;
                    await File.WriteAllTextAsync(Path.Combine(output, Mark), problem, CancellationToken.None).ConfigureAwait(false);
                    return problem;
                }

                await Task.Delay(LookInterval, buildEnded).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (buildEnded.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>The host of an image's registry, with the port if it names one.</summary>
    public static string RegistryOf(string image) => ImageReference.Parse(image).ApiHost;

    private List<string> Registries() => !Directory.Exists(output) ? [] :
        [.. Directory.EnumerateFiles(output, "*.project").SelectMany(Lines).Where(line => line.StartsWith(BaseKey, StringComparison.Ordinal) && line.Length > BaseKey.Length).Select(line => RegistryOf(line[BaseKey.Length..])).Distinct()];

    // The build may be writing it.
    private static string[] Lines(string file)
    {
        try
        {
            return File.ReadAllText(file).Split('\n', StringSplitOptions.TrimEntries)[..^1];
        }
        catch (IOException)
        {
            return [];
        }
    }

    // Any answer will do, also a refused handshake.
    private static async Task<string?> FindProblemAsync(HttpClient http, string registry, CancellationToken cancellation)
    {
        if (!Uri.TryCreate($"https://{registry}/v2/", UriKind.Absolute, out var address))
            return null;
        try
        {
            using var answer = await http.GetAsync(address, HttpCompletionOption.ResponseHeadersRead, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (HttpRequestException e) when (e.HttpRequestError is HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError or HttpRequestError.ProxyTunnelError)
        {
            return $"{registry} cannot be reached ({(e.GetBaseException() as SocketException ?? (Exception)e).Message})";
        }
        catch (HttpRequestException)
        {
            return null;
        }
        catch (TaskCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"{registry} does not answer";
        }
    }
}
