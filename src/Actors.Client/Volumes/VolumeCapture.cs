using Actors.Client.Volumes.Copying;
using Actors.Machine;

namespace Actors.Client.Volumes;

/// <summary>
/// Copies volumes as they are at one moment: most of it while their tasks run, and the rest while those are frozen. A copy of a running database can
/// start, pass its checks, and still have wrong rows. So a capture that cannot freeze fails, unless the log of the database repairs the copy.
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

    /// <param name="use">Gets the length of the pause. The copies are deleted after it returns, in the background.</param>
    public async Task RunAsync(IReadOnlyList<CapturedVolume> captures, Func<TimeSpan, Task> use, CancellationToken cancellationToken)
    {
        foreach (var capture in captures) await _tasks.WaitUntilFoundAsync(capture.Volume, cancellationToken).ConfigureAwait(false);
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await use(await CaptureAsync(captures, cancellationToken).ConfigureAwait(false)).ConfigureAwait(false);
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

    private async Task<TimeSpan> CaptureAsync(IReadOnlyList<CapturedVolume> captures, CancellationToken cancellationToken)
    {
        await BlockingWork.RunAsync(() => _directories.CreatePrivate(_directories.Captures)).ConfigureAwait(false);
        var copied = captures.Where(capture => !capture.IsDumped).ToList();

        // Fails before anything is copied if a task cannot be frozen.
        var pause = new WriterPause(context, copied.ConvertAll(capture => capture.Volume));
        await pause.FindControlsAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            foreach (var capture in captures)
            {
                PrivateFiles.CreateDirectory(capture.Folder);
                await _tasks.RecordSetupAsync(capture.Volume, cancellationToken).ConfigureAwait(false);
            }

            foreach (var capture in copied) await capture.PrepareAsync(cancellationToken).ConfigureAwait(false);
            return await RunBetweenHooksAsync(captures, () => CopyAsync(copied, pause, cancellationToken), cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            foreach (var capture in copied) await capture.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task<TimeSpan> RunBetweenHooksAsync(IReadOnlyList<CapturedVolume> captures, Func<Task<TimeSpan>> copy, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var capture in captures)
            {
                await _tasks.RunHookAsync(capture.Volume, capture.Volume.Backup?.Before, cancellationToken).ConfigureAwait(false);
                if (capture.IsDumped) await DumpAsync(capture, cancellationToken).ConfigureAwait(false);
            }

            return await copy().ConfigureAwait(false);
        }
        finally
        {
            foreach (var volume in captures.Select(capture => capture.Volume))
                await _tasks.RunHookAsync(volume, volume.Backup?.After, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private async Task DumpAsync(CapturedVolume capture, CancellationToken cancellationToken)
    {
        var volume = capture.Volume;
        context.Volumes.Make(capture.Content, volume);
        await using var file = File.Create(Path.Combine(capture.Content, DumpFile));
        await _tasks.RunAsync(volume, volume.Backup!.Dump, file, cancellationToken).ConfigureAwait(false);
        if (file.Length == 0) throw new IOException($"The command {volume.Backup.Dump[0]} printed nothing. A dump must go to standard output");
    }

    private static async Task<TimeSpan> CopyAsync(List<CapturedVolume> captures, WriterPause pause, CancellationToken cancellationToken)
    {
        await Task.WhenAll(captures.Select(capture => capture.CopyWhileRunningAsync())).ConfigureAwait(false);

        // Only a freeze gives several volumes the same moment.
        var needsFreeze = captures.Count > 1 || captures.Exists(capture => capture.NeedsFreeze);
        var frozenFor = needsFreeze ? await CopyFrozenAsync(captures, pause, cancellationToken).ConfigureAwait(false) : TimeSpan.Zero;
        foreach (var capture in captures) await capture.CompleteAsync().ConfigureAwait(false);
        return frozenFor;
    }

    private static async Task<TimeSpan> CopyFrozenAsync(List<CapturedVolume> captures, WriterPause pause, CancellationToken cancellationToken)
    {
        captures.ForEach(capture => capture.PrepareFreeze());
        var copies = captures.ConvertAll(capture => capture.Copy);
        var expected = await BlockingWork.RunAsync(() => Converge(copies, pause.Limit)).ConfigureAwait(false);
        return await pause.RunAsync(expected, () => copies.ForEach(copy => copy.LastPass()), cancellationToken).ConfigureAwait(false);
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
