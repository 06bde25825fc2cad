using Actors.Contracts.Operators;
using Actors.Machine;
using Actors.Server.Csi;
using Actors.Server.Storage;
using Actors.State;
using Actors.State.Csi;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Hosting;

/// <summary>Runs once on a server that was told to continue with an incomplete log, whether it leads or not: stores that the loss is accepted.</summary>
internal sealed class DataLossStart(ServerNode server, CsiRecords records, TimeProvider time, ILogger<DataLossStart> log) : BackgroundService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>Whether a server has yet to do this work.</summary>
    public static bool IsDue(string dataDir) => File.Exists(MarkIn(dataDir));

    /// <summary>Asks for this work with a file, because the server may be restarted before the region has a leader.</summary>
    public static void Request(string dataDir)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(MarkIn(dataDir))!);
        AtomicFile.Write(MarkIn(dataDir), "");
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var dataDir = server.Options.DataDir;
        if (!IsDue(dataDir)) return;
        await server.Ready.WaitAsync(stoppingToken).ConfigureAwait(false);
        while (IsDue(dataDir))
        {
            try
            {
                await AcceptAsync(stoppingToken).ConfigureAwait(false);
                File.Delete(MarkIn(dataDir));
            }
            catch (Exception e) when (e is RegionUnavailableException or CsiException)
            {
                log.LogInformation("Cannot store yet that the data loss is accepted: {Problem}", e.Message);
                await Task.Delay(RetryDelay, time, stoppingToken).ConfigureAwait(false);
            }
        }
    }

    private static string MarkIn(string dataDir) => Path.Combine(dataDir, "server", "lost-changes");

    private async Task AcceptAsync(CancellationToken cancellationToken)
    {
        var state = await server.Region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
        if (server.Region.Supports(LogPoint.Feature))
            await records.RepeatAsync((_, context) => new AcceptLostHistory(context), cancellationToken).ConfigureAwait(false);
        else
            await MarkVolumesAsync(state, cancellationToken).ConfigureAwait(false);

        if (!state.Operator.CsiVolumes.IsEmpty) log.LogWarning("The region may have lost changes. {Advice}", CsiTexts.AfterRestore);
        var lines = state.Operator.NewerNodes.Values.Select(DescribeAccepted).ToList();
        if (lines.Count > 0) await File.AppendAllLinesAsync(StorageCheck.RecordFile(server.Options.DataDir), lines, cancellationToken).ConfigureAwait(false);
    }

    private string DescribeAccepted(NewerNode node) =>
        $"{time.GetUtcNow():O} accepted for region {server.Options.Region}: node {node.Name} knows lost changes up to index {node.Point.Index}";

    // COMPAT(0.5): its servers cannot read the event that accepts a loss and marks the volumes.
    private async Task MarkVolumesAsync(RegionState state, CancellationToken cancellationToken)
    {
        foreach (var key in state.Operator.CsiVolumes.Keys)
        {
            await records.ChangeAsync(key, known => (known ?? throw new CsiException($"Volume {key} was deregistered")) with { IsUnconfirmed = true }, cancellationToken)
                .ConfigureAwait(false);
        }
    }
}
