using System.Buffers;
using System.Buffers.Binary;
using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Databases;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Server.Backups;
using Actors.Server.Backups.Repositories;
using Actors.Server.Images;
using Actors.Server.Variables;
using Actors.State.Volumes;

namespace Actors.Server.Volumes;

/// <summary>Brings the closed segments of a database's log from its node to the target, and from there to a node that restores it.</summary>
internal sealed class WalArchiver(IRegion region, VolumeRecords records, BackupRepositories repositories, Keyring keyring, TimeProvider time)
{
    /// <summary>The segment with the time of a restore, and its neighbours.</summary>
    private const int MostPreviews = 3;

    private const string IsOff = "Its task does not archive. Deploy it with pbm up, and with postgres as its command";

    /// <summary>Stores all segments that wait on the volume's node, and records how that went.</summary>
    public async Task CollectAsync(HostVolume volume, CancellationToken cancellationToken)
    {
        var problem = await TryCollectAsync(volume, flushes: false, cancellationToken).ConfigureAwait(false);
        await records.UpdateAsync(volume, known => ArchiveRules.WithProblem(known, problem, time.GetUtcNow()), cancellationToken).ConfigureAwait(false);
    }

    /// <param name="volume">Its generation and its node may be earlier ones.</param>
    /// <param name="flushes">First close the segment that is being written.</param>
    /// <returns>Why not all were stored, or null.</returns>
    public async Task<string?> TryCollectAsync(HostVolume volume, bool flushes, CancellationToken cancellationToken)
    {
        // An empty target may be a disk that is not mounted.
        if (BackupInventory.CountMissing(volume) > 0) return "The target lacks its backups";
        try
        {
            // A segment has megabytes, which only the rare full collections of the heap would free.
            var buffer = new ArrayBufferWriter<byte>();
            for (var collection = new WalCollection(Stored: null, flushes); ;)
            {
                var (report, gzipped) = await AskAsync(volume, collection, buffer, cancellationToken).ConfigureAwait(false);
                if (report.File is null) return report.IsOn ? report.Problem : ProblemOfSilence(volume);
                await StoreAsync(volume, new ArchivedSegment(report.Line, report.Number, report.ClosedAt), gzipped, cancellationToken).ConfigureAwait(false);
                collection = new WalCollection(report.File, Flushes: false);
            }
        }
        catch (ClientCallException e) when (e.Status == 400)
        {
            return ProblemOfSilence(volume);
        }
        catch (Exception e) when (IsFailure(e) && !cancellationToken.IsCancellationRequested)
        {
            return e.Message.TrimEnd('.');
        }
    }

