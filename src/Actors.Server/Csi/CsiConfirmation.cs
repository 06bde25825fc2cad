using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Server.Link;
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
        if (region.IsOlderThanNodes) return "Nodes with newer state may still be connecting. Follow any warning of pbm node status, and try again in a minute";

        var isConnected = await Task.WhenAll(nodes.Select(node => IsConnectedAsync(node.Id, cancellationToken))).ConfigureAwait(false);
        var absent = nodes.Where((_, index) => !isConnected[index]).ToList();
        var isUp = await Task.WhenAll(absent.Select(node => region.IsMachineUpAsync(node, cancellationToken))).ConfigureAwait(false);
        var answering = absent.Where((_, index) => isUp[index]).Select(node => node.Name).ToList();
        if (answering.Count > 0)
            return $"These machines answer, but their agents are not connected: {ListMachines(answering)}. Connect the agents, or switch the machines off";

        // An agent that was refused may have joined again since.
        var joined = nodes.Where((_, index) => isConnected[index]).Select(NodeAddressList.AdvertisedBy);
        var refused = region.RefusedAgents.Except(joined.OfType<string>()).ToList();
        if (refused.Count == 0) return null;
        return $"The agents at these addresses have tried to connect with a refused certificate: {ListMachines(refused)}. "
            + "Restart them with a new join token, or switch the machines off and wait two minutes";
    }

    private static string ListMachines(List<string> machines)
    {
        var more = machines.Count > MostNamedNodes ? $" and {machines.Count - MostNamedNodes} more" : "";
        return string.Join(", ", machines.Order(StringComparer.Ordinal).Take(MostNamedNodes)) + more;
    }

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
