using Actors.Client.Networks;
using Actors.Machine;

namespace Actors.Client.Firewall;

/// <summary>
/// Lets connections to published ports pass to the bridge. Docker, ufw and many nftables configurations drop forwarded packets by default,
/// and a drop in one table is final, so each of their chains needs a rule. The rules are appended: those of the operator come first.
/// </summary>
/// <param name="admitsAll">The rules accept every connection to a published port, not only those that <see cref="FirewallTable"/> has marked.</param>
internal sealed class BridgeForwarding(NetworkOptions options, bool admitsAll)
{
    private const string ForwardingSwitch = "/proc/sys/net/ipv4/ip_forward";
    private const string Mark = FirewallTable.Mark;

    private string Comment => $"actors-{options.BridgeName}-{(admitsAll ? "published" : "admitted")}";

    /// <summary>Adds what iptables lacks.</summary>
    /// <param name="saved">The output of <c>iptables-save</c>.</param>
    /// <exception cref="IOException">A rule cannot be added.</exception>
    public async Task EnsureIptablesAsync(string saved, CancellationToken cancellationToken)
    {
        // CNI turns forwarding on when a group starts. Loading the machine's sysctl files can turn it off again.
        if ((await File.ReadAllTextAsync(ForwardingSwitch, cancellationToken).ConfigureAwait(false)).StartsWith('0'))
            await File.WriteAllTextAsync(ForwardingSwitch, "1", cancellationToken).ConfigureAwait(false);

        if (saved.Contains(Comment, StringComparison.Ordinal)) return;

        // It fails if the chain exists. Any other reason makes the next command fail too.
        await new HostCommand("iptables", "-w", "5", "-N", CniNetwork.AdminChain).RunAsync(cancellationToken).ConfigureAwait(false);
        string[] marked = admitsAll ? [] : ["-m", "mark", "--mark", $"{Mark}/{Mark}"];
        string[] rule = ["-A", CniNetwork.AdminChain, "-o", options.BridgeName, "-m", "conntrack", "--ctstate", "DNAT", .. marked, "-j", "ACCEPT"];
        await AddAsync(rule, Comment, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Replaces the groups' own rules for outgoing connections, which CNI can only write together with a new interface.</summary>
    /// <inheritdoc cref="EnsureIptablesAsync"/>
    public Task EnsureMasqueradeAsync(string saved, CancellationToken cancellationToken)
    {
        var comment = $"actors-{options.BridgeName}-outgoing";
        string[] rule = ["-t", "nat", "-A", "POSTROUTING", "-s", options.BridgeSubnet, "!", "-o", options.BridgeName, "-j", "MASQUERADE"];
        return saved.Contains(comment, StringComparison.Ordinal) ? Task.CompletedTask : AddAsync(rule, comment, cancellationToken);
    }

    /// <summary>Adds rules to the chains that drop forwarded packets and do not belong to iptables.</summary>
    /// <exception cref="IOException">A rule cannot be added.</exception>
    public async Task EnsureNftablesAsync(IReadOnlyList<NftChain> chains, CancellationToken cancellationToken)
    {
        foreach (var chain in chains.Where(chain => chain is { Hook: "forward", DropsByDefault: true, IsOfIptables: false, Family: "ip" or "inet" }))
        {
            var listed = await new HostCommand("nft", "list", "chain", chain.Family, chain.Table, chain.Name).RunAsync(cancellationToken).ConfigureAwait(false);
            if (listed.Checked($"nft cannot list chain {chain.Name} of table {chain.Table}").Contains(Comment, StringComparison.Ordinal)) continue;

            var bridge = $"\"{options.BridgeName}\"";
            var published = admitsAll ? "ct status dnat" : $"ct status dnat meta mark and {Mark} != 0";
            string[] matches = [$"iifname {bridge}", $"oifname {bridge} ct state established,related", $"oifname {bridge} {published}"];
            var script = string.Concat(matches.Select(match => $"add rule {chain.Family} {chain.Table} {chain.Name} {match} accept comment \"{Comment}\"\n"));
            var added = await new HostCommand("nft", "-f", "-").RunAsync(script, cancellationToken).ConfigureAwait(false);
            added.Checked($"nft cannot add rules to chain {chain.Name} of table {chain.Table}");
        }
    }

    private static async Task AddAsync(string[] rule, string comment, CancellationToken cancellationToken) =>
        (await new HostCommand("iptables", ["-w", "5", .. rule, "-m", "comment", "--comment", comment]).RunAsync(cancellationToken).ConfigureAwait(false))
            .Checked("iptables cannot add a rule for the bridge");
}
