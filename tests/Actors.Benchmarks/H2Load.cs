using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>Sends requests with h2load, because wrk has no HTTP/2.</summary>
internal static partial class H2Load
{
    /// <returns>Requests per second.</returns>
    /// <exception cref="InvalidOperationException">Requests failed, or the server chose another protocol.</exception>
    public static async Task<double> MeasureAsync(string url, int port, bool isHttp2, int connections, TimeSpan time)
    {
        string[] protocol = isHttp2 ? [] : ["--h1"];
        await using var load = PbmProcess.StartProgram(
            "h2load", [.. protocol, $"--clients={connections}", $"--duration={time.TotalSeconds:0}", $"--connect-to=127.0.0.1:{port}", url]);
        await load.EndAsync(time + TimeSpan.FromMinutes(1));
        return Success().Match(load.Output) is { Success: true } match && isHttp2 == load.Output.Contains("protocol: h2", StringComparison.Ordinal)
            ? double.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)
            : throw new InvalidOperationException($"requests failed:\n{load.Output}");
    }

    [GeneratedRegex(@"([0-9.]+) req/s.* 0 failed.*codes: [1-9]\d* 2xx, 0 3xx", RegexOptions.Singleline)]
    private static partial Regex Success();
}