    /// <summary>Deletes the segments that have expired, and records which ones the target has.</summary>
    public async Task TidyAsync(HostVolume volume, bool isCollected, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var mayDelete = repositories.Store.IsComplete && region.State.Operator.HostVolumes.Values.All(other => other.Data?.Operation?.Replay is null);
        var files = (await ListAsync(volume, cancellationToken).ConfigureAwait(false))
            .ToLookup(file => mayDelete && ArchiveRules.IsExpired(volume, file.Segment, now));
        foreach (var expired in files[true].OrderBy(file => file.Segment.ClosedAt))
            await repositories.Store.DeleteAsync(FolderOf(volume) + expired.Name, cancellationToken).ConfigureAwait(false);
        await RecordListingAsync(volume, files[false].Select(file => file.Segment), cancellationToken).ConfigureAwait(false);
        if (!isCollected) await records.UpdateAsync(volume, known => ArchiveRules.WithProblem(known, problem: null, now), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Shortens the recovery window at once, after somebody has found a gap in the WAL archive.</summary>
    public async Task RecordGapAsync(string volumeId, CancellationToken cancellationToken)
    {
        // A listing counts only if no segment was stored meanwhile. After one that counts, the next changes nothing.
        const int MostListings = 3;
        for (var listing = 0; listing < MostListings && region.State.FindVolume(volumeId) is { } volume; listing++)
        {
            var files = await ListAsync(volume, cancellationToken).ConfigureAwait(false);
            await RecordListingAsync(volume, files.Select(file => file.Segment), cancellationToken).ConfigureAwait(false);
            if (region.State.FindVolume(volumeId)?.Data?.Archive?.Spans == volume.Data?.Archive?.Spans) return;
        }
    }

    /// <summary>The files that the replay of an operation needs.</summary>
    /// <param name="source">The volume to which its backup belongs.</param>
    /// <exception cref="VolumeException">The archive has a gap, or ends too early.</exception>
    public async Task<IReadOnlyList<WalFile>> SelectAsync(HostVolume source, VolumeOperation operation, CancellationToken cancellationToken)
    {
        var start = operation.Backup!.Wal!;
        if (region.State.NodeOf(source) is { Status: NodeStatus.Ready } && source.GoesOnFrom(start))
            await TryCollectAsync(source, flushes: true, cancellationToken).ConfigureAwait(false);

        // The recovery of a region must go on without a person. The alert tells of the gap.
        var stopsAtGap = operation is { IsAutomatic: true, Kind: VolumeOperationKind.Restore };
        var files = (await ListAsync(source, cancellationToken).ConfigureAwait(false)).ToLookup(file => file.Segment);
        var (segments, problem) = operation.Replay!.Point is { } point
            ? RestorePoints.Select(files.Select(same => same.Key), start, point)
            : ArchiveRules.Select(source, files.Select(same => same.Key), start, operation.Replay.To, stopsAtGap);
        if (problem is null) return [.. segments.Select(segment => files[segment].First())];
        await RecordGapAsync(source.Id, cancellationToken).ConfigureAwait(false);
        throw new VolumeException(problem);
    }

    /// <summary>Lets the node that has staged a volume's backup apply the files to it.</summary>
    /// <exception cref="VolumeException">A file is gone, or no job has an image for the database.</exception>
    public async Task ReplayAsync(NodeId node, HostVolume volume, HostVolume source, IReadOnlyList<WalFile> files, CancellationToken cancellationToken)
    {
        var operation = volume.Data!.Operation!;
        var server = region.State.ServerForReplay(source, operation)
            ?? throw new VolumeException($"No job runs PostgreSQL on volume {source.Name}, so no image can read its archive. Deploy it, or use -at");
        var delivery = new WalDelivery(region.DescribeTask(server), server.Folder, files.Count)
        {
            Previews = operation.Replay!.To is not null ? Math.Min(files.Count, MostPreviews) : 0,
            IsOfLaterGeneration = files[0].Segment.Line != operation.Backup!.Wal!.Line,
        };
        await using var call = await region.OpenAsync(node, VolumeMethods.Replay, new VolumeWork([volume]) { Delivery = delivery }, cancellationToken)
            .ConfigureAwait(false);
        foreach (var file in files.TakeLast(delivery.Previews).Concat(files))
        {
            var gzipped = await ReadAsync(source, file, cancellationToken).ConfigureAwait(false);
            if (!await TrySendAsync(call, gzipped, cancellationToken).ConfigureAwait(false)) break;
        }

        await call.FinishAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads and decrypts files, without a replay.</summary>
    /// <exception cref="InvalidDataException">One is damaged.</exception>
    public async Task CheckAsync(HostVolume volume, IReadOnlyList<WalFile> files, CancellationToken cancellationToken)
    {
        foreach (var file in files) await ReadAsync(volume, file, cancellationToken).ConfigureAwait(false);
    }

    // Without being asked for, the archive is left out where the image or the node cannot have one.
    private static string? ProblemOfSilence(HostVolume volume) => volume.Backup?.Continuous == true ? IsOff : null;

    public static bool IsFailure(Exception e) =>
        FileTransfers.IsOutage(e) || e is ClientCallException or ClientUnreachableException or VolumeException or KeyringException or InvalidDataException
            or UnauthorizedAccessException or JsonException;

    private static string FolderOf(HostVolume volume) => $"{RepositoryPath.OfVolume(volume.Id)}{RepositoryPath.Wal}/";

    private static async Task<bool> TrySendAsync(IClientCall call, byte[] gzipped, CancellationToken cancellationToken)
    {
        const int PieceBytes = 64 * 1024;
        var length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, gzipped.Length);
        foreach (var piece in gzipped.Chunk(PieceBytes).Prepend(length))
        {
            if (!await call.TryWriteAsync(piece, cancellationToken).ConfigureAwait(false)) return false;
        }

        return true;
    }

    private async Task<(WalReport Report, ReadOnlyMemory<byte> Gzipped)> AskAsync(
        HostVolume volume, WalCollection collection, ArrayBufferWriter<byte> buffer, CancellationToken cancellationToken)
    {
        var work = new VolumeWork([volume]) { Collection = collection };
        await using var call = await region.OpenAsync(NodeId.Parse(volume.NodeId), VolumeMethods.CollectWal, work, cancellationToken).ConfigureAwait(false);
        var answer = await call.FinishAsync(buffer, WalReport.MaxBytes, cancellationToken).ConfigureAwait(false);
        var end = answer.Span.IndexOf((byte)'\n');
        if (end < 0) throw new InvalidDataException("The node's answer broke off");
        return (JsonSerializer.Deserialize(answer.Span[..end], StreamJson.Default.WalReport)!, answer[(end + 1)..]);
    }

    private async Task StoreAsync(HostVolume volume, ArchivedSegment segment, ReadOnlyMemory<byte> gzipped, CancellationToken cancellationToken)
    {
        if (!WalSegment.IsOfGeneration(segment.Line, volume.Generation)) throw new InvalidDataException("The node has sent the log of other data");
        await keyring.CheckMasterAsync(region, cancellationToken).ConfigureAwait(false);
        var (file, content) = WalFile.Seal(keyring, segment, gzipped.Span);
        await repositories.Store.SaveAsync(FolderOf(volume) + file.Name, new MemoryStream(content), cancellationToken).ConfigureAwait(false);
        await records.UpdateAsync(volume, known => ArchiveRules.Add(known, file.Segment, time.GetUtcNow()), cancellationToken).ConfigureAwait(false);
    }

    public async Task<IEnumerable<WalFile>> ListAsync(HostVolume volume, CancellationToken cancellationToken) =>
        (await repositories.Store.ListAsync(FolderOf(volume), cancellationToken).ConfigureAwait(false))
        .Select(file => WalFile.Parse(Path.GetFileName(file.Name))).OfType<WalFile>();

    /// <param name="before">The volume before the target was listed. The list may lack a segment that was stored since.</param>
    private Task RecordListingAsync(HostVolume before, IEnumerable<ArchivedSegment> listed, CancellationToken cancellationToken) => records.UpdateAsync(
        before,
        known => known.Data?.Archive?.Spans == before.Data?.Archive?.Spans ? ArchiveRules.Compare(known, listed, time.GetUtcNow()) : known,
        cancellationToken);

    /// <returns>The decrypted, gzipped segment.</returns>
    private async Task<byte[]> ReadAsync(HostVolume volume, WalFile file, CancellationToken cancellationToken)
    {
        var part = await repositories.Store.OpenAsync(FolderOf(volume) + file.Name, range: null, cancellationToken).ConfigureAwait(false);
        if (part is null)
        {
            await RecordGapAsync(volume.Id, cancellationToken).ConfigureAwait(false);
            throw new VolumeException($"The target has lost the segment {file.Name}");
        }

        await using var content = part.Content;
        var bytes = new byte[Math.Min(part.Length, DirectoryStore.MaxFileBytes)];
        await content.ReadExactlyAsync(bytes, cancellationToken).ConfigureAwait(false);
        try
        {
            return file.Open(keyring, bytes);
        }
        catch (InvalidDataException) when (volume.BaseFor(file.Segment.ClosedAt) is { } backup)
        {
            // That backup no longer leads to all later times.
            await records.UpdateAsync(volume, known => BackupInventory.Suspect(known, backup.Id), cancellationToken).ConfigureAwait(false);
            throw;
        }
    }
}
