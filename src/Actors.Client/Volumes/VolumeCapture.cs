using Actors.Client.Volumes.Copying;
using Actors.Contracts.Volumes;
using Actors.Machine;

namespace Actors.Client.Volumes;

/// <summary>
/// Copies volumes as they are at one moment: most of it while their tasks run, and the rest while those are frozen. A copy of a running database can
/// start, pass its checks, and still have wrong rows. So a capture that cannot freeze fails.
/// </summary>
internal sealed class VolumeCapture(ClientContext context)
{
    private const string DumpFile = "dump";

    /// <summary>After the first one. Each has less to copy than the one before, unless the tasks write too much.</summary>
    private const int MostPasses = 3;

    private readonly VolumeTasks _tasks = new(context);
    private readonly VolumeDirectories _directories = context.Volumes.Directories;

    /// <summary>One capture at a time, because each needs room.</summary>
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>Completes when the last finished capture has given its room back.</summary>
    public Task Deletion { get; private set; } = Task.CompletedTask;

    public static bool IsDumped(HostVolume volume) => volume.Backup is { Dump.Count: > 0 };

    /// <summary>The directory that has the captured <see cref="VolumeDirectories.Content"/>.</summary>
    public string FolderOf(HostVolume volume) => Path.Combine(_directories.Captures, volume.Id);

    public string ContentOf(HostVolume volume) => Path.Combine(FolderOf(volume), VolumeDirectories.Content);

    /// <param name="use">Gets the length of the pause. The copies are deleted after it returns, in the background.</param>
    public async Task RunAsync(IReadOnlyList<HostVolume> volumes, Func<TimeSpan, Task> use, CancellationToken cancellationToken)
    {
        foreach (var volume in volumes) await _tasks.WaitUntilFoundAsync(volume, cancellationToken).ConfigureAwait(false);
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await use(await CaptureAsync(volumes, cancellationToken).ConfigureAwait(false)).ConfigureAwait(false);
        }
        finally
        {
            Deletion = EndTurnAsync();
        }
    }

    private async Task EndTurnAsync()
    {
        // The next capture removes what stays, and reports why it cannot.
        await BlockingWork.RunAsync(() => VolumeDirectories.Remove(_directories.Captures)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _turn.Release();
    }

    private async Task<TimeSpan> CaptureAsync(IReadOnlyList<HostVolume> volumes, CancellationToken cancellationToken)
    {
        await BlockingWork.RunAsync(() => _directories.CreatePrivate(_directories.Captures)).ConfigureAwait(false);
        try
        {
            foreach (var volume in volumes)
            {
                PrivateFiles.CreateDirectory(FolderOf(volume));
                await _tasks.RecordSetupAsync(volume, cancellationToken).ConfigureAwait(false);
                await _tasks.RunHookAsync(volume, volume.Backup?.Before, cancellationToken).ConfigureAwait(false);
                if (IsDumped(volume)) await DumpAsync(volume, cancellationToken).ConfigureAwait(false);
            }

            var copied = volumes.Where(volume => !IsDumped(volume)).ToList();
            return copied.Count > 0 ? await CopyAsync(copied, cancellationToken).ConfigureAwait(false) : TimeSpan.Zero;
        }
        finally
        {
            foreach (var volume in volumes) await _tasks.RunHookAsync(volume, volume.Backup?.After, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private async Task DumpAsync(HostVolume volume, CancellationToken cancellationToken)
    {
        context.Volumes.Make(ContentOf(volume), volume);
        await using var file = File.Create(Path.Combine(ContentOf(volume), DumpFile));
        await _tasks.RunAsync(volume, volume.Backup!.Dump, file, cancellationToken).ConfigureAwait(false);
        if (file.Length == 0) throw new IOException($"The command {volume.Backup.Dump[0]} printed nothing. A dump must go to standard output");
    }

    private async Task<TimeSpan> CopyAsync(List<HostVolume> volumes, CancellationToken cancellationToken)
    {
        // Fails before anything is copied if a task cannot be frozen.
        var pause = new WriterPause(context, volumes);
        await pause.FindControlsAsync(cancellationToken).ConfigureAwait(false);
        var writers = volumes.ConvertAll(volume => new TreeWriter(ContentOf(volume)));
        try
        {
            var copies = volumes.Zip(writers, (volume, to) => new TreeCopy(context.Volumes.CurrentPathOf(volume), to, context.Time, cancellationToken))
                .ToList();
            await Task.WhenAll(copies.Select(copy => BlockingWork.RunAsync(() => copy.Pass()))).ConfigureAwait(false);
            var expected = await BlockingWork.RunAsync(() => Converge(copies, pause.Limit)).ConfigureAwait(false);
            return await pause.RunAsync(expected, () => copies.ForEach(copy => copy.LastPass()), cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            writers.ForEach(writer => writer.Dispose());
        }
    }

    /// <returns>The expected length of the last pass.</returns>
    private static TimeSpan Converge(List<TreeCopy> copies, TimeSpan limit)
    {
        for (var pass = 1; ; pass++)
        {
            var took = TimeSpan.FromTicks(copies.Sum(copy => copy.Pass().Ticks));
            if (pass == MostPasses || took < limit / 2) return took;
        }
    }
}
