using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Actors.Tls;

/// <summary>A certificate that was refused.</summary>
/// <param name="Peer">Whose: the address that was dialled or from which the caller came; "" if that is not known.</param>
/// <param name="IsCaller">The other side began the connection.</param>
/// <param name="Certificate">Which, for people.</param>
/// <param name="Reason">Why.</param>
public sealed record RefusedPeer(string Peer, bool IsCaller, string Certificate, string Reason)
{
    /// <summary>Whether the certificate names an agent of this region, regardless of its issuer.</summary>
    public bool NamesAgent { get; init; }
}

/// <summary>
/// An agent's certificate, those between it and its CA, and the CAs that it trusts, as all of its connections use them.
/// </summary>
public sealed class TlsCredentials : IDisposable
{
    private const SslProtocols Protocols = SslProtocols.Tls12 | SslProtocols.Tls13;

    private readonly string _ca;
    private readonly string _cert;
    private readonly string _key;
    private readonly string _region;
    private readonly TimeProvider _time;
    private readonly Lock _lock = new();
    private volatile Loaded _current;

    /// <summary>Reads the files.</summary>
    /// <exception cref="TlsException">One of them can't be used.</exception>
    public TlsCredentials(TlsOptions options, string region, TimeProvider time)
    {
        (Options, _region, _time) = (options, region, time);
        _ca = Named(options.CaFile, "ca_file");
        _cert = Named(options.CertFile, "cert_file");
        _key = Named(options.KeyFile, "key_file");
        _current = Load();
    }

    private sealed record Loaded(X509Certificate2 Certificate, SslStreamCertificateContext Context, X509Certificate2Collection Authorities, string Texts);

    public TlsOptions Options { get; }

    /// <summary>Called for each certificate that is refused, from any thread.</summary>
    public event Action<RefusedPeer>? Refused;

    /// <summary>Called when new files are in use.</summary>
    public event Action? Replaced;

    /// <summary>This agent's certificate.</summary>
    public X509Certificate2 Certificate => _current.Certificate;

    public DateTimeOffset Expires => _current.Certificate.NotAfter.ToUniversalTime();

    /// <summary>Why others will refuse this agent's certificate; null: they won't.</summary>
    public string? FindOwnProblem()
    {
        var current = _current;
        return PeerCheck.FindProblem(current.Certificate, [], current.Authorities, _time.GetUtcNow());
    }

    /// <summary>Reads the files again. Connections that exist are kept.</summary>
    /// <returns>False: nothing has changed.</returns>
    /// <exception cref="TlsException">One of the files can't be used. The old certificate stays in use.</exception>
    public bool Reload()
    {
        lock (_lock)
        {
            if (ReadTexts() == _current.Texts)
                return false;

            // The old certificate is not disposed: a handshake may be using it.
            _current = Load();
        }

        Replaced?.Invoke();
        return true;
    }

    /// <summary>Options for accepting one connection: callers need a certificate of one of the roles. With none, they need no certificate.</summary>
    /// <param name="caller">From where it comes, for messages.</param>
    public SslServerAuthenticationOptions Accept(PeerRoles roles, EndPoint? caller, params List<SslApplicationProtocol> protocols) => new()
    {
        ServerCertificateContext = _current.Context,
        ClientCertificateRequired = roles != PeerRoles.None,
        RemoteCertificateValidationCallback = (_, certificate, chain, _) => roles == PeerRoles.None || IsAccepted(AddressOf(caller), isCaller: true, certificate, chain, roles),
        EnabledSslProtocols = Protocols,
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        ApplicationProtocols = protocols.Count > 0 ? protocols : null,
    };

    /// <summary>As <see cref="Accept"/>, and also callers without a certificate. <see cref="SslStream.IsMutuallyAuthenticated"/> tells them apart.</summary>
    public SslServerAuthenticationOptions AcceptOrAnonymous(PeerRoles roles, EndPoint caller)
    {
        var options = Accept(roles, caller);
        options.RemoteCertificateValidationCallback = (_, certificate, chain, _) => certificate is null || IsAccepted(AddressOf(caller), isCaller: true, certificate, chain, roles);
        return options;
    }

