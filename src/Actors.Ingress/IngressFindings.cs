using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Actors.Contracts.Nodes;

namespace Actors.Ingress;

/// <summary>What a node's proxy finds wrong. A node has it as attributes, which change only when a problem begins or ends.</summary>
public static class IngressFindings
{
    private const string ClosedPorts = "unique.ingress.closed_ports";
    private const string Failing = "unique.ingress.failing";
    private const int MaxListed = 50;

    /// <param name="failing">The <see cref="KeyOf"/> of services that answer with errors.</param>
    public static IEnumerable<(string Name, string Value)> AttributesOf(IEnumerable<PortStatus> ports, IEnumerable<string> failing)
    {
        var closed = ports.Where(port => port is { Problem.Length: > 0, Address.Network: "" }).DistinctBy(port => port.Address.Port).OrderBy(port => port.Address.Port);
        var lines = closed.Take(MaxListed).Select(port => string.Create(CultureInfo.InvariantCulture, $"{port.Address.Port}={port.Problem}"));
        if (string.Join('|', lines) is { Length: > 0 } problems) yield return (ClosedPorts, problems);
        if (string.Join(',', failing.Order(StringComparer.Ordinal).Take(MaxListed)) is { Length: > 0 } keys) yield return (Failing, keys);
    }

    /// <summary>Stands for a service. Tasks of all namespaces can read attributes, so it does not contain the names.</summary>
    public static string KeyOf(string jobNamespace, string job, string service) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{jobNamespace}\n{job}\n{service}")).AsSpan(0, 6));

    public static bool HasAny(Node node) => node.Attributes.ContainsKey(ClosedPorts) || node.Attributes.ContainsKey(Failing);

    public static bool SeesErrorsOf(Node node, string key) => node.Attributes.TryGetValue(Failing, out var keys) && keys.Split(',').Contains(key);

    /// <summary>Why the proxy of a node does not listen on a port; null: it does, or nobody asks for the port.</summary>
    public static string? ProblemOf(Node node, int port)
    {
        var prefix = string.Create(CultureInfo.InvariantCulture, $"{port}=");
        return node.Attributes.GetValueOrDefault(ClosedPorts)?.Split('|').FirstOrDefault(line => line.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..];
    }
}
