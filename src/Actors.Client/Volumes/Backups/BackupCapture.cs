using Actors.Client.Volumes.Copying;
using Actors.Client.Volumes.Databases;
using Actors.Contracts.Volumes;
using Actors.Machine;

namespace Actors.Client.Volumes.Backups;

/// <summary>A volume that is captured for a backup. Its copy has only what the target lacks, and its PostgreSQL needs no freeze.</summary>
/// <param name="lastBackup">The ID of its newest backup, or "".</param>
internal sealed class BackupCapture(ClientContext context, HostVolume volume, Restic restic, string lastBackup) : CapturedVolume(context, volume)
{
    private BaseBackup? _database;
    private HollowCopy? _hollow;
    private TopLevelFiles? _topLevel;

    /// <summary>By how much a draft has delayed the moment that the backup shows.</summary>
    public TimeSpan Delay { get; private set; }

    public override bool NeedsFreeze => _database?.CoversVolume != true;

    private VolumeDirectories Directories => Context.Volumes.Directories;

    private bool IsArchived => Directories.SpoolOf(Volume.Id, Volume.Generation).Exists;

    // Without a cache, restic asks the target for each directory of the earlier snapshot.
    private Restic Restic => restic.WithCache(Path.Combine(Folder, "cache"));

    public override async Task PrepareAsync(CancellationToken cancellationToken)
    {
        var began = Context.Time.GetTimestamp();
        _database = await BaseBackup.TryBeginAsync(Context, Volume, cancellationToken).ConfigureAwait(false);
        BeginCopy(_database is null ? null : _database.Files.IsSkipped, cancellationToken);
        if (!await BlockingWork.RunAsync(() => HollowCopy.IsPossibleIn(Folder)).ConfigureAwait(false)) return;

        var parent = await BlockingWork.RunAsync(() => SnapshotIndex.Take(Directories.IndexOf(Volume), lastBackup)).ConfigureAwait(false);
        var needed = await BlockingWork.RunAsync(ListFilesOfBase).ConfigureAwait(false);
        _hollow = new HollowCopy(Copy, Folder, parent) { Database = _database?.Files, NeededFiles = needed };
        await (_database?.WatchAsync(PrepareCopyAsync) ?? PrepareCopyAsync(cancellationToken)).ConfigureAwait(false);
        if (_hollow.HasDraft) Delay = Context.Time.GetElapsedTime(began);

        Task PrepareCopyAsync(CancellationToken token) => _hollow.PrepareAsync(new DraftSnapshot(Restic, Directories.Drafts), token);
    }

    public override async Task CopyWhileRunningAsync()
    {
        if (IsArchived) _topLevel = await BlockingWork.RunAsync(() => TopLevelFiles.Read(Copy.Root)).ConfigureAwait(false);
        await base.CopyWhileRunningAsync().ConfigureAwait(false);
        if (_database is null) return;
        await _database.StopAsync().ConfigureAwait(false);
        await base.CopyWhileRunningAsync().ConfigureAwait(false);
    }

    public override void PrepareFreeze() => _database?.Files.FollowLog();

    public override Task CompleteAsync() => _database?.CompleteAsync(Content) ?? Task.CompletedTask;

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync().ConfigureAwait(false);
        if (_database is not null) await _database.DisposeAsync().ConfigureAwait(false);
    }

    public async Task<VolumeBackup> UploadAsync(DateTimeOffset at, TimeSpan pause, DateTimeOffset thawedAt, CancellationToken cancellationToken)
    {
        var (id, bytes) = await SaveAsync(new TreeBackup(Restic, Folder, cancellationToken)).ConfigureAwait(false);
        if (_topLevel is not null) await BlockingWork.RunAsync(() => _topLevel.Write(Directories.TopLevelFilesOf(Volume), id)).ConfigureAwait(false);
        return new VolumeBackup(id, at, bytes, pause, IsDumped) { Wal = FindBase(thawedAt) };
    }

    private async Task<(string Id, long Bytes)> SaveAsync(TreeBackup backup)
    {
        if (_hollow is null) return await backup.SaveAsync().ConfigureAwait(false);
        var (index, bytes) = await _hollow.SaveAsync(backup).ConfigureAwait(false);
        await BlockingWork.RunAsync(() => index.Write(Directories.IndexOf(Volume))).ConfigureAwait(false);
        return (index.Snapshot!, bytes);
    }

    /// <summary>What <see cref="FindBase"/> reads. A later segment changes, and so is copied anyway.</summary>
    private List<string> ListFilesOfBase()
    {
        if (!IsArchived || DatabaseFiles.FindPostgres(Copy.Root) is not { } data || DatabaseFiles.FindLastSegment(Copy.Root) is not { } segment) return [];
        var files = new BaseBackupFiles(Copy.Root, data);
        return [files.PathOf("PG_VERSION"), files.PathOf($"{BaseBackupFiles.Log}/{segment.Name}")];
    }

    private WalBase? FindBase(DateTimeOffset thawedAt) =>
        IsArchived && DatabaseFiles.FindLastSegment(Content) is { } segment
            ? new WalBase(segment.LineIn(Volume.Generation), segment.Number, thawedAt)
            : null;
}
