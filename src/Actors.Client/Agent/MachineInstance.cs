using System.Security.Cryptography;
using System.Text;
using Actors.Client.State;
using Actors.Machine;

namespace Actors.Client.Agent;

/// <summary>Tells a restarted agent from one on a machine that was booted or cloned since, or in a copy of the data directory.</summary>
/// <param name="Id">The same for all agents that run in one data directory during one boot.</param>
/// <param name="IsUnconfirmed">The data directory was last used elsewhere or in another boot, so it may be a copy.</param>
internal sealed record MachineInstance(string Id, bool IsUnconfirmed)
{
    private const string Fact = "instance";

    public static MachineInstance Read(ClientStore store, string dataDir)
    {
        var id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{ThisMachine.Facts.BootId}\n{Path.GetFullPath(dataDir)}")), 0, 8);
        return new MachineInstance(id, store.ReadFact(Fact) is { } last && last != id);
    }

    /// <summary>The servers have accepted this instance as the node.</summary>
    public Task ConfirmAsync(ClientStore store) => store.SaveFactAsync(Fact, Id);
}
