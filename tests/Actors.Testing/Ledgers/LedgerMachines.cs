using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Actors.Testing.Volumes;

namespace Actors.Testing.Ledgers;

/// <summary>What happens to the machines of a <see cref="VolumeRegion"/>.</summary>
public sealed class LedgerMachines(VolumeRegion region, int servers)
{
    public IReadOnlyList<int> Nodes { get; } = servers == 1 ? [1, 2] : [0, 1, 2];

    private IEnumerable<int> Servers => Enumerable.Range(0, servers);

    /// <summary>Ends an agent and its tasks without warning. Commands go to another server meanwhile, if there is one.</summary>
    public async Task CutPowerAsync(int number)
    {
        await region.Agent(number).KillHardAsync();
        await EndTasksAsync(number);
        if (region.Entry == number) region.Entry = (number + 1) % servers;
    }

    public async Task StartAsync(int number)
    {
        region.Start(number);
        await WaitUntilConnectedAsync();
        await region.WaitForNodesAsync();
    }

    /// <summary>After the restart of a server, a node counts as ready while it waits for its next attempt to connect.</summary>
    public async Task WaitUntilConnectedAsync()
    {
        foreach (var number in Nodes.Where(number => region.Agent(number).Running))
            await VolumeRegion.DespiteRestarts.BecomesAsync(() => AskAsync(number), _ => true, $"n{number} is connected", VolumeRegion.Patience);

        async Task<JsonNode> AskAsync(int number) => await region.GetAsync($"/v1/client/metadata?node_id={await region.FindNodeIdAsync(number)}");
    }

    /// <summary>Loses the servers' state, and continues with a snapshot as the manual says.</summary>
    public async Task ReturnToSnapshotAsync(string snapshot)
    {
        await Task.WhenAll(Servers.Select(server => region.Agent(server).KillHardAsync()));
        foreach (var server in Servers) Directory.Delete(region.At($"n{server}", "server"), recursive: true);
        await region.PbmAsync($"operator snapshot restore -data-dir {region.At("n0")} {snapshot}");
        foreach (var server in Servers) region.Start(server, "-accept-data-loss");
        region.Entry = 0;
    }

    /// <summary>Hides the directories of the target, as if their disks were not mounted.</summary>
    public void UnmountTarget()
    {
        foreach (var server in Servers) Directory.Move(region.At($"backups-n{server}"), region.At($"unmounted-n{server}"));
    }

    public void MountTarget()
    {
        foreach (var server in Servers)
        {
            if (Directory.Exists(region.At($"backups-n{server}"))) Directory.Delete(region.At($"backups-n{server}"), recursive: true);
            Directory.Move(region.At($"unmounted-n{server}"), region.At($"backups-n{server}"));
        }
    }

    /// <summary>Kills the tasks of a node with their supervisors, and removes their mounts.</summary>
    public async Task EndTasksAsync(int number)
    {
        var mark = region.At($"n{number}", "alloc") + "/";
        foreach (var folder in Directory.GetDirectories("/proc").Where(folder => Path.GetFileName(folder).All(char.IsAsciiDigit)))
        {
            try
            {
                if (!(await File.ReadAllTextAsync(Path.Combine(folder, "cmdline"))).Contains(mark, StringComparison.Ordinal)) continue;
                using var supervisor = Process.GetProcessById(int.Parse(Path.GetFileName(folder), CultureInfo.InvariantCulture));
                supervisor.Kill(entireProcessTree: true);
            }
            catch (Exception e) when (e is IOException or ArgumentException)
            {
                // It has ended.
            }
        }

        var mounts = (await File.ReadAllLinesAsync("/proc/self/mounts")).Select(line => line.Split(' ')[1]);
        foreach (var mount in mounts.Where(path => path.StartsWith(mark, StringComparison.Ordinal)).Reverse())
            await VolumeRegion.ShellAsync($"umount -l {mount}");
    }
}
