using Actors.Contracts.Nodes;
using Actors.Ingress;
using Actors.Operations.Entrance;
using Actors.State;

namespace Actors.Server.Entrance;

/// <summary>Checks new settings of <see cref="ManagedDns"/> against the region and the provider.</summary>
public static class DnsSetup
{
    private const int MostNames = 20;
    private const int MostTokenLength = 4096;

    /// <returns>What to store, and the lines of its plan.</returns>
    /// <exception cref="DnsException">The settings are wrong, or the provider refuses them.</exception>
    public static async Task<(ManagedDns Dns, List<string> Plan)> PlanAsync(
        RegionState state, ManagedDns wanted, ManagedDns? known, DnsProviderOptions options, TimeProvider time, CancellationToken cancellationToken)
    {
        var addresses = EntranceRules.ChooseFirst(state, wanted.Addresses);
        if (FindProblem(wanted) is { } problem) throw new DnsException(problem);
        var witnesses = DnsKeeper.WatchedIn(state, addresses).Where(node => node.Status == NodeStatus.Ready).Select(node => node.Id.ToString()).ToList();
        if (witnesses.Count == 0) throw new DnsException("No node with an IPv4 address is ready");

        var dns = wanted with { Witnesses = witnesses, Problem = "" };
        dns = dns.CertificatesOnly ? dns with { Addresses = [] } : dns.LeadingTo(addresses, time.GetUtcNow());
        var provider = IDnsProvider.For(dns, options, time);
        List<string> plan = [];
        foreach (var name in dns.Names) plan.AddRange(await PlanNameAsync(provider, dns, name, cancellationToken).ConfigureAwait(false));
        plan.AddRange((known?.Names ?? []).Except(dns.Names).Select(name => $"{name}: its records are kept, without DNS failover"));
        return (dns, plan);
    }

    private static string? FindProblem(ManagedDns dns)
    {
        var isCommand = dns.Provider == CommandDns.Name;
        if (!IDnsProvider.Names.Contains(dns.Provider)) return $"The provider is \"{dns.Provider}\". Use one of {string.Join(", ", IDnsProvider.Names)}";
        if (dns.Token.Length > MostTokenLength || (!isCommand && (dns.Token.Length == 0 || dns.Token.Any(letter => letter is <= ' ' or > '~'))))
            return $"The provider {dns.Provider} needs a file with its API token, and nothing else";
        if (dns.Names.Count is 0 or > MostNames) return $"Name 1 to {MostNames} hosts, such as example.com. Further ones can follow them by CNAME";
        if (dns.Names.FirstOrDefault(name => !AcmeFiles.IsHostOrWildcard(name)) is { } invalid)
            return $"\"{invalid}\" is no host name. Use one such as shop.example.com or *.example.com";
        var least = isCommand ? 1 : 60;
        if (dns.Ttl.TotalSeconds < least || dns.Ttl.TotalMinutes > 5 || dns.Ttl.Milliseconds != 0) return $"The TTL must be {least} to 300 whole seconds";
        return null;
    }

    private static async Task<List<string>> PlanNameAsync(IDnsProvider provider, ManagedDns dns, string name, CancellationToken cancellationToken)
    {
        var found = await provider.ReadAsync(name, "A", cancellationToken).ConfigureAwait(false);
        if (dns.CertificatesOnly) return [$"{name}: certificates are validated through DNS, and its addresses stay"];
        if (await provider.ReadAsync(name, "CNAME", cancellationToken).ConfigureAwait(false) is { Values: [var target, ..] })
            throw new DnsException($"{name} is a CNAME of {target.TrimEnd('.')}. Name that host instead, or delete the record");

        dns.CheckReplacement(name, found);
        var before = found.Values.Count == 0 ? "+" : $"{string.Join(", ", found.Values.Order(StringComparer.Ordinal))} →";
        List<string> lines = [dns.IsShownBy(found) ? $"{name}: unchanged" : $"{name}: {before} {string.Join(", ", dns.Addresses)}"];
        if (found.Ttl > dns.Ttl) lines.Add($"Resolvers may keep the earlier records of {name} for {found.Ttl.Value.TotalSeconds:0} s.");
        if (await provider.ReadAsync(name, "AAAA", cancellationToken).ConfigureAwait(false) is { Values.Count: > 0 }) lines.Add(ManagedDns.DescribeIpv6(name));
        return lines;
    }
}
