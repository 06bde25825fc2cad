using System.Text;
using System.Text.Json;
using Actors.Client.Images;
using Actors.Client.Streams;
using Actors.Client.Volumes.Backups;
using Actors.Client.Volumes.Copying;
using Actors.Client.Volumes.Databases;
using Actors.Client.Volumes.Mirrors;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Machine;

namespace Actors.Client.Volumes;

/// <summary>Answers <see cref="VolumeMethods"/>.</summary>
internal sealed class VolumeService(ClientContext context, TaskImages images, MirrorService mirrors)
{
    /// <summary>What the log of a database may need beside its backup while it is applied.</summary>
    private const long ReplayBytes = 1L << 30;

    private static readonly TimeSpan RestartTime = TimeSpan.FromSeconds(10);

    private readonly VolumeCapture _capture = new(context);
    private readonly StandbyService _standbys = new(context, images, mirrors);
    private readonly VolumeDirectories _directories = context.Volumes.Directories;

    public PastDatabases Past { get; } = new(context);

    public Task AnswerAsync(string method, VolumeWork work, AnswerInput input, AnswerWriter write, CancellationToken cancellationToken)
    {
        var volumes = work.Volumes;
        if (volumes.Count == 0 || volumes.Any(volume => !Guid.TryParseExact(volume.Id, "D", out _)))
            throw new StreamException(400, "Volumes: expected at least one, each with a UUID");
        if (method == VolumeMethods.Retire) mirrors.Forget(volumes);
        return method switch
        {
            VolumeMethods.Backup => BackUpAsync(work, write, cancellationToken),
            VolumeMethods.Copy => KeepCopiesAsync(volumes, cancellationToken),
            VolumeMethods.Export => WithCopyAsync(content => StreamAsync((_, to) => TreeArchive.Pack(content, to))),
            VolumeMethods.Restore when work.MayOnlyRead => VerifyAsync(work, write, cancellationToken),
            VolumeMethods.Restore => StageAsync(volumes, () => DownloadAsync(work, cancellationToken)),
            VolumeMethods.Import => StageAsync(volumes, () => StreamAsync((from, _) => Import(volumes[0], from))),
            VolumeMethods.Receive => StageAsync(volumes, () => StreamAsync((from, to) => Receive(volumes, from, to))),
            VolumeMethods.Send => StreamAsync((from, to) => Send(volumes, from, to, cancellationToken)),
            VolumeMethods.Seal => Task.WhenAll(volumes.Select(volume => context.Volumes.SealAsync(volume, cancellationToken))),
            VolumeMethods.Activate => Task.WhenAll(volumes.Select(volume => context.Volumes.ActivateAsync(volume, cancellationToken))),
            VolumeMethods.Retire => Task.WhenAll(volumes.Select(volume => context.Volumes.RetireAsync(volume, cancellationToken))),
            VolumeMethods.Describe => DescribeAsync(volumes[0], write, cancellationToken),
            VolumeMethods.CollectWal when work.Collection is { } collection =>
                new WalHandover(context).AnswerAsync(volumes[0], collection, write, cancellationToken),
            VolumeMethods.CloseSegment when work.BaseBackup is { } id => new WalHandover(context).CloseSegmentAsync(volumes[0], id, write, cancellationToken),
            VolumeMethods.Replay when work.Delivery is { } delivery =>
                new WalReplayer(images.Of(delivery.Image), StageOf(volumes[0]), volumes[0], delivery, cancellationToken).RunAsync(input),
            VolumeMethods.DescribeSetup => DescribeSetupAsync(volumes[0], write, cancellationToken),
            VolumeMethods.CompareSortOrder when work.Server is { } task => CompareSortOrderAsync(volumes[0], images.Of(task), write, cancellationToken),
            VolumeMethods.ReplaceLogins when work.Server is { } task => ReplaceLoginsAsync(volumes[0], images.Of(task), cancellationToken),
            VolumeMethods.OpenPast when work.Server is { } task => Past.OpenAsync(volumes[0], images.Of(task), ContentOf(volumes[0]), cancellationToken),
            VolumeMethods.LeadStandby when work.Order is { } order => _standbys.LeadAsync(volumes, order, write, cancellationToken),
            VolumeMethods.FollowPrimary when work.Order is { } order => _standbys.FollowAsync(volumes, order, write, cancellationToken),
            VolumeMethods.SendToStandby when work.Order is { } order => mirrors.SendAsync(volumes, order, input, write, cancellationToken),
            VolumeMethods.ReceiveFromPrimary when work.Order is { } order => mirrors.ReceiveAsync(volumes, order, input, write, cancellationToken),
            VolumeMethods.CheckStandby => _standbys.CheckAsync(volumes[0]),
            VolumeMethods.DetachStandby => _standbys.EndAsync(volumes[0], keepsFiles: true, work.ArchivedSegment, cancellationToken),
            VolumeMethods.DeleteStandby => _standbys.EndAsync(volumes[0], keepsFiles: false, archived: null, cancellationToken),
            VolumeMethods.Convert when work.Images is { } tasks =>
                WithCopyAsync(content => StageAsync(volumes, () => ConvertAsync(volumes[0], content, tasks, cancellationToken))),
            VolumeMethods.ListPaths => StreamAsync((_, to) => TreeMerge.List(context.Volumes.CurrentPathOf(volumes[0]), to)),
            VolumeMethods.CompareCopy => StreamAsync((from, to) => TreeMerge.Compare(PathOfCopy(volumes[0]), from, to)),
            VolumeMethods.PackCopy => StreamAsync((from, to) => TreeMerge.Pack(PathOfCopy(volumes[0]), from, to)),
            VolumeMethods.AddFiles => StageAsync(volumes, () => StreamAsync((from, to) => AddFiles(volumes[0], from, to))),
            VolumeMethods.Discard => DiscardAsync(volumes),
            _ => throw new StreamException(400, $"this client has no method \"{method}\""),
        };

        Task StreamAsync(Action<Stream, Stream> answer) => BlockingWork.AnswerAsync(answer, input, write, cancellationToken);

        Task WithCopyAsync(Func<string, Task> use)
        {
            var captures = volumes.Select(volume => new CapturedVolume(context, volume)).ToList();
            return _capture.RunAsync(captures, _ => use(captures[0].Content), cancellationToken);
        }
    }

