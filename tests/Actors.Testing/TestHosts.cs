using System.Diagnostics;
using System.Globalization;
using Actors.Testing.Tiers;

namespace Actors.Testing;

/// <summary>
/// Hosts of their own for processes under test, on this machine: network namespaces with one address each, connected by a bridge. The test itself
/// reaches all of them. The bridge is in a namespace of its own: in the machine's, Docker's firewall drops what it forwards. Connections between two hosts can be cut, so that packets vanish as when a switch fails. Needs root.
/// </summary>
public sealed class TestHosts : IAsyncDisposable
{
    private static int _made;

    private readonly string _name;
    private readonly string _subnet;
    private readonly List<SlowLink> _slow = [];

    private TestHosts(int count, bool isPublic)
    {
        // Another test process may have the same subnet, if the IDs of the two differ by a multiple of 250.
        var addresses = File.ReadAllText("/proc/net/fib_trie");
        var made = Interlocked.Increment(ref _made);
        for (var skipped = 0; skipped < 50 && addresses.Contains($" {SubnetOf(made, isPublic)}.254", StringComparison.Ordinal); skipped++)
            made = Interlocked.Increment(ref _made);

        // Interface names have at most 15 characters.
        _name = string.Create(CultureInfo.InvariantCulture, $"ac{Environment.ProcessId % 100_000}x{made % 100}");
        _subnet = SubnetOf(made, isPublic);
        Count = count;
    }

    /// <summary>How many there are.</summary>
    public int Count { get; }

    /// <summary>Creates the hosts.</summary>
    /// <exception cref="InvalidOperationException">The machine does not allow it; the message has the command's output.</exception>
    /// <param name="isPublic">Their addresses are not private ones. They are of the block that is reserved for benchmarks.</param>
    public static async Task<TestHosts> CreateAsync(int count, bool isPublic = false)
    {
        Tier.Require(Need.Root);
        var hosts = new TestHosts(count, isPublic);
        try
        {
            await hosts.CreateAsync();
            return hosts;
        }
        catch
        {
            await hosts.DisposeAsync();
            throw;
        }
    }

    /// <summary>The address of a host, the first being 0.</summary>
    public string Address(int host) => $"{_subnet}.{host + 1}";

    /// <summary>The address at which the hosts see the test.</summary>
    public string TestAddress => $"{_subnet}.254";

    /// <summary>The command line that runs a program on a host.</summary>
    public (string Program, string[] Arguments) On(int host, string program, params IEnumerable<string> arguments) =>
        ("ip", ["netns", "exec", Namespace(host), program, .. arguments]);

    /// <summary>The command line that runs a program in the network of a host. Unlike <see cref="On"/>, it sees the control groups of this machine, which container engines need.</summary>
    public (string Program, string[] Arguments) InNetworkOf(int host, string program, params IEnumerable<string> arguments) =>
        ("nsenter", [$"--net=/run/netns/{Namespace(host)}", program, .. arguments]);

    /// <summary>Packets between two hosts vanish from now on, in both directions.</summary>
    public Task CutAsync(int one, int other) => ChangeAsync("add", one, other);

    /// <summary>Packets of one host to another vanish from now on. Those in the other direction arrive.</summary>
    public Task SilenceAsync(int from, int to) => ChangeAsync("add", "silenced", from, to);

    /// <summary>Packets of one host to another arrive again.</summary>
    public Task UnsilenceAsync(int from, int to) => ChangeAsync("delete", "silenced", from, to);

    /// <summary>Packets between two hosts arrive again.</summary>
    public Task HealAsync(int one, int other) => ChangeAsync("delete", one, other);

    /// <summary>Moves hosts to a place of their own. They reach each other as before, but all others, this test included, over a link that delays and loses packets.</summary>
    /// <param name="delay">For each direction.</param>
    public async Task MoveAwayAsync(IReadOnlyCollection<int> moved, TimeSpan delay, double lossPercent)
    {
        var (place, near, far) = ($"place{_slow.Count}", $"near{_slow.Count}", $"far{_slow.Count}");
        await RunAsync("ip", "-n", Hub, "link", "add", place, "type", "bridge");
        await RunAsync("ip", "-n", Hub, "link", "set", place, "up");
        foreach (var (tap, bridge) in new[] { (near, place), (far, "bridge") })
        {
            await RunAsync("ip", "-n", Hub, "tuntap", "add", tap, "mode", "tap");
            await RunAsync("ip", "-n", Hub, "link", "set", tap, "master", bridge, "up");
        }

        foreach (var host in moved)
            await RunAsync("ip", "-n", Hub, "link", "set", string.Create(CultureInfo.InvariantCulture, $"host{host}"), "master", place);
        _slow.Add(new SlowLink(Hub, near, far, delay, lossPercent));
    }

