using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Actors.Client.Hosting;
using Actors.Contracts.Nodes;
using Actors.Ingress;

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
        var files = (
            from path in Directory.EnumerateFiles(directory, "*.crt", new EnumerationOptions())
            let end = EndOf(path)
            where end is not null
            orderby end, path
            select (Host: HostNames.Normalize(Path.GetFileNameWithoutExtension(path)).Replace('_', '*'), End: end.Value)).ToList();
        NodeKeys.IngressCertificateExpiry.Write(attributes, [.. files.Select(file => file.End).Distinct().Take(MaxTimes)]);
        var named = files.Take(MaxTimes).Select(file => $"{HostNames.Hash(file.Host)}={file.End.ToUnixTimeSeconds()}");
        NodeKeys.IngressCertificateFiles.Write(attributes, [.. named]);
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