    private Task KeepCopiesAsync(IReadOnlyList<HostVolume> volumes, CancellationToken cancellationToken)
    {
        var captures = volumes.Select(volume => new CapturedVolume(context, volume)).ToList();
        return _capture.RunAsync(captures, _ => BlockingWork.RunAsync(Keep), cancellationToken);

        void Keep()
        {
            foreach (var capture in captures)
                _directories.AddRestorePoint(capture.Volume with { Generation = OperationOf(capture.Volume).Generation }, capture.Content);
            context.Volumes.Survey();
        }
    }

    private async Task DescribeAsync(HostVolume volume, AnswerWriter write, CancellationToken cancellationToken)
    {
        var found = await Task.Run(() => DatabaseFiles.Find(context.Volumes.CurrentPathOf(volume)), cancellationToken).ConfigureAwait(false);
        await write(Encoding.UTF8.GetBytes(string.Concat(found.Select(database => $"{database.Version}\n"))), cancellationToken).ConfigureAwait(false);
    }

    private Task<ServerSetup?> ReadSetupAsync(HostVolume volume) => BlockingWork.RunAsync(() => ServerSetup.Read(context.Volumes.CurrentPathOf(volume)));

    private async Task DescribeSetupAsync(HostVolume volume, AnswerWriter write, CancellationToken cancellationToken)
    {
        var setup = (await ReadSetupAsync(volume).ConfigureAwait(false))?.ForRegion();
        await write(JsonSerializer.SerializeToUtf8Bytes(setup!, StreamJson.Default.DatabaseSetup), cancellationToken).ConfigureAwait(false);
    }

