using System.Net;

namespace Actors.Ingress;

/// <summary>By what requests of the same user are recognized, so that they reach the same instance.</summary>
public enum Stickiness
{
    None,
    Cookie,
    Address,
    Header,
}

/// <summary>What an instance speaks.</summary>
public enum InstanceProtocol
{
    Http,
    Https,

    /// <summary>HTTP/2 without TLS, as most gRPC services.</summary>
    H2C,

    Tcp,

    /// <summary>TCP, with the address of the caller in a header of the PROXY protocol.</summary>
    TcpWithHeader,

    Udp,
}

/// <summary>An address whose callers are sent to the same path of another host.</summary>
public sealed record Redirect(PublicAddress From, string Host);

/// <summary>What a service wants of the ingress.</summary>
public sealed record IngressRule
{
    private static readonly IReadOnlyDictionary<string, string> NoUsers = new Dictionary<string, string>();

    public IReadOnlyList<PublicAddress> Addresses { get; init; } = [];

    public IReadOnlyList<Redirect> Redirects { get; init; } = [];

    /// <summary>The addresses that no other service can have.</summary>
    public IEnumerable<PublicAddress> ClaimedAddresses => Addresses.Concat(Redirects.Select(redirect => redirect.From)).Distinct();

    /// <summary>The port on every node's localhost that leads to the service; 0: none.</summary>
    public int StablePort { get; init; }

    /// <summary>Among the groups with a network of their own, only those of the service's job have the stable port.</summary>
    public bool IsPortOfJob { get; init; }

    /// <summary><c>X-Forwarded-For</c> leaves out the trusted proxies, for programs that read only its last address.</summary>
    public bool NamesOnlyVisitor { get; init; }

    /// <summary>The beginning of the path that the service does not see.</summary>
    public string StripPrefix { get; init; } = "";

    /// <summary>The service sees its own address in the Host header instead of the one that the user asked for.</summary>
    public bool RewriteHost { get; init; }

    public Stickiness Sticky { get; init; }

    /// <summary>The header that <see cref="Stickiness.Header"/> looks at, or the name of the cookie; "": the default.</summary>
    public string StickyName { get; init; } = "";

    public InstanceProtocol Protocol { get; init; }

    /// <summary>A request without any traffic ends after this time.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(100);

    /// <summary>How long an instance that is to stop may take for the requests that it has; null: the default.</summary>
    public TimeSpan? Drain { get; init; }

    /// <summary>Callers that may use the service; empty: all.</summary>
    public IReadOnlyList<IPNetwork> Allowed { get; init; } = [];

    /// <summary>Whether a caller is one of <see cref="Allowed"/>.</summary>
    public bool Allows(IPAddress? caller)
    {
        if (Allowed.Count == 0) return true;
        if (caller is null) return false;
        var plain = caller.IsIPv4MappedToIPv6 ? caller.MapToIPv4() : caller;
        return Allowed.Any(network => network.Contains(plain));
    }

    /// <summary>Whether a caller may open a connection that is not HTTP. Without HTTP nobody can sign in, so a service with users is closed.</summary>
    public bool AllowsConnection(IPAddress? caller) => Users.Count == 0 && Allows(caller);

    /// <summary>Users with the bcrypt hashes of their passwords; empty: nobody has to sign in.</summary>
    public IReadOnlyDictionary<string, string> Users { get; init; } = NoUsers;

    /// <summary>What was written and is not supported.</summary>
    public IReadOnlyList<string> Problems { get; init; } = [];
}
