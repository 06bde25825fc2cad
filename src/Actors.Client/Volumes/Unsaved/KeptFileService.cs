using System.Text.Json;
using Actors.Client.Allocations;
using Actors.Client.Streams;
using Actors.Client.Tasks;
using Actors.Client.Volumes.Copying;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Machine;
using Akka.Actor;

namespace Actors.Client.Volumes.Unsaved;

/// <summary>Answers <see cref="KeptFileMethods"/>.</summary>
internal sealed class KeptFileService(ClientContext context)
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RestartTimeout = TimeSpan.FromMinutes(10);

    private KeptFiles Kept => context.KeptFiles;

    public Task AnswerAsync(string method, KeptFileArguments arguments, AnswerInput input, AnswerWriter write, CancellationToken cancellationToken) => method switch
    {
        KeptFileMethods.List => write(JsonSerializer.SerializeToUtf8Bytes([.. RunsOf(arguments)], KeptFileJson.Default.KeptRunArray), cancellationToken),
        KeptFileMethods.Export => ExportAsync(arguments, entry => entry with { Kind = null }, write, cancellationToken),
        KeptFileMethods.Send => ExportAsync(arguments, entry => IsRestored(entry, arguments.Path) ? entry : null, write, cancellationToken),
        KeptFileMethods.Receive => ReceiveAsync(arguments, input, write, cancellationToken),
        KeptFileMethods.MarkRestored => BlockingWork.RunAsync(() => MarkRestored(arguments)),
        KeptFileMethods.Discard => BlockingWork.RunAsync(() => Discard(arguments)),
        _ => throw new StreamException(400, $"this client has no method \"{method}\""),
    };

    // An entry that the container has only touched belongs to its image, and the task may have another one by now.
    private static bool IsRestored(KeptEntry entry, string? askedPath) => entry.Kind != FileKind.Touched || entry.Path == askedPath;

    private IEnumerable<KeptRun> RunsOf(KeptFileArguments arguments)
    {
        var ofJob = Kept.All.Select(stored => stored.Run).Where(run => run.JobId == arguments.JobId);
        return arguments.Run is null ? ofJob : ofJob.Where(run => run.Id == arguments.Run);
    }

    private void Discard(KeptFileArguments arguments)
    {
        foreach (var run in RunsOf(arguments).Where(run => run.State != KeptState.Restored)) Kept.Settle(run.Id, KeptState.Discarded);
    }

    // A database that was not among the restored files still waits.
    private void MarkRestored(KeptFileArguments arguments)
    {
        foreach (var run in RunsOf(arguments))
        {
            var isComplete = arguments.Path is null || (run.Databases.Count > 0 && run.Databases.All(path => UnsavedFiles.IsWithin(path, arguments.Path)));
            if (isComplete) Kept.Settle(run.Id, KeptState.Restored);
        }
    }

    private async Task ExportAsync(KeptFileArguments arguments, Func<KeptEntry, KeptEntry?> choose, AnswerWriter write, CancellationToken cancellationToken)
    {
        var stored = Kept.Find(arguments.Run ?? "");
        if (stored is null || stored.Run.JobId != arguments.JobId) throw new StreamException(404, $"The node no longer has the files {arguments.Run}");
        if (stored.Run.IsDropped) throw new StreamException(409, $"The node has deleted the files {arguments.Run}, because it needed the disk space");
        var folder = arguments.Path ?? "/";
        if (stored.Run.Container is not null) throw new StreamException(409, $"Cannot read the files here, because {stored.DescribeContainer(folder)}");
        if (!await BlockingWork.RunAsync(() => FileArchive.HasFile(stored.Archive, IsAsked)).ConfigureAwait(false))
            throw new StreamException(404, $"The files {arguments.Run} include none in {folder}");

        await FileArchive.PipeAsync(
            tar => FileArchive.CopyAsync(stored.Archive, tar, entry => IsAsked(entry) ? choose(entry) : null, cancellationToken),
            SendAsync).ConfigureAwait(false);

        // A database is not whole without its log.
        bool IsAsked(KeptEntry entry) => UnsavedFiles.IsWithin(entry.Path, folder) || FileRules.DatabaseOf(entry.Path) == folder;

        async Task SendAsync(Stream archive)
        {
            var buffer = new byte[BlockingWork.BufferSize];
            while (await archive.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false) is > 0 and var read)
                await write(buffer[..read], cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task ReceiveAsync(KeptFileArguments arguments, AnswerInput input, AnswerWriter write, CancellationToken cancellationToken)
    {
        var allocation = arguments.Allocation is { } id ? context.Registry.Find(id) : null;
        var task = allocation?.Group.Tasks.FirstOrDefault(known => known.Name == arguments.Task);
        if (task is null || allocation!.Ended || allocation.Allocation.JobId != arguments.JobId)
            throw new StreamException(404, $"The node no longer runs task \"{arguments.Task}\" of that allocation");
        if (task.Config.GetValueOrDefault("readonly_rootfs")?.AsBool() == true)
            throw new StreamException(409, $"The container of task \"{task.Name}\" is read-only, so it cannot get files. Export them instead");

        await using var file = Kept.CreateTemporaryFile();
        try
        {
            var received = await StoreAsync(task, input, file, cancellationToken).ConfigureAwait(false);
            if (received.Files > 0) await RestartAsync(allocation, task.Name, new IncomingFiles(file.Name), cancellationToken).ConfigureAwait(false);
            await write(JsonSerializer.SerializeToUtf8Bytes(received, KeptFileJson.Default.RestoredFiles), cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            File.Delete(file.Name);
        }
    }

    // Files of a volume are never overwritten, because nothing would keep them.
    private static async Task<RestoredFiles> StoreAsync(JobTask task, AnswerInput input, FileStream file, CancellationToken cancellationToken)
    {
        var inVolumes = 0;
        var writer = new ArchiveWriter(file);
        await BlockingWork.AnswerAsync(Store, input, (_, _) => Task.CompletedTask, cancellationToken).ConfigureAwait(false);
        await writer.DisposeAsync().ConfigureAwait(false);
        await file.DisposeAsync().ConfigureAwait(false);
        return new RestoredFiles(writer.Files, inVolumes);

        void Store(Stream from, Stream _) => FileArchive.CopyAsync(from, writer, Choose, cancellationToken).GetAwaiter().GetResult();

        KeptEntry? Choose(KeptEntry entry)
        {
            DiskReserve.Demand(Path.GetDirectoryName(file.Name)!, entry.Source.Length);
            if (AppFolders.FindMount(task, entry.Path) is null) return entry;
            if (!entry.IsFolder) inVolumes++;
            return null;
        }
    }

    private async Task RestartAsync(RegisteredAllocation allocation, string task, IncomingFiles incoming, CancellationToken cancellationToken)
    {
        var key = (allocation.Allocation.Id, task);
        if (!Kept.Incoming.TryAdd(key, incoming)) throw new StreamException(409, $"Other files are being restored to task \"{task}\". Try again afterwards");
        try
        {
            // A task that does not run gets the files with its next start.
            if (allocation.Running.ContainsKey(task))
                await allocation.Runner.Ask<Done>(new RestartAllocation(task, false, false), AskTimeout, cancellationToken).ConfigureAwait(false);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, allocation.Lifetime.Token);
            await incoming.Delivered.Task.WaitAsync(RestartTimeout, context.Time, either.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is DriverException or InvalidOperationException)
        {
            throw new StreamException(409, e.Message);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            throw new StreamException(409, $"Task \"{task}\" did not start again, so nothing was restored");
        }
        finally
        {
            Kept.Incoming.TryRemove(KeyValuePair.Create(key, incoming));
        }
    }
}