    private async Task CompareSortOrderAsync(HostVolume volume, TaskImage image, AnswerWriter write, CancellationToken cancellationToken)
    {
        var setup = await ReadSetupAsync(volume).ConfigureAwait(false);
        if (await SortOrders.FindOtherAsync(image, setup, cancellationToken).ConfigureAwait(false) is { } other)
            await write(Encoding.UTF8.GetBytes($"{setup!.ForRegion().SortOrder}\n{other}"), cancellationToken).ConfigureAwait(false);
    }

    private async Task ReplaceLoginsAsync(HostVolume volume, TaskImage image, CancellationToken cancellationToken)
    {
        await new VolumeTasks(context).RecordSetupAsync(volume, cancellationToken).ConfigureAwait(false);
        var own = await ReadSetupAsync(volume).ConfigureAwait(false);
        await CopiedLogins.ReplaceAsync(image, volume.Id, ContentOf(volume), own, cancellationToken).ConfigureAwait(false);
    }

    private async Task BackUpAsync(VolumeWork work, AnswerWriter write, CancellationToken cancellationToken)
    {
        try
        {
            await CaptureAsync().ConfigureAwait(false);
        }
        catch (BackupSessionEndedException)
        {
            // A deployment may restart or stop a database at any time, and that should raise no alert.
            await Task.Delay(RestartTime, context.Time, cancellationToken).ConfigureAwait(false);
            await CaptureAsync().ConfigureAwait(false);
        }

        Task CaptureAsync()
        {
            var captures = work.Volumes.Select((volume, i) => new BackupCapture(context, volume, ResticOf(work, i), work.LastBackups?[i] ?? "")).ToList();
            return _capture.RunAsync(captures, pause => UploadAsync(captures, pause, write, cancellationToken), cancellationToken);
        }
    }

    private async Task UploadAsync(List<BackupCapture> captures, TimeSpan pause, AnswerWriter write, CancellationToken cancellationToken)
    {
        var thawedAt = context.Time.GetUtcNow();
        var at = OperationOf(captures[0].Volume).StartedAt.AddTicks(captures.Sum(capture => capture.Delay.Ticks));
        var backups = new VolumeBackup[captures.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = Restic.MostAtOnce, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, backups.Length, options, SaveAsync).ConfigureAwait(false);
        await write(JsonSerializer.SerializeToUtf8Bytes(backups, StreamJson.Default.VolumeBackupArray), cancellationToken).ConfigureAwait(false);

        async ValueTask SaveAsync(int i, CancellationToken token) =>
            backups[i] = await captures[i].UploadAsync(at, pause, thawedAt, token).ConfigureAwait(false);
    }

    private async Task VerifyAsync(VolumeWork work, AnswerWriter write, CancellationToken cancellationToken)
    {
        await _capture.Deletion.ConfigureAwait(false);
        _directories.CreateRoot();
        var operation = OperationOf(work.Volumes[0]);
        if (DiskReserve.HasRoom(_directories.Root, operation.Backup!.Bytes + (operation.Replay is null ? 0 : ReplayBytes)))
        {
            await StageAsync(work.Volumes, () => DownloadAsync(work, cancellationToken)).ConfigureAwait(false);
            return;
        }

        await ResticOf(work, 0).CheckAsync(operation.Backup.Id, cancellationToken).ConfigureAwait(false);
        await write(new byte[] { 1 }, cancellationToken).ConfigureAwait(false);
    }

    private async Task DownloadAsync(VolumeWork work, CancellationToken cancellationToken)
    {
        foreach (var (i, volume) in work.Volumes.Index())
        {
            var backup = OperationOf(volume).Backup!;
            var tree = new TreeBackup(ResticOf(work, i), StageOf(volume), cancellationToken);
            try
            {
                await tree.RestoreAsync(backup.Id, backup.Bytes, verifies: OperationOf(volume).Kind == VolumeOperationKind.Verify).ConfigureAwait(false);
            }
            catch (IOException e) when (Restic.IsFailure(e.Message))
            {
                throw new IOException($"Cannot read backup {backup.Id} for volume {volume.Name}. {e.Message}", e);
            }
        }

        if (OperationOf(work.Volumes[0]).Kind is VolumeOperationKind.Verify or VolumeOperationKind.Open) return;
        await BlockingWork.RunAsync(() => Inodes.FlushFileSystem(_directories.Root)).ConfigureAwait(false);
    }

