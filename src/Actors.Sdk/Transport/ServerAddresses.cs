using System.Globalization;

namespace Actors.Sdk.Transport;

/// <summary>Reads the forms of <see cref="ActorsOptions.Servers"/>.</summary>
internal static class ServerAddresses
{
    private const string SocketPrefix = "unix://";

    public static bool AreValid(IList<string> servers) =>
        servers.Count > 0 && (SocketOf(servers) is not null || servers.All(IsHttp) || servers.All(server => Split(server) is not null));

    public static bool AreHttp(IList<string> servers) => SocketOf(servers) is not null || servers.Any(IsHttp);

    /// <summary>The service alone decides this, by naming a CA. Were the servers asked, anybody on the way could answer "no" and read the token.</summary>
    public static bool AreEncryptedAkka(ActorsOptions options) => !AreHttp(options.Servers) && !string.IsNullOrEmpty(options.CaFile);

    /// <summary>
    /// <c>NOMAD_CACERT</c> may be set for another region, or only for HTTPS. A service without a token has no secret to lose, and no right that
    /// somebody on the way would not have too.
    /// </summary>
    public static bool IsTlsOptional(ActorsOptions options) => options.IsCaFileDefault && string.IsNullOrWhiteSpace(options.Token);

    /// <summary>The path of the socket that is the only server; null: it is none.</summary>
    public static string? SocketOf(IList<string> servers) =>
        servers is [var only] && only.StartsWith(SocketPrefix + "/", StringComparison.Ordinal) ? only[SocketPrefix.Length..] : null;

    public static IReadOnlyList<Uri> Http(IList<string> servers) =>
        SocketOf(servers) is null ? [.. servers.Select(server => new Uri(server))] : [new Uri("http://localhost")];

    public static IReadOnlyList<(string Host, int Port)> Akka(IList<string> servers) => [.. servers.Select(server => Split(server)!.Value)];

    private static bool IsHttp(string server) => Uri.TryCreate(server, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https" && uri.Host.Length > 0;

    private static (string Host, int Port)? Split(string server)
    {
        var colon = server.LastIndexOf(':');
        return colon > 0 && int.TryParse(server.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is > 0 and < 65536 && !server.Contains('/', StringComparison.Ordinal)
            ? (server[..colon], port)
            : null;
    }
}
