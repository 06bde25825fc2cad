using Actors.Client.Allocations.Hooks;
using Actors.Client.Fingerprints;
using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Allocations;
using Actors.Drivers;
using Actors.Drivers.Docker;

namespace Actors.Client.Previews;

/// <summary>
/// Fails the task of a preview that exceeds its disk budget, or whose node runs low on disk. The node decides alone, so this needs no server.
/// The scheduler replaces the allocation, whose tasks start only if there is room again.
/// </summary>
internal sealed class PreviewDiskHook : RunningHook, ITaskHook
{
    private static readonly TimeSpan FreeSpaceInterval = TimeSpan.FromSeconds(2);

    /// <summary>A measurement visits every file.</summary>
    private static readonly TimeSpan BudgetInterval = TimeSpan.FromSeconds(20);

    public override string Name => "disk of a preview";

    public async Task PrestartAsync(TaskStart start, CancellationToken cancellationToken)
    {
        if (!IsPreview(start)) return;
        var obstacle = CheckFreeSpace(start) ?? await CheckBudgetAsync(start, task: null, cancellationToken).ConfigureAwait(false);
        if (obstacle is not null) throw new TaskHookException(TaskEventTypes.DiskExceeded, obstacle, recoverable: false);
    }

    // The node may learn only later that a confined namespace holds previews.
    protected override Func<CancellationToken, Task>? FindWork(TaskStart start, IDriverTask task)
    {
        if (!start.Client.Confinement.IsConfined(start.Origin.Allocation.JobId.Namespace)) return null;
        List<Check> checks =
        [
            new(FreeSpaceInterval, _ => Task.FromResult(CheckFreeSpace(start))),
            new(BudgetInterval, stop => CheckBudgetAsync(start, task, stop)),
        ];
        return WorkOnEach(start, checks, (check, stop) => WatchAsync(start, task, check, stop));
    }

    private static bool IsPreview(TaskStart start) => start.Client.Confinement.HoldsPreviews(start.Origin.Allocation.JobId.Namespace);

    private static async Task WatchAsync(TaskStart start, IDriverTask task, Check check, CancellationToken stop)
    {
        string? reason = null;
        while (reason is null)
        {
            await Task.Delay(check.Interval, start.Client.Time, stop).ConfigureAwait(false);
            reason = IsPreview(start) ? await check.FindReasonAsync(stop).ConfigureAwait(false) : null;
        }

        start.DiscardsFiles = true;
        start.Control.Kill(TaskEventTypes.DiskExceeded, reason, fails: true);
        try
        {
            // It could write gigabytes during its kill_timeout.
            await task.SignalAsync("SIGKILL", stop).ConfigureAwait(false);
        }
        catch (DriverException)
        {
            // It has ended already, or its runner repeats the attempt.
        }
    }

    private static string? CheckFreeSpace(TaskStart start)
    {
        var node = start.Origin.Node;
        var reasons =
            from directory in start.Client.OwnDirectories.Concat(StorageTest.EngineDirectoriesOf(node))
            where Directory.Exists(directory)
            let disk = new DriveInfo(directory)
            select PreviewDiskRules.CheckFreeSpace(node.Name, disk.AvailableFreeSpace, disk.TotalSize);
        return reasons.FirstOrDefault(reason => reason is not null);
    }

    // Each task measures what it can write to, and adds the latest figures of the preview's other tasks.
    private static async Task<string?> CheckBudgetAsync(TaskStart start, IDriverTask? task, CancellationToken cancellationToken)
    {
        var allocation = start.Origin.Allocation;
        if (start.Client.Registry.Find(allocation.Id) is not { } own) return null;
        try
        {
            foreach (var directory in start.Mounts.Select(mount => mount.HostPath).Append(own.Directory))
                own.DiskUse[directory] = await Task.Run(() => DiskHook.UsedBy(directory), cancellationToken).ConfigureAwait(false);
            var layerBytes = task is ContainerTask container ? await container.MeasureLayerAsync(cancellationToken).ConfigureAwait(false) : 0;
            own.DiskUse[$"container {allocation.Id}/{start.Origin.Task.Name}"] = layerBytes;
        }
        catch (Exception e) when (e is IOException or DriverException)
        {
            // A volume is being replaced, or the engine does not answer. The figures of the last measurement count.
        }

        var live = start.Client.Registry.All.Select(entry => entry.Value).Where(other => other.Allocation.JobId == allocation.JobId && !other.Ended);
        var places = live.Prepend(own).SelectMany(other => other.DiskUse).DistinctBy(place => place.Key);
        var budgetMb = start.Client.Confinement.PreviewDiskMb(allocation.JobId.Namespace);
        return budgetMb > 0 ? PreviewDiskRules.CheckBudget(places.Sum(place => place.Value), budgetMb) : null;
    }

    private sealed record Check(TimeSpan Interval, Func<CancellationToken, Task<string?>> FindReasonAsync);
}
