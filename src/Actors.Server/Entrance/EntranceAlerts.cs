using Actors.Server.Alerts;
using Actors.State.Volumes;

namespace Actors.Server.Entrance;

/// <summary>Hosts that lead to a dead node, and records that cannot be kept.</summary>
internal static class EntranceAlerts
{
    /// <summary>A provider may fail for a moment.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(30);

    public static IEnumerable<Finding> Find(AlertFacts facts)
    {
        foreach (var host in facts.Hosts)
        {
            if (host.DeadNode is not { } node) continue;
            var key = $"entrance {host.Namespace} {host.Host}";
            var advice = VolumeTexts.IsRebooting(node, facts.Now) ? $"Wait for the node. {host.Remedy}" : host.AdviseAddresses(facts.State);
            var alert = new Alert(AlertKind.EntranceFailed, host.Host, host.Namespace, host.DescribeDead(node), advice);
            yield return new Finding(key, () => alert) { Incident = key, Machine = node.Name, Delay = ServiceAlerts.DownDelay };
        }

        if (facts.Dns is not { Problem.Length: > 0 } dns) yield break;
        var failure = new Alert(AlertKind.EntranceFailed, dns.Provider, "", "The region cannot change its DNS records", dns.Problem);
        yield return new Finding("dns", () => failure) { Incident = "dns", Delay = Delay, Settle = Delay };
    }
}
