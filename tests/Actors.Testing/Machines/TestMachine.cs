using System.Globalization;

namespace Actors.Testing.Machines;

/// <summary>A Debian machine with systemd and Docker, booted with systemd-nspawn in a network namespace of its own. Needs root.</summary>
public sealed class TestMachine(string name, string address, string root, string network)
{
    private PbmProcess? _container;
    private string _init = "";

    public string Name => name;

    public string Address => address;

    public bool IsOn => _container is not null;

    /// <summary>The address at which the test reaches its Docker.</summary>
    public string EngineSocket => $"unix:///proc/{_init}/root/run/docker.sock";

    public string Destination => $"root@{address}";

    /// <summary>The machines a, b, c and so on, one on each host.</summary>
    public static List<TestMachine> On(TestHosts hosts, string folder) =>
        [.. "abcde".Take(hosts.Count).Select((letter, i) => new TestMachine($"{letter}", hosts.Address(i), Path.Combine(folder, $"{letter}"), hosts.Namespace(i)))];

    /// <summary>Installs and boots machines that know each other's names, and admit a laptop as root.</summary>
    public static async Task StartAllAsync(IReadOnlyList<TestMachine> machines, Laptop laptop)
    {
        var system = (await Programs.RunAsync("bash", Programs.Script("debian"))).TrimEnd().Split('\n')[^1];
        await Task.WhenAll(machines.Select(async machine =>
        {
            await machine.InstallAsync(system, string.Concat(machines.Select(other => $"{other.Address} {other.Name}\n")));
            await machine.BootAsync();
            await machine.RunAsync($"mkdir -p /root/.ssh; echo '{laptop.PublicKey}' >/root/.ssh/authorized_keys; systemctl start ssh");
        }));
    }

    /// <summary>The end of each agent's log.</summary>
    public static async Task<string> ReadLogsAsync(IEnumerable<TestMachine> machines)
    {
        var logs = await Task.WhenAll(machines.Where(machine => machine.IsOn).Select(machine => machine.TryRunAsync("journalctl -u actors -n 40 --no-pager")));
        return string.Join('\n', logs.Select(log => log.Output));
    }

    /// <summary>Where a file of the machine is on this one.</summary>
    public string PathOf(string file) => root + file;

    /// <summary>Copies a system to the machine's disk, and gives it the machine's identity.</summary>
    /// <param name="hosts">Lines for its hosts file.</param>
    public async Task InstallAsync(string system, string hosts)
    {
        await Programs.RunAsync("cp", "-a", "--reflink=auto", system, root);
        await File.WriteAllTextAsync(PathOf("/etc/hostname"), name + "\n");
        await File.WriteAllTextAsync(PathOf("/etc/machine-id"), $"{Guid.NewGuid():N}\n");
        await File.WriteAllTextAsync(PathOf("/etc/hosts"), $"127.0.0.1 localhost\n{hosts}");
        await File.WriteAllTextAsync(PathOf("/etc/resolv.conf"), "nameserver 127.0.0.1\n");
        await File.WriteAllTextAsync(PathOf("/etc/dpkg/dpkg.cfg.d/tests"), "force-unsafe-io\n");
    }

    /// <summary>Makes the image <c>box:1</c> with BusyBox.</summary>
    public Task ImportBoxAsync()
    {
        Directory.CreateDirectory(PathOf("/root/box/bin"));
        File.Copy("/bin/busybox", PathOf("/root/box/bin/busybox"), overwrite: true);
        return RunAsync("cd /root/box; mkdir -p tmp; chroot . /bin/busybox --install -s /bin; tar -c . | docker import -c 'ENV PATH=/bin' - box:1");
    }

    /// <summary>Switches the machine on, and waits until Docker runs.</summary>
    public async Task BootAsync()
    {
        var container = _container = PbmProcess.StartProgram("bash", [Programs.Script("machine"), "boot", root, network]);
        await Eventually.Despite<ProgramFailedException>().BecomesAsync(
            async () =>
            {
                if (!container.Running)
                    return $"It did not boot:\n{container.Output}";
                _init = (await Programs.RunAsync("pgrep", "--parent", container.Id.ToString(CultureInfo.InvariantCulture), "--exact", "systemd")).Trim();
                return (await TryRunAsync("systemctl is-active docker")).Output.Trim();
            },
            state => state == "active",
            $"machine {name} has started Docker",
            TimeSpan.FromMinutes(2));
    }

    /// <summary>Limits the machine to this much memory without swap, until it is switched off. Its programs read that size in <c>/proc/meminfo</c>.</summary>
    public async Task LimitMemoryAsync(int mebibytes)
    {
        await Programs.RunAsync("bash", Programs.Script("machine"), "limit", network, $"{mebibytes}M");
        await RunAsync($"""
            sed -E 's/^(Mem[A-Za-z]+:).*/\1 {mebibytes << 10} kB/' /proc/meminfo >/run/meminfo
            mount --bind /run/meminfo /proc/meminfo
            """);
    }

    public async Task ShutDownAsync()
    {
        await RunAsync("systemctl --no-block poweroff");
        await WaitUntilOffAsync(TimeSpan.FromMinutes(3));
    }

    /// <summary>Waits until somebody has shut the machine down, and switches it off.</summary>
    public async Task WaitUntilOffAsync(TimeSpan within)
    {
        await _container!.EndAsync(within);
        await CutPowerAsync();
    }

    /// <summary>Ends the machine at once. Its connections are not closed.</summary>
    public async Task CutPowerAsync()
    {
        await Programs.RunAsync("ip", "-n", network, "link", "set", "eth0", "down");
        await Programs.RunAsync("bash", Programs.Script("machine"), "clean", network);
        if (_container is not null)
            await _container.DisposeAsync();
        _container = null;
    }

    /// <summary>Runs a shell script as root on the machine.</summary>
    /// <returns>What it printed.</returns>
    /// <exception cref="ProgramFailedException">It failed.</exception>
    public Task<string> RunAsync(string script) => Programs.RunAsync("nsenter", Enter(script));

    public Task<(int ExitCode, string Output)> TryRunAsync(string script) => Programs.TryRunAsync("nsenter", Enter(script));

    private string[] Enter(string script) => ["--target", _init, "--all", "env", "-i", "PATH=/usr/sbin:/usr/bin", "HOME=/root", "LANG=C.UTF-8", "sh", "-ec", script];
}
