using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Actors.Server.Variables;
using Actors.State.Variables;
using Actors.Tls;

namespace Actors.Api.Alerts;

/// <param name="Owner">To be read after "The certificate of".</param>
/// <param name="Warning">How long before its end it is reported.</param>
internal sealed record WatchedCertificate(string Owner, DateTimeOffset Expires, TimeSpan Warning, string Advice)
{
    private const string IngressPath = "nomad/ingress/";

    /// <summary>A new CA must reach every agent and every user.</summary>
    private static readonly TimeSpan AuthorityWarning = TimeSpan.FromDays(60);

    /// <summary>The CAs on which an agent's certificate depends. Others that it trusts may expire without harm.</summary>
    public static IReadOnlyList<WatchedCertificate> AuthoritiesOf(TlsCredentials tls)
    {
        using var chain = new X509Chain { ChainPolicy = { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true } };
        try
        {
            chain.ChainPolicy.CustomTrustStore.ImportFromPemFile(tls.Options.CaFile!);
            chain.ChainPolicy.ExtraStore.ImportFromPemFile(tls.Options.CertFile!);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            // The files are being replaced. The agent logs it if they stay unusable.
            return [];
        }

        chain.Build(tls.Certificate);
        return [.. chain.ChainElements.Skip(1).Select(element => Of(element.Certificate, $"CA \"{NameOf(element.Certificate)}\"", AuthorityWarning, "Agents refuse each other from then on. Replace the CA on all agents."))];
    }

    /// <summary>The certificates that the ingress keeps in variables.</summary>
    public static IReadOnlyList<WatchedCertificate> OfIngress(VariableState variables, Keyring keyring, TimeSpan warning)
    {
        List<WatchedCertificate> found = [];
        foreach (var variable in variables.Variables.Values.Where(variable => variable.Path.StartsWith(IngressPath, StringComparison.Ordinal)))
        {
            try
            {
                foreach (var text in keyring.Decrypt(variables, variable).Values.Where(text => text.Contains("-----BEGIN CERTIFICATE-----", StringComparison.Ordinal)))
                {
                    using var certificate = X509Certificate2.CreateFromPem(text);
                    found.Add(Of(certificate, NameOf(certificate), warning, $"Browsers refuse it from then on. It is stored in variable {variable.Path}. Details: pbm ingress status"));
                }
            }
            catch (Exception e) when (e is CryptographicException or KeyringException)
            {
                // The ingress cannot use it either, and reports that itself.
            }
        }

        return found;
    }

    // Certificates that are renewed automatically may live shorter than the warning, but never reach the last sixth of their life.
    private static WatchedCertificate Of(X509Certificate2 certificate, string owner, TimeSpan warning, string advice) =>
        new(owner, certificate.NotAfter.ToUniversalTime(), TimeSpan.FromTicks(Math.Min(warning.Ticks, (certificate.NotAfter - certificate.NotBefore).Ticks / 6)), advice);

    private static string NameOf(X509Certificate2 certificate) => certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false);
}
