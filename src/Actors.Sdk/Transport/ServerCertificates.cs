using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Actors.Sdk.Transport;

/// <summary>Decides to whom a service tells its token.</summary>
internal static class ServerCertificates
{
    /// <summary>Accepts certificates of the CAs in a file only.</summary>
    public static X509ChainPolicy TrustOnly(string caFile)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        policy.CustomTrustStore.ImportFromPemFile(caFile);
        return policy;
    }

    /// <summary>
    /// Accepts servers as agents do, by the name <c>server.REGION.nomad</c>: their certificates lack the names under which others know them. The same CA signs
    /// the certificates of client nodes, which must not get tokens. A certificate that names no role must be for the host.
    /// </summary>
    /// <exception cref="AuthenticationException">The certificate is refused, with the reason.</exception>
    public static bool Check(object connection, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is not X509Certificate2 shown)
            throw new AuthenticationException("It sent no certificate.");
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
        {
            throw new AuthenticationException(chain?.ChainStatus.All(status => status.Status == X509ChainStatusFlags.NotTimeValid) == true
                ? "Its certificate has expired or is not valid yet. Compare the clocks."
                : $"Its certificate was signed by {shown.Issuer}, which is not in ActorsOptions.CaFile (NOMAD_CACERT). Use a copy of tls/ca.pem of a server.");
        }

        var names = shown.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(extension => extension.EnumerateDnsNames()).ToList();
        var roles = names.FindAll(name => name.EndsWith(".nomad", StringComparison.OrdinalIgnoreCase));
        var isServer = roles.Count == 0
            ? !errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            : roles.Exists(role => role.StartsWith("server.", StringComparison.OrdinalIgnoreCase));
        return isServer ? true : throw new AuthenticationException($"Its certificate is not for a server, but for {string.Join(", ", names.DefaultIfEmpty(shown.Subject))}.");
    }
}