    /// <summary>Gives a host a private address behind a router, which gets the address of the host and forwards only SSH.</summary>
    public Task PutBehindNatAsync(int host) => RunAsync("sh", "-ec", $$"""
        ip -n {{Hub}} link set host{{host}} nomaster
        ip -n {{Hub}} address add 192.168.77.253/24 dev host{{host}}
        ip -n {{Hub}} address add {{Address(host)}}/24 dev bridge
        ip -n {{Namespace(host)}} address flush dev eth0
        ip -n {{Namespace(host)}} address add 192.168.77.2/24 dev eth0
        ip -n {{Namespace(host)}} route replace default via 192.168.77.253
        ip netns exec {{Hub}} sysctl -q net.ipv4.ip_forward=1
        ip netns exec {{Hub}} nft 'table ip router {
          chain arriving { type nat hook prerouting priority dstnat; ip daddr {{Address(host)}} tcp dport 22 dnat to 192.168.77.2; }
          chain leaving { type nat hook postrouting priority srcnat; ip saddr 192.168.77.2 masquerade random; }
          chain own { type filter hook input priority 0; iifname "bridge" drop; }
        }'
        """);

    /// <summary>The switch drops the packets that match, such as <c>udp dport 53</c>; null: none.</summary>
    public Task DropAsync(string? match) => RunAsync("ip", "netns", "exec", Hub, "nft", $$"""
        table bridge faults
        delete table bridge faults
        table bridge faults { chain passing { type filter hook forward priority 0; {{(match is null ? "" : $"{match} drop;")}} }; }
        """);

    /// <summary>Runs a shell script in the network of a host.</summary>
    public Task RunScriptAsync(int host, string script) => RunAsync("ip", "netns", "exec", Namespace(host), "sh", "-ec", script);

    /// <summary>Removes the hosts. Processes on them keep running without a network.</summary>
    public async ValueTask DisposeAsync()
    {
        _slow.ForEach(link => link.Dispose());
        for (var host = 0; host < Count; host++)
        {
            if (File.Exists($"/var/run/netns/{Namespace(host)}"))
                await RunAsync("ip", "netns", "delete", Namespace(host));
        }

        if (File.Exists($"/var/run/netns/{Hub}"))
            await RunAsync("ip", "netns", "delete", Hub);
    }

    // The mesh has 10.212.0.0/16.
    private static string SubnetOf(int made, bool isPublic) => isPublic
        ? string.Create(CultureInfo.InvariantCulture, $"198.{18 + (made % 2)}.{Environment.ProcessId % 250}")
        : string.Create(CultureInfo.InvariantCulture, $"10.{150 + (made % 50)}.{Environment.ProcessId % 250}");

    private async Task CreateAsync()
    {
        await RunAsync("ip", "netns", "add", Hub);
        await RunAsync("ip", "-n", Hub, "link", "add", "bridge", "type", "bridge");
        await RunAsync("ip", "-n", Hub, "link", "set", "bridge", "up");
        await RunAsync("ip", "link", "add", _name, "type", "veth", "peer", "name", "test", "netns", Hub);
        await RunAsync("ip", "-n", Hub, "link", "set", "test", "master", "bridge", "up");
        await RunAsync("ip", "address", "add", $"{TestAddress}/24", "dev", _name);
        await RunAsync("ip", "link", "set", _name, "up");
        for (var host = 0; host < Count; host++)
        {
            var (ns, link) = (Namespace(host), string.Create(CultureInfo.InvariantCulture, $"host{host}"));
            await RunAsync("ip", "netns", "add", ns);
            await RunAsync("ip", "link", "add", link, "netns", Hub, "type", "veth", "peer", "name", "eth0", "netns", ns);
            await RunAsync("ip", "-n", Hub, "link", "set", link, "master", "bridge", "up");
            await RunAsync("ip", "-n", ns, "address", "add", $"{Address(host)}/24", "dev", "eth0");
            await RunAsync("ip", "-n", ns, "link", "set", "eth0", "up");
            await RunAsync("ip", "-n", ns, "link", "set", "lo", "up");
            await RunAsync("ip", "netns", "exec", ns, "nft", """
                table ip cuts {
                  set hosts { type ipv4_addr; }
                  set silenced { type ipv4_addr; }
                  chain arriving { type filter hook input priority 0; ip saddr @hosts drop; }
                  chain leaving { type filter hook output priority 0; ip daddr @hosts drop; ip daddr @silenced drop; }
                }
                """);
        }
    }

    private async Task ChangeAsync(string verb, int one, int other)
    {
        await ChangeAsync(verb, "hosts", one, other);
        await ChangeAsync(verb, "hosts", other, one);
    }

    private Task ChangeAsync(string verb, string set, int at, int other) => RunAsync("ip", "netns", "exec", Namespace(at), "nft", $"{verb} element ip cuts {set} {{ {Address(other)} }}");

    /// <summary>The network namespace through which all packets between the hosts pass.</summary>
    public string Hub => $"{_name}hub";

    /// <summary>The name of a host's network namespace.</summary>
    public string Namespace(int host) => $"{_name}n{host}";

    private static async Task RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
        var error = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"{program} {string.Join(' ', arguments)} ended with {process.ExitCode}: {error}");
    }
}
