using System.Text.Json;
using Actors.Machine;

namespace Actors.Client.Firewall;

/// <summary>A chain of the machine's nftables rules.</summary>
/// <param name="Hook">Where packets enter it, such as <c>forward</c>; "" if only other chains lead to it.</param>
internal sealed record NftChain(string Family, string Table, string Name, string Hook, bool DropsByDefault)
{
    /// <summary>The chain belongs to <c>iptables</c>, which cannot read a table that <c>nft</c> has changed.</summary>
    public bool IsOfIptables => Family is "ip" or "ip6" && Table == "filter" && Name is "FORWARD" or "INPUT";

    /// <exception cref="IOException">nft is missing, or failed.</exception>
    public static async Task<IReadOnlyList<NftChain>> ListAsync(CancellationToken cancellationToken)
    {
        var outcome = await new HostCommand("nft", "--json", "list", "chains").RunAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return Parse(outcome.Checked("nft cannot list the chains"));
        }
        catch (JsonException e)
        {
            throw new IOException($"nft lists the chains in an unknown format: {e.Message}", e);
        }
    }

    /// <summary>The program that drops incoming connections by default; null: none does.</summary>
    public static string? FindInputFilter(IReadOnlyList<NftChain> chains)
    {
        var dropping = chains.Where(chain => chain is { Hook: "input", DropsByDefault: true }).ToList();
        if (dropping.Count == 0) return null;
        return dropping.Exists(chain => chain.IsOfIptables) && chains.Any(chain => chain.Name == "ufw-user-input") ? "ufw" : "nftables";
    }

    public static IReadOnlyList<NftChain> Parse(string json)
    {
        using var document = JsonDocument.Parse(json);
        var chains = new List<NftChain>();
        foreach (var item in document.RootElement.GetProperty("nftables").EnumerateArray())
        {
            if (!item.TryGetProperty("chain", out var chain)) continue;
            chains.Add(new NftChain(Text(chain, "family"), Text(chain, "table"), Text(chain, "name"), Text(chain, "hook"), Text(chain, "policy") == "drop"));
        }

        return chains;
    }

    private static string Text(JsonElement chain, string name) => chain.TryGetProperty(name, out var value) ? value.ToString() : "";
}
