using System.Globalization;
using Actors.Testing;

namespace Actors.Machines.Tests;

/// <summary>A Debian machine with systemd and Docker, booted with systemd-nspawn in a network namespace of its own. Needs root.</summary>
public sealed class Machine(string name, string address, string root, string network)
{
    private PbmProcess? _container;
    private string _init = "";

    public string Name => name;

    public string Address => address;

    public bool IsOn => _container is not null;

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
    }

    /// <summary>Switches the machine on, and waits until Docker runs.</summary>
    public async Task BootAsync()
    {
        var container = _container = PbmProcess.StartProgram("bash", [Programs.Script("machine"), "boot", root, network]);
        await Eventually.BecomesAsync(
            async () =>
            {
                Assert.True(container.Running, $"Machine {name} did not boot:\n{container.Output}");
                _init = (await Programs.RunAsync("pgrep", "--parent", container.Id.ToString(CultureInfo.InvariantCulture), "--exact", "systemd")).Trim();
                return (await TryRunAsync("systemctl is-active docker")).Output.Trim();
            },
            state => state == "active",
            $"machine {name} has started Docker",
            TimeSpan.FromMinutes(2));
    }

    public async Task ShutDownAsync()
    {
        await RunAsync("systemctl --no-block poweroff");
        await _container!.EndAsync(TimeSpan.FromMinutes(3));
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
    /// <exception cref="InvalidOperationException">It failed.</exception>
    public Task<string> RunAsync(string script) => Programs.RunAsync("nsenter", Enter(script));

    public Task<(int ExitCode, string Output)> TryRunAsync(string script) => Programs.TryRunAsync("nsenter", Enter(script));

    private string[] Enter(string script) => ["--target", _init, "--all", "env", "-i", "PATH=/usr/sbin:/usr/bin", "HOME=/root", "LANG=C.UTF-8", "sh", "-ec", script];
}
