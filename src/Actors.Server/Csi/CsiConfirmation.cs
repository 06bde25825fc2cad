using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.State.Csi;

namespace Actors.Server.Csi;

/// <summary>Takes a person's word that no node uses a volume unseen, unless the servers know better. See <see cref="UnconfirmedVolumes"/>.</summary>
public sealed class CsiConfirmation(IRegion region, CsiRecords records)
{
    private const int MostNamedNodes = 5;

    /// <param name="force">Confirms it even if a machine answers whose agent is not connected.</param>
    /// <exception cref="CsiException">The volume does not exist, or a node may be using it.</exception>
    public async Task ConfirmAsync(string volumeNamespace, string id, bool force, CancellationToken cancellationToken)
    {
        var state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
        var volume = state.FindCsiVolume(volumeNamespace, id) ?? throw NotFound();
        if (!volume.IsUnconfirmed) return;
        if (!force && await FindObjectionAsync([.. state.Nodes], cancellationToken).ConfigureAwait(false) is { } objection)
            throw new CsiException($"Volume {id} was not confirmed. {objection}. If you have stopped the tasks there yourself, use pbm volume confirm -force", 409);
        await records.ChangeAsync(volume.Key, known => (known ?? throw NotFound()) with { IsUnconfirmed = false }, cancellationToken).ConfigureAwait(false);

        CsiException NotFound() => new($"volume not found: {id}", 404);
    }

    private async Task<string?> FindObjectionAsync(List<Node> nodes, CancellationToken cancellationToken)
    {
        if (region.IsOlderThanNodes)
            return "Nodes with newer state may not have connected yet. Let them connect as pbm node status says, and try again a minute later";

        var isUnseen = await Task.WhenAll(nodes.Select(node => RunsUnseenAsync(node, cancellationToken))).ConfigureAwait(false);
        var names = nodes.Where((_, index) => isUnseen[index]).Select(node => node.Name).Order(StringComparer.Ordinal).ToList();
        if (names.Count == 0) return null;
        var more = names.Count > MostNamedNodes ? $" and {names.Count - MostNamedNodes} more" : "";
        return $"These machines answer, but their agents are not connected: {string.Join(", ", names.Take(MostNamedNodes))}{more}. "
            + "Connect the agents, or switch the machines off";
    }

    private async Task<bool> RunsUnseenAsync(Node node, CancellationToken cancellationToken) =>
        !await IsConnectedAsync(node.Id, cancellationToken).ConfigureAwait(false) && await region.IsMachineUpAsync(node, cancellationToken).ConfigureAwait(false);

    /// <summary>A node's status may be as old as the state. A call opens only when its client has registered, and so has shown its mounts.</summary>
    private async Task<bool> IsConnectedAsync(NodeId node, CancellationToken cancellationToken)
    {
        try
        {
            await using var call = await region.CallClientAsync(node, StreamMethods.HostStats, "{}"u8.ToArray(), cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (ClientUnreachableException)
        {
            return false;
        }
    }
}
