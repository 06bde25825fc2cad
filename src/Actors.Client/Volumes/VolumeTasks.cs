using System.Text;
using Actors.Client.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Volumes;

/// <summary>A running task of a group that has a volume.</summary>
internal sealed record VolumeTask(RegisteredAllocation Allocation, JobTask Task, IDriverTask Running, bool Writes);

/// <summary>Finds the tasks that use a volume, and runs the commands of its backups in them.</summary>
internal sealed class VolumeTasks(ClientContext context)
{
    private const int ShownCharacters = 300;

    private static readonly TimeSpan CommandWithin = TimeSpan.FromHours(6);
    private static readonly TimeSpan FoundWithin = TimeSpan.FromMinutes(1);

    /// <summary>After a restart of the agent, <see cref="Of"/> is incomplete until this returns.</summary>
    /// <exception cref="IOException">A task is not found in time, as when its engine does not answer.</exception>
    public async Task WaitUntilFoundAsync(HostVolume volume, CancellationToken cancellationToken)
    {
        try
        {
            await context.Volumes.RememberedUsers.WhenFoundAsync(volume.Name).WaitAsync(FoundWithin, context.Time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException e)
        {
            throw new IOException($"The agent has restarted, and has not found the tasks of volume {volume.Name} yet. Check its drivers (pbm doctor)", e);
        }
    }

    public IEnumerable<VolumeTask> Of(HostVolume volume) =>
        from allocation in context.Registry.All.Select(entry => entry.Value)
        where !allocation.Ended && allocation.Allocation.JobId.Namespace == volume.Namespace && allocation.HostVolumes.Contains(volume.Name)
        from task in allocation.Group.Tasks
        let running = allocation.Running.GetValueOrDefault(task.Name)
        where running is not null
        select new VolumeTask(allocation, task, running, task.VolumeMounts.Any(mount => mount.ReadOnly != true
            && allocation.Group.Volumes.GetValueOrDefault(mount.Volume) is { ReadOnly: false } request
            && request.SourceFor(allocation.Allocation.NameIndex) == volume.Name));

    /// <summary>Runs a hook. Where nothing runs, the files are at rest and need none.</summary>
    public Task RunHookAsync(HostVolume volume, IReadOnlyList<string>? command, CancellationToken cancellationToken) =>
        command is { Count: > 0 } && Of(volume).Any() ? RunAsync(volume, command, output: null, cancellationToken) : Task.CompletedTask;

    /// <exception cref="IOException">The command failed, or no task can run it.</exception>
    public async Task RunAsync(HostVolume volume, IReadOnlyList<string> command, FileStream? output, CancellationToken cancellationToken)
    {
        var chosen = Of(volume).FirstOrDefault(found => volume.Backup?.Task is { } name ? found.Task.Name == name : found.Writes)
            ?? throw new IOException($"Cannot run {command[0]}, because no task {volume.Backup?.Task ?? "that writes"} is running on volume {volume.Name}");

        // Setting a command needs the capability alloc-exec, which gives no access to the node.
        if (context.Drivers.GetValueOrDefault(chosen.Task.Driver)?.Capabilities.Isolation != FileSystemIsolation.Image)
            throw new IOException($"Backups run no commands in task {chosen.Task.Name}, because driver {chosen.Task.Driver} does not isolate it");

        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(CommandWithin);
        await using var exec = await chosen.Running.ExecAsync(new ExecRequest(command), deadline.Token).ConfigureAwait(false);
        await exec.CloseInputAsync(deadline.Token).ConfigureAwait(false);
        var said = "";
        await foreach (var piece in exec.ReadAsync(deadline.Token).ConfigureAwait(false))
        {
            if (output is null || piece.IsError)
            {
                said += Encoding.UTF8.GetString(piece.Data.Span);
                said = said[Math.Max(said.Length - ShownCharacters, 0)..];
                continue;
            }

            DiskReserve.Demand(context.Volumes.Directories.Root, piece.Data.Length);
            await output.WriteAsync(piece.Data, deadline.Token).ConfigureAwait(false);
        }

        if (await exec.Exited.WaitAsync(deadline.Token).ConfigureAwait(false) is not 0 and var code)
            throw new IOException($"The command {command[0]} ended with code {code} in task {chosen.Task.Name}. {said.ReplaceLineEndings(" ")}".Trim());
    }
}
