namespace Actors.Server.Certificates;

/// <summary>From where the region gets certificates for the public addresses of its services (ACME, RFC 8555).</summary>
public sealed record AcmeOptions
{
    public const string Http = "http-01";
    public const string TlsAlpn = "tls-alpn-01";
    public const string Dns = "dns-01";

    /// <summary>The directory of the certificate authority; null: no certificates are ordered.</summary>
    public Uri? Directory { get; init; }

    /// <summary>Where the authority reaches the operator; "": nowhere.</summary>
    public string Email { get; init; } = "";

    /// <summary>The certificates that the directory's own is checked with; "": those of the system.</summary>
    public string CaFile { get; init; } = "";

    /// <summary>Names the operator's account at an authority that requires external account binding; "": there is none.</summary>
    public string EabKeyId { get; init; } = "";

    /// <summary>The secret that belongs to <see cref="EabKeyId"/>.</summary>
    public IReadOnlyList<byte> EabHmacKey { get; init; } = [];

    /// <summary>The hosts that get a certificate, such as <c>*.example.com</c> for all below; empty: all.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>The kinds of validation. When one fails, the next attempt uses the next one.</summary>
    public IReadOnlyList<string> Challenges { get; init; } = [Http, TlsAlpn];

    /// <summary>The pause after the first failure. Let's Encrypt allows five failed validations of a host in an hour.</summary>
    public TimeSpan Retry { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Whether tags for Traefik and Fabio give services addresses.</summary>
    public bool WithTags { get; init; }
}
