using System.Net;
using Actors.Tls;

namespace Actors.Api.Hosting;

/// <summary>How an agent serves the HTTP API.</summary>
public sealed record ApiOptions
{
    /// <summary>The agent's name.</summary>
    public required string Name { get; init; }

    /// <summary>The agent's region.</summary>
    public string Region { get; init; } = "global";

    /// <summary>The agent's datacenter.</summary>
    public string Datacenter { get; init; } = "dc1";

    /// <summary>The agent's version, such as <c>0.2.0</c>.</summary>
    public string Version { get; init; } = typeof(ApiOptions).Assembly.GetName().Version!.ToString(3);

    /// <summary>The revision it was built from, or "".</summary>
    public string Revision { get; init; } = "";

    /// <summary>Where this agent's HTTP API is reached, <c>host:port</c>.</summary>
    public string HttpAddress { get; init; } = "127.0.0.1:4646";

    /// <summary>Its data folder, "" when it keeps none.</summary>
    public string DataDir { get; init; } = "";

    /// <summary>It is a server of the region: the API answers from it. Otherwise every request is forwarded.</summary>
    public bool ServerEnabled { get; init; } = true;

    /// <summary>It runs allocations.</summary>
    public bool ClientEnabled { get; init; }

    /// <summary>Callers need tokens. An agent that is no server asks one whether a token may use what the agent answers itself.</summary>
    public bool AccessControl { get; init; }

    /// <summary>Networks whose programs may read the agent's metrics without a token.</summary>
    public IReadOnlyList<IPNetwork> MetricsFrom { get; init; } = [];

    /// <summary>The node that this agent's client half is, asked on each use; null as long as it isn't known, or without a client half.</summary>
    public Func<Guid?>? LocalNode { get; init; }

    /// <summary>How the client half is, asked on each use; null without one.</summary>
    public Func<ComponentHealth>? ClientHealth { get; init; }

    /// <summary>The servers that an agent without a server half forwards to: <c>host:port</c> of their client link, best first, asked on each use.</summary>
    public Func<IReadOnlyList<string>>? ForwardTo { get; init; }

    /// <summary>Adds servers, <c>host:port</c> of their client link, to those that the client half may connect to; null without a client half.</summary>
    public Action<IReadOnlyList<string>>? UseServers { get; init; }

    /// <summary>This agent's certificate; null: connections are not encrypted.</summary>
    public TlsCredentials? Tls { get; init; }

    /// <summary>Why the agent is open to everybody who reaches it; null: it is not.</summary>
    public string? Exposure { get; init; }

    /// <summary><c>http</c> or <c>https</c>: how the agents of this region answer.</summary>
    public string Scheme => Tls is { Options.Http: true } ? "https" : "http";

    /// <summary>Whether services get public addresses also by their tags for Traefik and Fabio.</summary>
    public bool IngressTags { get; init; }

    /// <summary>How long a request that changes something may take before it is answered with 504.</summary>
    public TimeSpan WriteTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a read that doesn't wait for a change may take before it is answered with 504.</summary>
    public TimeSpan ReadTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How often a stream without data sends a sign of life.</summary>
    public TimeSpan StreamHeartbeat { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The caller of a command inside a task is gone when nothing is heard of it for so long; Nomad's tools send a sign of life every 10 s.</summary>
    public TimeSpan ExecSilence { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The largest job that may be registered, planned, validated or parsed, in bytes.</summary>
    public int MaxJobBytes { get; init; } = 10 * 1024 * 1024;

    /// <summary>The largest body of any other request, in bytes.</summary>
    public int MaxBodyBytes { get; init; } = 1024 * 1024;
}

/// <summary>Whether a half of the agent works.</summary>
/// <param name="Message">Why not; <c>ok</c> otherwise.</param>
public sealed record ComponentHealth(bool Ok, string Message);
