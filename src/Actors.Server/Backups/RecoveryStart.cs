using System.Globalization;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Server.Hosting;
using Actors.Server.Volumes;
using Actors.State.Volumes;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Backups;

/// <summary>
/// Runs once on the server whose data directory was recovered, whether it leads or not: removes the nodes of the lost machines, and asks the leader to
/// restore their volumes.
/// </summary>
internal sealed class RecoveryStart(ServerNode server, VolumeRecords volumes, TimeProvider time, ILogger<RecoveryStart> log) : BackgroundService
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(2);

    /// <summary>The file with the index of the recovered state. It exists until this work is done.</summary>
    public static string MarkIn(string dataDir) => Path.Combine(dataDir, "backups", "recovered");

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var mark = MarkIn(server.Options.DataDir);
        if (!File.Exists(mark)) return;
        var index = ulong.Parse(await File.ReadAllTextAsync(mark, stoppingToken).ConfigureAwait(false), CultureInfo.InvariantCulture);
        await server.Ready.WaitAsync(stoppingToken).ConfigureAwait(false);
        while (File.Exists(mark))
        {
            try
            {
                await ReplaceMachinesAsync(index, stoppingToken).ConfigureAwait(false);
                File.Delete(mark);
            }
            catch (Exception e) when (e is RegionUnavailableException or VolumeException)
            {
                log.LogInformation("The recovery of the region waits: {Problem}", e.Message);
                await Task.Delay(RetryAfter, time, stoppingToken).ConfigureAwait(false);
            }
        }
    }

    private async Task ReplaceMachinesAsync(ulong index, CancellationToken cancellationToken)
    {
        var region = server.Region;
        var state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
        foreach (var node in state.Nodes.Where(node => node.CreateIndex <= index))
            await volumes.SendAsync(context => new PurgeNode(context, node.Id), cancellationToken).ConfigureAwait(false);

        foreach (var id in state.Operator.HostVolumes.Keys)
        {
            await volumes.ChangeAsync(
                current => current.Operator.HostVolumes.GetValueOrDefault(id) is { Data.Operation: not { IsMachineOff: true, IsAutomatic: true } } volume
                    && current.NodeOf(volume) is null && VolumeDuties.IsRestorable(volume)
                        ? Restoring(VolumeDuties.Affected(current, volume, VolumeOperationKind.Restore))
                        : [],
                cancellationToken).ConfigureAwait(false);
        }
    }

    private IReadOnlyList<HostVolume> Restoring(IReadOnlyList<HostVolume> lost) =>
        VolumeDuties.Automatic(lost, VolumeOperationKind.Restore, time.GetUtcNow(), Guid.NewGuid());
}
