using Actors.Client.Volumes.Copying;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;

namespace Actors.Client.Volumes;

/// <summary>Freezes the tasks that write to volumes, for the last pass of a copy.</summary>
internal sealed class WriterPause(ClientContext context, IReadOnlyList<HostVolume> volumes)
{
    private static readonly TimeSpan DefaultMaxPause = TimeSpan.FromSeconds(5);

    private readonly VolumeTasks _tasks = new(context);

    public TimeSpan Limit { get; } = volumes.Min(volume => volume.Backup?.MaxPause) ?? DefaultMaxPause;

    /// <param name="expected">How long the work will take.</param>
    /// <returns>The length of the pause.</returns>
    /// <exception cref="IOException">It would be too long, or a task cannot be frozen.</exception>
    public async Task<TimeSpan> RunAsync(TimeSpan expected, Action work, CancellationToken cancellationToken)
    {
        var controls = await FindControlsAsync(cancellationToken).ConfigureAwait(false);
        if (controls.Count == 0)
        {
            await BlockingWork.RunAsync(work).ConfigureAwait(false);
            return TimeSpan.Zero;
        }

        if (expected > Limit) throw TooSlow($"The tasks would be frozen for {expected.TotalSeconds:0.000} s");
        var thawed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            foreach (var task in volumes.SelectMany(_tasks.Of)) task.Allocation.Checks?.SuspendUntil(thawed.Task);
            return await BlockingWork.RunAsync(() => context.Freezer.Hold(controls, Limit, work)).ConfigureAwait(false)
                ?? throw TooSlow("The tasks were thawed before the copy was complete");
        }
        finally
        {
            thawed.SetResult();
        }
    }

    /// <exception cref="IOException">A task cannot be frozen.</exception>
    public async Task<List<string>> FindControlsAsync(CancellationToken cancellationToken)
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

    private IOException TooSlow(string what) =>
        new($"{what}, and max_pause is {GoDuration.Format(Limit)}. Raise it, or put the node's volumes on XFS or btrfs");
}
