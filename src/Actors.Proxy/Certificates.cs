using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Actors.Ingress;
using Actors.Machine;
using Microsoft.Extensions.Logging;

namespace Actors.Proxy;

/// <summary>The certificates of the hosts: from the operator's files, else ordered by the servers, else made and signed by this proxy.</summary>
internal sealed class Certificates(AcmeFiles ordered, ILogger log)
{
    // A file may be replaced at any time, and nobody tells.
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(10);
    // Callers choose the hosts that they ask for.
    private const int MostProblems = 100;
    private const int MostKnown = 10_000;

    private static readonly TimeSpan OwnValidity = TimeSpan.FromDays(365);

    private readonly ConcurrentDictionary<string, (SslStreamCertificateContext Context, long At, DateTime Ordered)> _known = new(StringComparer.OrdinalIgnoreCase);
    private readonly ConcurrentDictionary<string, string> _problems = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>What is wrong with the certificates of hosts that were asked for.</summary>
    public IReadOnlyList<string> Problems => [.. _problems.ToArray().OrderBy(problem => problem.Key, StringComparer.Ordinal).Select(problem => problem.Value)];

    /// <summary>The certificate for a host, with those between it and its CA, which its file has too.</summary>
    /// <param name="directory">Has <c>host.crt</c> and <c>host.key</c>, or <c>_.example.com.crt</c> for all hosts below; "": there is none.</param>
    public SslStreamCertificateContext Find(string directory, string host)
    {
        // Callers choose the names below a wildcard, so these share one entry.
        var wildcard = HostNames.WildcardOf(host);
        var key = $"{directory}\0{(!HasFile(directory, host) && HasFile(directory, wildcard) ? wildcard : host)}";

        // The first certificate of a host is awaited by its users.
        var files = new[] { host, wildcard }.Where(AcmeFiles.IsHostOrWildcard).Select(ordered.CertificateOf).Where(File.Exists).ToList();
        var written = files.Select(File.GetLastWriteTimeUtc).DefaultIfEmpty().Max();
        if (_known.TryGetValue(key, out var known) && known.Ordered == written && Environment.TickCount64 - known.At < LookAgain.TotalMilliseconds)
            return known.Context;
        var found = Read(directory, host, hasOrdered: files.Count > 0)
            ?? files.Select(file => ReadOrdered(host, file)).MaxBy(certificate => certificate?.TargetCertificate.NotAfter)
            ?? (known.Context is { } before && IsOwn(before.TargetCertificate) ? before : Make(host));
        if (_known.Count >= MostKnown) _known.Clear();
        _known[key] = (found, Environment.TickCount64, written);
        return found;
    }

    private bool HasFile(string directory, string host)
    {
        if (!AcmeFiles.IsHostOrWildcard(host)) return false;
        var names = directory.Length == 0 ? [] : new[] { host, HostNames.ToUnicode(host) }.Select(name => name.Replace('*', '_') + ".crt");
        return names.Select(name => Path.Combine(directory, name)).Prepend(ordered.CertificateOf(host)).Any(File.Exists);
    }

    private static bool IsOwn(X509Certificate2 certificate) => certificate.Subject == certificate.Issuer && certificate.NotAfter > DateTime.Now.AddDays(1);

    private SslStreamCertificateContext? ReadOrdered(string host, string file)
    {
        try
        {
            var pem = File.ReadAllText(file);
            using var certificate = X509Certificate2.CreateFromPem(pem, pem);
            return WithChain(certificate, pem);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or IOException)
        {
            Tell(host, $"Cannot read the certificate in {file}: {e.Message}");
            return null;
        }
    }

    private static SslStreamCertificateContext WithChain(X509Certificate2 certificate, string pem)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPem(pem);
        all.RemoveAt(0);
        return SslStreamCertificateContext.Create(certificate.CopyForTls(), all, offline: true);
    }

    /// <param name="hasOrdered">A file for many hosts that is not valid for this one gives way.</param>
    private SslStreamCertificateContext? Read(string directory, string host, bool hasOrdered)
    {
        if (directory.Length == 0 || host.Contains('/', StringComparison.Ordinal)) return null;
        string[] spellings = [host, HostNames.ToUnicode(host)];
        foreach (var name in spellings.Concat(spellings.Select(PatternOf)).Append("default").Distinct())
        {
            var path = Path.Combine(directory, name + ".crt");
            if (!File.Exists(path)) continue;
            try
            {
                using var certificate = X509Certificate2.CreateFromPemFile(path, Path.Combine(directory, name + ".key"));
                var isValid = certificate.MatchesHostname(host);
                if (isValid || (hasOrdered && !spellings.Contains(name))) _problems.TryRemove(host, out _);
                else Tell(host, $"The certificate in {path} is not valid for {host}: browsers refuse it. Put one for it into {host}.crt and {host}.key beside it.");
                if (isValid || !hasOrdered || spellings.Contains(name)) return WithChain(certificate, File.ReadAllText(path));
            }
            catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
            {
                Tell(host, $"Cannot read the certificate in {path}: {e.Message}");
            }
        }

        return null;
    }

    private static string PatternOf(string host) => HostNames.WildcardOf(host).Replace('*', '_');

    private void Tell(string host, string problem)
    {
        if (_problems.TryGetValue(host, out var known) && known == problem) return;
        if (_problems.Count < MostProblems) _problems[host] = problem;
        log.LogWarning("{Problem}", problem);
    }

    /// <summary>A certificate that this proxy signs itself.</summary>
    public static SslStreamCertificateContext Make(string host, params X509Extension[] extensions)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN=\"{host}\"", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        foreach (var extension in extensions) request.CertificateExtensions.Add(extension);
        using var made = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow + OwnValidity);
        return SslStreamCertificateContext.Create(made.CopyForTls(), additionalCertificates: null, offline: true);
    }
}
