using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Actors.Client.Hosting;
using Actors.Contracts.Nodes;

namespace Actors.Client.Fingerprints;

/// <summary>Tells the servers when a node's certificates end, for alerts. The attributes contain Unix times and no host names, because every task can read them.</summary>
internal static class CertificateFingerprint
{
    private const int MaxTimes = 50;

    public static void Take(IDictionary<string, string> attributes, ClientOptions options)
    {
        if (options.Tls is { } tls) NodeKeys.AgentCertificateExpiry.Write(attributes, [tls.Expires]);
        var directory = options.Services.Ingress.Proxy.Certificates;
        if (!Directory.Exists(directory)) return;
        var ends = Directory.EnumerateFiles(directory, "*.crt", new EnumerationOptions()).Select(EndOf).OfType<DateTimeOffset>();
        NodeKeys.IngressCertificateExpiry.Write(attributes, [.. ends.Distinct().Order().Take(MaxTimes)]);
    }

    private static DateTimeOffset? EndOf(string path)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(path));
            return new DateTimeOffset(certificate.NotAfter);
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            // The proxy reports files that it cannot read.
            return null;
        }
    }
}