    /// <summary>As <see cref="Accept"/>, for whoever accepts many connections with one object: it gets each new certificate.</summary>
    public SslServerAuthenticationOptions AcceptAll(PeerRoles roles)
    {
        var options = Accept(roles, caller: null);

        // A callback could choose the certificate, but not those between it and its CA.
        Replaced += () => options.ServerCertificateContext = _current.Context;
        return options;
    }

    /// <summary>
    /// Options for callers of the HTTP API: they need a certificate only if the agent is set up so. Programs of this machine may connect without one even then, because container
    /// engines have none. What they may do is decided for each request.
    /// </summary>
    public SslServerAuthenticationOptions AcceptHttp(EndPoint? caller)
    {
        var options = Accept(PeerRoles.None, caller, SslApplicationProtocol.Http11);
        if (Options.VerifyHttpsClient)
        {
            options.ClientCertificateRequired = true;
            options.RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
                (certificate is null && caller is IPEndPoint { Address: var address } && IPAddress.IsLoopback(address)) || IsAccepted(AddressOf(caller), isCaller: true, certificate, chain, PeerRoles.None);
        }

        return options;
    }

    /// <summary>Options for connecting to an agent of one of the roles, with the certificate of this moment. See <see cref="AgentHttpHandler"/> for connections that are made later.</summary>
    /// <param name="peer">Its address, for messages; null: the host that the caller names to <see cref="SslStream"/>.</param>
    public SslClientAuthenticationOptions Connect(PeerRoles roles, string? peer = null) => new()
    {
        ClientCertificateContext = _current.Context,
        RemoteCertificateValidationCallback = (stream, certificate, chain, _) => IsAccepted(peer ?? (stream as SslStream)?.TargetHostName ?? "", isCaller: false, certificate, chain, roles),
        EnabledSslProtocols = Protocols,
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
    };

    public void Dispose() => _current.Certificate.Dispose();

    private bool IsAccepted(string peer, bool isCaller, X509Certificate? shown, X509Chain? chain, PeerRoles roles)
    {
        if (shown is not X509Certificate2 certificate)
        {
            Refused?.Invoke(new RefusedPeer(peer, isCaller, "none", "is missing: clients need one that the region's CA has signed"));
            return false;
        }

        var sent = new X509Certificate2Collection();
        if (chain is not null)
            sent.AddRange(chain.ChainPolicy.ExtraStore);
        var problem = PeerCheck.FindProblem(certificate, sent, _current.Authorities, _time.GetUtcNow());
        if (problem is null && roles != PeerRoles.None && Options.VerifyServerHostname && !CertificateNames.HasRole(certificate, roles, _region))
            problem = $"is not for a {(roles.HasFlag(PeerRoles.Client) ? "client or server" : "server")} of region {_region}, but for {string.Join(", ", CertificateNames.DnsNamesOf(certificate))}";
        if (problem is null)
            return true;
        var namesAgent = CertificateNames.HasRole(certificate, PeerRoles.Client | PeerRoles.Server, _region);
        Refused?.Invoke(new RefusedPeer(peer, isCaller, PeerCheck.Describe(certificate), problem) { NamesAgent = namesAgent });
        return false;
    }

    // Without the port, which differs each time: what is refused again and again is told once.
    private static string AddressOf(EndPoint? caller) =>
        caller is IPEndPoint { Address: var address } ? (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString() : "";

    private Loaded Load()
    {
        var texts = ReadTexts();
        var certificate = PemFiles.LoadForTls(_cert, _key);
        var chain = PemFiles.LoadAll(_cert);
        chain.RemoveAt(0);
        return new Loaded(certificate, SslStreamCertificateContext.Create(certificate, chain, offline: true), PemFiles.LoadAll(_ca), texts);
    }

    private string ReadTexts() => PemFiles.Read(_ca) + PemFiles.Read(_cert) + PemFiles.Read(_key);

    private static string Named(string? file, string key) => file ?? throw new TlsException($"TLS needs tls.{key}. \"pbm tls ca create\" and \"pbm tls cert create\" make the files.");
}
