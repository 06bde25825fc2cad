using Actors.Client.Volumes.Copying;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Machine;

namespace Actors.Client.Volumes;

/// <summary>
/// Copies volumes as they are at one moment: most of it while their tasks run, and the rest while those are frozen. A copy of a running database can
/// start, pass its checks, and still have wrong rows. So a capture that cannot freeze fails.
/// </summary>
internal sealed class VolumeCapture(ClientContext context, Freezer freezer)
{
    private const string DumpFile = "dump";

    /// <summary>After the first one. Each has less to copy than the one before, unless the tasks write too much.</summary>
    private const int MostPasses = 3;

    private static readonly TimeSpan DefaultMaxPause = TimeSpan.FromSeconds(5);

    private readonly VolumeTasks _tasks = new(context);
    private readonly VolumeDirectories _directories = context.Volumes.Directories;

    /// <summary>One capture at a time: each needs room, and one must not thaw the tasks of another.</summary>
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
        await FindControlsAsync(volumes, cancellationToken).ConfigureAwait(false);
        var limit = volumes.Min(volume => volume.Backup?.MaxPause) ?? DefaultMaxPause;
        var writers = volumes.ConvertAll(volume => new TreeWriter(ContentOf(volume)));
        var thawed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            var copies = volumes.Zip(writers, (volume, to) => new TreeCopy(context.Volumes.CurrentPathOf(volume), to, context.Time, cancellationToken))
                .ToList();
            await Task.WhenAll(copies.Select(copy => BlockingWork.RunAsync(() => copy.Pass()))).ConfigureAwait(false);
            var expected = TimeSpan.Zero;
            await BlockingWork.RunAsync(() => expected = Converge(copies, limit)).ConfigureAwait(false);
            var controls = await FindControlsAsync(volumes, cancellationToken).ConfigureAwait(false);
            if (controls.Count == 0)
            {
                await BlockingWork.RunAsync(Complete).ConfigureAwait(false);
                return TimeSpan.Zero;
            }

            if (expected > limit) throw TooSlow($"The tasks would be frozen for {expected.TotalSeconds:0.000} s", limit);
            foreach (var task in volumes.SelectMany(_tasks.Of)) task.Allocation.Checks?.SuspendUntil(thawed.Task);
            TimeSpan? pause = null;
            await BlockingWork.RunAsync(() => pause = freezer.Hold(controls, limit, Complete)).ConfigureAwait(false);
            return pause ?? throw TooSlow("The tasks were thawed before the copy was complete", limit);

            void Complete() => copies.ForEach(copy => copy.LastPass());
        }
        finally
        {
            thawed.SetResult();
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

    private async Task<List<string>> FindControlsAsync(List<HostVolume> volumes, CancellationToken cancellationToken)
    {
        var controls = new List<string>();
        foreach (var writer in volumes.SelectMany(_tasks.Of).Where(task => task.Writes))
        {
            if (await writer.Running.InspectAsync(cancellationToken).ConfigureAwait(false) is not { Running: true } found) continue;
            var control = Freezer.ControlOf(found.Pid, writer.Allocation.Allocation.Id.ToString(), found.Attributes.GetValueOrDefault("container_id"));
            controls.Add(control ?? throw new IOException(
                $"Task {writer.Task.Name} cannot be frozen, because {writer.Task.Driver} gives it no cgroup. Use exec or docker, or stop the job first"));
        }

        return controls;
    }

    private static IOException TooSlow(string what, TimeSpan limit) =>
        new($"{what}, and max_pause is {GoDuration.Format(limit)}. Raise it, put the node's volumes on XFS or btrfs, or back up a dump");
}
