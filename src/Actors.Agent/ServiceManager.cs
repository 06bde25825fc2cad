using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Actors.Agent.Configuration;
using Actors.Machine;

namespace Actors.Agent;

/// <summary>Reports the agent's start and stop to systemd, as sd_notify(3) describes. Without a unit of <c>Type=notify</c> it does nothing.</summary>
/// <param name="socketPath">The value of <see cref="SocketVariable"/>.</param>
internal sealed class ServiceManager(string? socketPath) : IDisposable
{
    public const string SocketVariable = "NOTIFY_SOCKET";

    /// <summary>EX_CONFIG of sysexits.h. The unit is not restarted after it.</summary>
    private const int ConfigurationError = 78;

    /// <summary>A script that starts three servers in turn must get past the first one, which is not ready before the last.</summary>
    private static readonly TimeSpan OtherMachinesLimit = TimeSpan.FromSeconds(15);

    /// <summary>After 90 s, systemd would kill an agent that is still reading a large region.</summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(60);

    private ITimer? _deadline;

    /// <summary>Reports the unit as started after a while, even if the agent is not ready by then.</summary>
    public void LimitWait(AgentSettings settings, TimeProvider time)
    {
        var limit = settings is { ServerEnabled: true, Server.Seeds.Count: > 0 } ? OtherMachinesLimit : StartLimit;
        _deadline = time.CreateTimer(_ => Send("READY=1\nSTATUS=Waiting for the region's servers"), null, limit, Timeout.InfiniteTimeSpan);
    }

    public void ReportReady()
    {
        _deadline?.Dispose();
        Send("READY=1\nSTATUS=Ready");
    }

    /// <summary>Tells a shutdown of the machine from a stop of the agent alone, and then asks systemd for more time.</summary>
    public async Task<bool> BeginShutdownAsync(TimeSpan limit)
    {
        if (!IsPresent) return false;
        try
        {
            var state = await new HostCommand("systemctl", "is-system-running").RunAsync(CancellationToken.None).ConfigureAwait(false);
            if (state.Output.Trim() != "stopping") return false;
        }
        catch (HostCommandException)
        {
            // Another manager speaks systemd's protocol.
            return false;
        }

        Send(string.Create(CultureInfo.InvariantCulture, $"STATUS=Stopping tasks\nEXTEND_TIMEOUT_USEC={limit.TotalMicroseconds:0}"));
        return true;
    }

    /// <summary>Reports an error that another start would not cure.</summary>
    /// <returns>The exit code.</returns>
    public int ReportMisconfiguration(string reason)
    {
        Send($"STATUS={reason.ReplaceLineEndings(" ")}");
        return ConfigurationError;
    }

    public bool IsPresent => !string.IsNullOrEmpty(socketPath);

    public void Dispose() => _deadline?.Dispose();

    private void Send(string message)
    {
        if (string.IsNullOrEmpty(socketPath)) return;
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.SendTo(Encoding.UTF8.GetBytes(message), new UnixDomainSocketEndPoint(socketPath[0] == '@' ? $"\0{socketPath[1..]}" : socketPath));
        }
        catch (SocketException)
        {
            // The variable was inherited from a service that has ended.
        }
    }
}
