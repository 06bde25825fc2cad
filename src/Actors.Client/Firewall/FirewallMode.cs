using Actors.Client.State;
using Actors.Contracts.Nodes;

namespace Actors.Client.Firewall;

/// <summary>Whom the node's dynamic ports admit. Without a setting, a new node follows its region, and a node of an earlier release stays as it was.</summary>
internal sealed class FirewallMode
{
    private const string Fact = "firewall";
    private const string Undecided = "undecided";

    private readonly ClientStore _store;
    private readonly bool? _configured;
    private volatile string _default;

    private FirewallMode(ClientStore store, bool? configured, string stored) => (_store, _configured, _default) = (store, configured, stored);

    /// <summary>The node has not heard from a server yet.</summary>
    public bool IsUndecided => _default == Undecided;

    /// <summary>A value of <see cref="NetworkAttributes.Firewall"/>.</summary>
    public string Current => _configured switch
    {
        true => NetworkAttributes.FirewallOn,
        false => NetworkAttributes.FirewallOff,
        null => IsUndecided ? NetworkAttributes.FirewallOn : _default,
    };

    /// <param name="isNewNode">No agent has used the data directory before.</param>
    public static async Task<FirewallMode> LoadAsync(ClientStore store, bool? configured, bool isNewNode)
    {
        if (isNewNode) await store.SaveFactAsync(Fact, Undecided).ConfigureAwait(false);
        return new FirewallMode(store, configured, isNewNode ? Undecided : store.ReadFact(Fact) ?? NetworkAttributes.FirewallUnset);
    }

    /// <summary>Takes the region's default, at once and for good.</summary>
    /// <returns>Completes when it is on disk.</returns>
    public Task DecideAsync(bool isOn)
    {
        _default = isOn ? NetworkAttributes.FirewallOn : NetworkAttributes.FirewallUnset;
        return _store.SaveFactAsync(Fact, _default);
    }
}
