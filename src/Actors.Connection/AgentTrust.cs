using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Actors.Tls;

namespace Actors.Connection;

/// <summary>Which certificates of agents a command accepts, and which one it shows. The same flags and variables as Nomad's.</summary>
/// <param name="authorities">Null: the machine's.</param>
/// <param name="own">The certificate to show, or null.</param>
/// <param name="serverName">The name in the agent's certificate; null: the host that is connected to.</param>
/// <param name="skipsVerification">Any certificate is accepted.</param>
internal sealed class AgentTrust(X509Certificate2Collection? authorities, X509Certificate2? own, string? serverName, bool skipsVerification, TimeProvider time)
{
    /// <summary>Why the last certificate was refused; null: none was.</summary>
    public string? Problem { get; private set; }

    public bool HasOwnAuthority => authorities is not null;

    /// <exception cref="ConnectionException">A file can't be used.</exception>
    public static AgentTrust Read(Func<string, string?> variable, RegionContext? context, string start, TimeProvider time)
    {
        try
        {
            var authorities = new X509Certificate2Collection();
            if (variable("NOMAD_CACERT") is { } file)
                authorities.AddRange(PemFiles.LoadAll(Path.GetFullPath(file, start)));
            if (variable("NOMAD_CAPATH") is { } folder)
            {
                foreach (var found in Directory.EnumerateFiles(Path.GetFullPath(folder, start)).Where(path => Path.GetExtension(path) is ".pem" or ".crt" or ".cer"))
                    authorities.AddRange(PemFiles.LoadAll(found));
            }

            if (authorities.Count == 0 && context?.Authority is { } saved)
                authorities.ImportFromPem(saved);
            var (cert, key) = (variable("NOMAD_CLIENT_CERT"), variable("NOMAD_CLIENT_KEY"));
            if (cert is null != key is null)
                throw new ConnectionException("-client-cert and -client-key belong together");
            return new AgentTrust(
                authorities.Count > 0 ? authorities : null,
                cert is null ? null : PemFiles.LoadForTls(Path.GetFullPath(cert, start), Path.GetFullPath(key!, start)),
                variable("NOMAD_TLS_SERVER_NAME") ?? context?.ServerName,
                variable("NOMAD_SKIP_VERIFY") is "true" or "1",
                time);
        }
        catch (Exception e) when (e is TlsException or CryptographicException or IOException or UnauthorizedAccessException)
        {
            throw new ConnectionException(e.Message, e);
        }
    }

    /// <param name="servers">The connection leads to one of them.</param>
    public SslClientAuthenticationOptions Options(Uri[] servers) => new()
    {
        LocalCertificateSelectionCallback = own is null ? null : (_, _, _, _, _) => own,
        RemoteCertificateValidationCallback = (_, certificate, chain, errors) => skipsVerification || (Problem = FindProblem(servers, certificate as X509Certificate2, chain, errors)) is null,
    };

    private string? FindProblem(Uri[] servers, X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is null)
            return "it sent no certificate";
        if (authorities is null && errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
            return $"its certificate was signed by {certificate.Issuer}, which this machine does not trust. Set -ca-cert or NOMAD_CACERT to the region's CA certificate.";
        if (authorities is not null && PeerCheck.FindProblem(certificate, chain?.ChainPolicy.ExtraStore ?? [], authorities, time.GetUtcNow()) is { } problem)
            return $"its certificate {problem}";
        return Array.Exists(servers, server => certificate.MatchesHostname(serverName ?? server.IdnHost))
            ? null
            : $"its certificate is for {string.Join(", ", CertificateNames.DnsNamesOf(certificate).Concat(CertificateNames.AddressesOf(certificate).Select(ip => ip.ToString())))}, not for {serverName ?? servers[0].Host}. Set -tls-server-name or NOMAD_TLS_SERVER_NAME to one of these names.";
    }
}
