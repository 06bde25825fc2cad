using System.IO.Enumeration;
using Actors.AkkaSupport;
using Actors.Client.Artifacts;
using Actors.Client.Tasks;
using Actors.Contracts.Allocations;
using Actors.Drivers.Docker;
using Actors.Machine;

namespace Actors.Client.Allocations.Hooks;

/// <summary>Watches how much disk the allocation uses: one that uses more than its <c>ephemeral_disk</c> asked for is told so in its tasks' stories, or stopped, as the node's operator wants it.</summary>
internal sealed class DiskHook : IAllocationHook
{
    private static readonly EnumerationOptions Everything = new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint, IgnoreInaccessible = true };

    private CancellationTokenSource? _watching;

    public string Name => "disk";

    public Task PrerunAsync(AllocationScope scope, CancellationToken cancellationToken)
    {
        if (scope.Client.Options.DiskInterval <= TimeSpan.Zero || scope.Allocation.Resources.DiskMb <= 0) return Task.CompletedTask;
        _watching = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var stop = _watching.Token;
        _ = BackgroundLoop.Start(() => WatchAsync(scope, stop), $"watch the disk of allocation {scope.Allocation.Id}", scope.Client.Log, stop);
        return Task.CompletedTask;
    }

    public Task PostrunAsync(AllocationScope scope, CancellationToken cancellationToken)
    {
        _watching?.Cancel();
        return Task.CompletedTask;
    }

    /// <summary>Bytes of disk that the files beneath a directory take. Links are not followed, and holes do not count, such as those in the spools of a task's output.</summary>
    /// <param name="enough">Counting ends here.</param>
    public static long UsedBy(string directory, long enough = long.MaxValue)
    {
        var bytes = 0L;

        // The volumes of containers are no part of the ephemeral disk.
        var volumes = Path.Combine(directory, AllocationDirectory.ControlName, PinnedVolume.FolderName);
        var files = new FileSystemEnumerable<string>(directory, (ref entry) => entry.ToFullPath(), Everything)
        {
            ShouldIncludePredicate = (ref entry) => !entry.IsDirectory,
            ShouldRecursePredicate = (ref entry) => entry.ToFullPath() != volumes,
        };
        foreach (var file in files)
        {
            bytes += ThisMachine.Files.DiskUseOf(file);
            if (bytes >= enough) break;
        }

        return bytes;
    }

    private static async Task WatchAsync(AllocationScope scope, CancellationToken stop)
    {
        var (limit, told) = (scope.Allocation.Resources.DiskMb * 1024L * 1024, false);
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(scope.Client.Options.DiskInterval, scope.Client.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stop.IsCancellationRequested || !Directory.Exists(scope.Directory)) return;
            var used = UsedBy(scope.Directory);
            if (used <= limit)
            {
                told = false;
                continue;
            }

            var message = $"The allocation uses {ByteText.Format(used)} of disk, more than the {ByteText.Format(limit)} of its ephemeral_disk";
            if (scope.Client.Options.StopWhenDiskExceeded)
            {
                scope.Stop(new KillTask(TaskEventTypes.DiskExceeded, message, Fails: true));
                return;
            }

            if (!told) scope.Tell(new TaskEvent(TaskEventTypes.DiskExceeded, scope.Client.Time.GetUtcNow(), message));
            told = true;
        }
    }
}
