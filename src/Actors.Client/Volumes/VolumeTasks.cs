using System.Text;
using Actors.Client.Allocations;
using Actors.Client.Volumes.Databases;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Text;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Volumes;

/// <summary>A running task of a group that has a volume.</summary>
internal sealed record VolumeTask(RegisteredAllocation Allocation, JobTask Task, IDriverTask Running, bool Writes);

/// <summary>Finds the tasks that use a volume, and runs the commands of its backups in them.</summary>
internal sealed class VolumeTasks(ClientContext context)
{
    private const int KeptCharacters = 8000;

    private static readonly LogLimits LogSize = new(MaxFiles: 2, MaxFileBytes: 1024 * 1024);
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
            && request.IsHost() && request.SourceFor(allocation.Allocation.NameIndex) == volume.Name));

    /// <summary>Lets a running PostgreSQL renew its <see cref="ServerSetup"/>. If it does not answer, its last answer stays.</summary>
    public Task RecordSetupAsync(HostVolume volume, CancellationToken cancellationToken) => FindPostgres(volume) is { } server
        ? new SetupProbe(server.Running, context.Drivers.GetValueOrDefault(server.Task.Driver), context.Volumes.CurrentPathOf(volume))
            .RecordAsync(complete: null, cancellationToken)
        : Task.CompletedTask;

    /// <summary>A standby has no allocation, so its log is beside that of its primary.</summary>
    public void KeepStandbyOutput(HostVolume volume, string output)
    {
        try
        {
            if (FindPostgres(volume) is { } server) AppendLog(server, "standby", output);
        }
        catch (IOException)
        {
            // A full disk must not make the primary count as lost.
            return;
        }
    }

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
        var words = await AddSecretsAsync(chosen, command, deadline.Token).ConfigureAwait(false);
        await using var exec = await chosen.Running.ExecAsync(new ExecRequest(words), deadline.Token).ConfigureAwait(false);
        await exec.CloseInputAsync(deadline.Token).ConfigureAwait(false);
        var said = "";
        await foreach (var piece in exec.ReadAsync(deadline.Token).ConfigureAwait(false))
        {
            if (output is null || piece.IsError)
            {
                said += Encoding.UTF8.GetString(piece.Data.Span);
                said = said[Math.Max(said.Length - KeptCharacters, 0)..];
                continue;
            }

            DiskReserve.Demand(context.Volumes.Directories.Root, piece.Data.Length);
            await output.WriteAsync(piece.Data, deadline.Token).ConfigureAwait(false);
        }

        if (await exec.Exited.WaitAsync(deadline.Token).ConfigureAwait(false) is not 0 and var code)
            throw new IOException($"The command {command[0]} ended with code {code} in task {chosen.Task.Name}. {KeepOutput(chosen, said)}".Trim());
    }

    /// <summary>The reason of a failed backup is shown to tokens that may not read logs.</summary>
    /// <returns>Where the output is, or "".</returns>
    private string KeepOutput(VolumeTask task, string output)
    {
        if (output.Length == 0) return "";
        var job = task.Allocation.Allocation.JobId;
        var name = AppendLog(task, "backup", output);
        return $"For its output: pbm logs -timestamps {ShellWord.InNamespace(job.Namespace, job.Id)} {ShellWord.Quote(name)}";
    }

    /// <returns>The name of the log.</returns>
    public string AppendLog(VolumeTask task, string purpose, string output)
    {
        var name = $"{task.Task.Name}-{purpose}";
        var control = Directory.CreateDirectory(Path.Combine(task.Allocation.Directory, AllocationDirectory.ControlName, name)).FullName;
        var folder = context.Directories.PathsOf(task.Allocation.Allocation.Id, task.Task.Name).Logs;
        using var log = new RotatedLog(folder, $"{name}.stdout", LogSize, Path.Combine(control, $"{purpose}.position"));
        log.Write(Encoding.UTF8.GetBytes($"{output.TrimEnd()}\n"));
        return name;
    }

    public VolumeTask? FindPostgres(HostVolume volume) => Of(volume).FirstOrDefault(found =>
        context.Drivers.GetValueOrDefault(found.Task.Driver) is IImageDriver
        && PostgresTasks.WritesOf(found.Allocation.Group).Any(write => write.Task.Name == found.Task.Name && write.Request.Source == volume.Name));

    private async Task<IReadOnlyList<string>> AddSecretsAsync(VolumeTask task, IReadOnlyList<string> command, CancellationToken cancellationToken)
    {
        if (command.All(word => BackupSecrets.ItemOf(word) is null)) return command;
        var allocation = task.Allocation.Allocation;
        var ofGroup = $"nomad/jobs/{allocation.JobId.Id}/{allocation.TaskGroup}";
        var items = new Dictionary<string, string>();
        foreach (var path in (string[])[ofGroup, $"{ofGroup}/{task.Task.Name}"])
        {
            var query = new VariablesQuery { AllocId = allocation.Id.ToString(), Task = task.Task.Name, Path = path };
            var (found, _) = await context.Variables.ReadAsync(query, cancellationToken).ConfigureAwait(false);
            foreach (var (key, value) in (found ?? []).SelectMany(variable => variable.Items)) items[key] = value;
        }

        return [.. command.Select(word => BackupSecrets.ItemOf(word) is { } item ? ValueOf(item) : word)];

        string ValueOf(string item) => items.GetValueOrDefault(item) ?? throw new IOException($"Cannot read {item} of the variable {ofGroup}. Deploy again");
    }
}
