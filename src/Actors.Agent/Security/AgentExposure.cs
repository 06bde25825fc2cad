using System.Net;
using Actors.Agent.Configuration;
using Actors.Contracts.Text;

namespace Actors.Agent.Security;

/// <summary>Whether somebody in the network can take over a region.</summary>
internal static class AgentExposure
{
    /// <summary>What is open, and what to do; null: nothing, or only this machine reaches the agent.</summary>
    public static string? Find(AgentSettings settings, IPAddress bind)
    {
        if (IPAddress.IsLoopback(bind))
            return null;
        var port = HostText.WithPort(bind.ToString(), settings.HttpPort);
        return (settings.Server.Access.Enabled, settings.Tls is { Http: true, Rpc: true }) switch
        {
            (false, true) => $"Anyone who can reach {port} can run programs on all nodes. Set acl.enabled = true, or allow only trusted machines to reach the agent's ports.",
            (false, false) => $"Anyone who can reach {port} can run programs on all nodes, and connections are not encrypted. Use -tls and acl.enabled = true, or allow only trusted machines to reach the agent's ports.",
            (true, false) => "Connections are not encrypted: anyone who can read the network traffic sees access tokens and secrets. Use -tls, or a trusted network.",
            _ => null,
        };
    }
}