    private Task ConvertAsync(HostVolume volume, string copy, ConversionImages tasks, CancellationToken cancellationToken)
    {
        context.Volumes.Make(ContentOf(volume), volume);
        return new DatabaseConversion(images, volume, copy, StageOf(volume), cancellationToken).RunAsync(tasks);
    }

    private string PathOfCopy(HostVolume volume) =>
        context.Volumes.Copies.FirstOrDefault(copy => copy.VolumeId == volume.Id && copy.Generation == volume.Generation)?.Path
        ?? throw new StreamException(409, $"Copy {volume.Generation} of volume {volume.Name} is still in use, or was deleted");

    private void AddFiles(HostVolume volume, Stream packed, Stream output)
    {
        TreeMerge.Add(context.Volumes.CurrentPathOf(volume), ContentOf(volume), packed, output);
        VolumeDirectories.Remove(StageOf(volume));
    }

    private void Import(HostVolume volume, Stream archive)
    {
        context.Volumes.Make(ContentOf(volume), volume);
        try
        {
            TreeArchive.Unpack(archive, ContentOf(volume));
        }
        catch (InvalidDataException e)
        {
            throw new StreamException(400, $"Expected a complete tar archive without compression. {e.Message}");
        }

        Inodes.FlushFileSystem(_directories.Root);
    }

    private void Send(IReadOnlyList<HostVolume> volumes, Stream requests, Stream output, CancellationToken cancellationToken)
    {
        var wire = new TreeWire(new BinaryWriter(output));
        var copies = volumes.Select(volume => new TreeCopy(context.Volumes.CurrentPathOf(volume), wire, context.Time, cancellationToken)).ToList();
        var reader = new BinaryReader(requests);
        for (var isLast = false; !isLast;)
        {
            isLast = reader.ReadBoolean();
            foreach (var copy in copies)
            {
                if (isLast) copy.LastPass();
                else copy.Pass();
                wire.EndPass(isLast);
            }
        }
    }

    private void Receive(IReadOnlyList<HostVolume> volumes, Stream changes, Stream confirmations)
    {
        var reader = new BinaryReader(changes);
        for (var (isFirst, isLast) = (true, false); !isLast; isFirst = false)
        {
            foreach (var volume in volumes)
            {
                using var writer = new TreeWriter(ContentOf(volume));
                isLast = TreeWire.ReadPass(reader, writer);
                writer.Flush();
            }

            // The directories above the copies are new too.
            if (isFirst) Inodes.FlushFileSystem(_directories.Root);
            confirmations.WriteByte(1);
            confirmations.Flush();
        }
    }

    private async Task StageAsync(IReadOnlyList<HostVolume> volumes, Func<Task> fill)
    {
        await _capture.Deletion.ConfigureAwait(false);
        try
        {
            foreach (var volume in volumes) _directories.CreatePrivate(StageOf(volume));
            await fill().ConfigureAwait(false);
        }
        catch
        {
            await DiscardAsync(volumes).ConfigureAwait(false);
            throw;
        }
    }

    private Task DiscardAsync(IReadOnlyList<HostVolume> volumes) =>
        BlockingWork.RunAsync(() => volumes.Select(StageOf).ToList().ForEach(VolumeDirectories.Remove));

    private string StageOf(HostVolume volume) => _directories.StageOf(volume, OperationOf(volume).Generation);

    private string ContentOf(HostVolume volume) => Path.Combine(StageOf(volume), VolumeDirectories.Content);

    private Restic ResticOf(VolumeWork work, int index) => work.Repositories?.ElementAtOrDefault(index) is { } access
        ? Restic.OfOwnAgent(new Uri(context.Images.Root), access.Path, access.Credentials, access.Password)
        : throw new StreamException(400, "Repositories: expected one for each volume");

    private static VolumeOperation OperationOf(HostVolume volume) =>
        volume.Data?.Operation ?? throw new StreamException(400, $"Volume {volume.Name} has no operation");
}
