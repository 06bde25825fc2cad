using Actors.Client.State;
using Actors.Contracts.Nodes;

namespace Actors.Client.Firewall;

/// <summary>Whether a protection such as the firewall is on. Without a setting, a new node follows its region, and an older one stays as it was.</summary>
internal sealed class Protection
{
    private const string Undecided = "undecided";

    private readonly ClientStore _store;
    private readonly string _fact;
    private readonly bool? _configured;
    private volatile string _default;

    private Protection(ClientStore store, string fact, bool? configured, string stored) =>
        (_store, _fact, _configured, _default) = (store, fact, configured, stored);

    /// <summary>The node has not heard from a server yet.</summary>
    public bool IsUndecided => _default == Undecided;

    /// <summary>A value of <see cref="NetworkAttributes.Firewall"/>.</summary>
    public string Current => _configured switch
    {
        true => NetworkAttributes.FirewallOn,
        false => NetworkAttributes.FirewallOff,
        null => IsUndecided ? NetworkAttributes.FirewallOn : _default,
    };

    /// <param name="fact">The name under which the region's default is stored.</param>
    /// <param name="isNewNode">No agent has used the data directory before.</param>
    public static async Task<Protection> LoadAsync(ClientStore store, string fact, bool? configured, bool isNewNode)
    {
        if (isNewNode) await store.SaveFactAsync(fact, Undecided).ConfigureAwait(false);
        return new Protection(store, fact, configured, isNewNode ? Undecided : store.ReadFact(fact) ?? NetworkAttributes.FirewallUnset);
    }

    /// <summary>Takes the region's default, unless it has one.</summary>
    /// <returns>Completes when it is on disk.</returns>
    public Task DecideAsync(bool isOn)
    {
        if (!IsUndecided) return Task.CompletedTask;
        _default = isOn ? NetworkAttributes.FirewallOn : NetworkAttributes.FirewallUnset;
        return _store.SaveFactAsync(_fact, _default);
    }
}
