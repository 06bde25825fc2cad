using System.Net;
using Actors.Machine;

namespace Actors.Connection;

/// <summary>The management token that a server keeps for the administrators of its machine (<c>acl.token-file</c>).</summary>
public static class MachineToken
{
    /// <summary>As in the configuration of the Debian package.</summary>
    public const string DefaultFile = "/var/lib/actors/management-token";

    /// <summary>The secret for an agent; null: there is none, the user may not read it, or the agent is not the one that it belongs to.</summary>
    public static string? Find(string file, Uri agent)
    {
        if (!OperatingSystem.IsLinux() || !File.Exists(file) || !IsOwnersAgent(file, agent))
            return null;
        try
        {
            return File.ReadAllText(file).Trim() is { Length: > 0 } secret ? secret : null;
        }
        catch (Exception e) when (e is UnauthorizedAccessException or IOException)
        {
            return null;
        }
    }

    /// <summary>What a user can do whom an agent rejects; null: the agent is not one of a machine whose administrators have a token.</summary>
    /// <param name="isUsed">The agent got that token.</param>
    public static string? Advice(string file, Uri agent, bool isUsed) =>
        !File.Exists(file) || AddressOf(agent) is null ? null
        : isUsed ? $"The region does not accept the token in {file}. Replace it with the secret ID of a valid one, or set NOMAD_TOKEN."
        : """
          On this machine, root needs no token: run the command with sudo. For a token of your own, run
            sudo pbm acl token create -name <your name> -type management
          and set NOMAD_TOKEN to its secret ID. With -policy instead of -type, the token grants less.
          """;

    /// <summary>Any user can listen on the agent's port while it does not run, and would get the token.</summary>
    private static bool IsOwnersAgent(string file, Uri agent)
    {
        if (AddressOf(agent) is not { } address || Libc.OwnerOf(file) is not { } owner)
            return false;
        var listeners = Listeners.OwnersOf(new IPEndPoint(address, agent.Port));
        return listeners.Count == 1 && listeners.Contains(owner);
    }

    /// <summary>The agent's address, if it is one of this machine.</summary>
    private static IPAddress? AddressOf(Uri agent)
    {
        if (agent.Host == "localhost")
            return IPAddress.Loopback;
        if (!IPAddress.TryParse(agent.Host.Trim('[', ']'), out var address))
            return null;
        var isOwn = IPAddress.IsLoopback(address)
            || HostInterfaces.List().Any(card => card.GetIPProperties().UnicastAddresses.Any(own => own.Address.Equals(address)));
        return isOwn ? address : null;
    }
}
