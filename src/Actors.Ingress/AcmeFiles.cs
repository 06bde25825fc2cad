using System.Net;
using System.Text.RegularExpressions;

namespace Actors.Ingress;

/// <summary>The files in which an agent gives its proxy the automatic certificates. The proxy finds them also when no agent runs and no server is reachable.</summary>
/// <param name="proxyDirectory">The directory of the proxy.</param>
public sealed partial class AcmeFiles(string proxyDirectory)
{
    public string Directory { get; } = Path.Combine(proxyDirectory, "acme");

    /// <summary>Has the private key and the chain of a host. Callers check <see cref="IsHost"/> first.</summary>
    public string CertificateOf(string host) => Path.Combine(Directory, host.Replace('*', '_') + ".pem");

    /// <summary>Has the key authorization while the host is validated. Callers check <see cref="IsHost"/> first.</summary>
    public string ChallengeOf(string host) => Path.Combine(Directory, host.Replace('*', '_') + ".challenge");

    /// <summary>Whether a host can have an automatic certificate. Such a name is safe as the name of a file.</summary>
    public static bool IsHost(string host) => host is { Length: <= 240 } && Host().IsMatch(host) && !IPAddress.TryParse(host, out _);

    public static bool IsHostOrWildcard(string host) => IsHost(HostNames.WithoutWildcard(host));

    /// <summary>Whether a text is a token with the thumbprint of an account (RFC 8555, section 8.1).</summary>
    public static bool IsKeyAuthorization(string text) => KeyAuthorization().IsMatch(text);

    public static string TokenOf(string keyAuthorization)
    {
        ArgumentNullException.ThrowIfNull(keyAuthorization);
        return keyAuthorization.Split('.')[0];
    }

    [GeneratedRegex(@"\A[a-z0-9-]{1,63}(\.[a-z0-9-]{1,63})+\z")]
    private static partial Regex Host();

    [GeneratedRegex(@"\A[A-Za-z0-9_-]{1,512}\.[A-Za-z0-9_-]{43}\z")]
    private static partial Regex KeyAuthorization();
}
