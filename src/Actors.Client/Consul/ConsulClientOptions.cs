using System.Net;

namespace Actors.Client.Consul;

/// <summary>How a node reaches the Consul agent of its machine.</summary>
public sealed record ConsulClientOptions
{
    /// <summary>A URL or <c>host:port</c>, or "" for no Consul.</summary>
    public string Address { get; init; } = "";

    /// <summary>Whether an address without a scheme uses HTTPS.</summary>
    public bool UsesTls { get; init; }

    public string Token { get; init; } = "";

    /// <summary>A PEM file with Consul's CA, or "" for the CAs of the system.</summary>
    public string CaFile { get; init; } = "";

    public string CertFile { get; init; } = "";

    public string KeyFile { get; init; } = "";

    /// <summary>The address of Consul's DNS server, or null for 127.0.0.1:8600.</summary>
    public IPEndPoint? Dns { get; init; }

    /// <returns>Null if the address is invalid.</returns>
    public static Uri? ParseAddress(string address, bool usesTls = false)
    {
        var scheme = usesTls ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        var text = address.Contains("://", StringComparison.Ordinal) ? address : $"{scheme}://{address}";
        return Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" ? url : null;
    }
}
