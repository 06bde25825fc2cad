using System.Net;
using System.Net.NetworkInformation;
using Actors.Machine;

namespace Actors.Client.Mesh;

/// <summary>The node's WireGuard interface. It outlives the agent. Each method throws <see cref="IOException"/> with a sentence for the operator.</summary>
/// <param name="log">The output of <c>wireguard-go</c>.</param>
internal sealed class Tunnel(MeshOptions options, string log)
{
    private const string UserProgram = "wireguard-go";

    // Higher than that of the interface's own route.
    private const string FallbackMetric = "4000";

    private static readonly TimeSpan StartWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(50);

    private string Name => options.Interface;

    public NetworkInterface? Find() => HostInterfaces.List().FirstOrDefault(card => card.Name == Name);

    public static bool Has(NetworkInterface card, string? address) => card.GetIPProperties().UnicastAddresses.Any(own => own.Address.ToString() == address);

    public static Task<string> CreateKeyAsync(CancellationToken cancellationToken) => RunAsync("wg", ["genkey"], cancellationToken);

    public static Task<string> PublicKeyOfAsync(string key, CancellationToken cancellationToken) => RunAsync("wg", ["pubkey"], cancellationToken, key);

    /// <summary>Without this route, packets would leave unencrypted by the default route whenever the interface is gone.</summary>
    public Task CloseRangeAsync(CancellationToken cancellationToken) =>
        RunAsync("ip", ["route", "replace", "unreachable", options.Range.ToString(), "metric", FallbackMetric], cancellationToken);

    /// <summary>Creates what is missing, and corrects what differs.</summary>
    public async Task EnsureAsync(string key, string publicKey, string address, IReadOnlyList<TunnelPeer> peers, CancellationToken cancellationToken)
    {
        var card = Find() ?? await CreateAsync(cancellationToken).ConfigureAwait(false);
        if (!Has(card, address))
        {
            await RunAsync("ip", ["address", "flush", "dev", Name], cancellationToken).ConfigureAwait(false);
            await RunAsync("ip", ["address", "add", $"{address}/{options.Range.PrefixLength}", "dev", Name], cancellationToken).ConfigureAwait(false);
        }

        var state = TunnelState.Parse(await RunAsync("wg", ["show", Name, "dump"], cancellationToken).ConfigureAwait(false));
        if (state.PublicKey != publicKey) await RunAsync("wg", ["set", Name, "private-key", "/dev/stdin"], cancellationToken, key).ConfigureAwait(false);
        await RunAsync("ip", ["link", "set", Name, "mtu", $"{options.Mtu}", "up"], cancellationToken).ConfigureAwait(false);
        if (state.Port != options.Port) await RunAsync("wg", ["set", Name, "listen-port", $"{options.Port}"], cancellationToken).ConfigureAwait(false);
        if (MeshRules.Compare(peers, state.Peers, TimeProvider.System.GetUtcNow()) is [_, ..] changes)
            await RunAsync("wg", ["set", Name, .. changes], cancellationToken).ConfigureAwait(false);
    }

    /// <summary><c>wireguard-go</c> ends with its interface.</summary>
    public Task RemoveAsync(CancellationToken cancellationToken) =>
        Find() is null ? Task.CompletedTask : RunAsync("ip", ["link", "delete", Name], cancellationToken);

    /// <summary>The subnets of the machine's other interfaces.</summary>
    public List<IPNetwork> ListOtherNetworks() => [.. HostInterfaces.List().Where(card => card.Name != Name && !HostInterfaces.IsForContainers(card.Name))
        .SelectMany(card => card.GetIPProperties().UnicastAddresses)
        .Select(own => new IPNetwork(own.Address, own.PrefixLength))];

    private async Task<NetworkInterface> CreateAsync(CancellationToken cancellationToken)
    {
        var ofKernel = await new HostCommand("ip", "link", "add", Name, "type", "wireguard").RunAsync(cancellationToken).ConfigureAwait(false);
        if (ofKernel.ExitCode != 0) await StartUserProgramAsync(ofKernel.Error.Trim(), cancellationToken).ConfigureAwait(false);
        return Find() ?? throw new IOException($"The interface {Name} is missing.");
    }

    private async Task StartUserProgramAsync(string refusal, CancellationToken cancellationToken)
    {
        File.Delete(log);
        using var process = ThisMachine.Processes.StartDetached([UserProgram, "--foreground", Name], log, new Dictionary<string, string>());
        for (var waited = TimeSpan.Zero; waited < StartWithin && !process.HasExited; waited += LookAgain)
        {
            await Task.Delay(LookAgain, cancellationToken).ConfigureAwait(false);
            if ((await new HostCommand("wg", "show", Name).RunAsync(cancellationToken).ConfigureAwait(false)).ExitCode == 0) return;
        }

        throw new IOException($"The interface {Name} is missing. The kernel does not create it ({refusal.TrimEnd('.')}), and {UserProgram} does not start. "
            + $"Load the module wireguard, or install the package {UserProgram}. For details, see {log}.");
    }

    private static async Task<string> RunAsync(string program, string[] arguments, CancellationToken cancellationToken, string input = "")
    {
        var command = new HostCommand(program, arguments) { StartProblem = $"The program {program} is missing. Install wireguard-tools and iproute2." };
        var outcome = await command.RunAsync(input, cancellationToken).ConfigureAwait(false);
        var shown = string.Join(' ', arguments.TakeWhile(word => word != "peer"));
        return outcome.ExitCode == 0 ? outcome.Output.Trim() : throw new IOException($"\"{program} {shown}\" failed ({outcome.Error.Trim().Split('\n')[0]}).");
    }
}
