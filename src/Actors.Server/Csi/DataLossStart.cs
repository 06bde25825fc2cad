using Actors.Machine;
using Actors.Server.Hosting;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Csi;

/// <summary>Runs once on a server that was told to continue with an incomplete log, whether it leads or not: marks the CSI volumes as unconfirmed.</summary>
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
                await MarkVolumesAsync(stoppingToken).ConfigureAwait(false);
                File.Delete(MarkIn(dataDir));
            }
            catch (Exception e) when (e is RegionUnavailableException or CsiException)
            {
                log.LogInformation("Cannot mark the CSI volumes as unconfirmed yet: {Problem}", e.Message);
                await Task.Delay(RetryDelay, time, stoppingToken).ConfigureAwait(false);
            }
        }
    }

    private static string MarkIn(string dataDir) => Path.Combine(dataDir, "server", "lost-changes");

    private async Task MarkVolumesAsync(CancellationToken cancellationToken)
    {
        var state = await server.Region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
        foreach (var key in state.Operator.CsiVolumes.Keys)
        {
            await records.ChangeAsync(key, known => (known ?? throw new CsiException($"Volume {key} was deregistered")) with { IsUnconfirmed = true }, cancellationToken)
                .ConfigureAwait(false);
        }

        if (!state.Operator.CsiVolumes.IsEmpty) log.LogWarning("The region may have lost changes. {Advice}", State.Csi.CsiTexts.AfterRestore);
    }
}
