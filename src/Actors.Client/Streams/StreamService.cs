using System.Buffers;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Actors.Client.Allocations;
using Actors.Client.Fingerprints;
using Actors.Client.Images;
using Actors.Client.Ingress;
using Actors.Client.Reachability;
using Actors.Client.Tasks;
using Actors.Client.Volumes;
using Actors.Client.Volumes.Mirrors;
using Actors.Client.Volumes.Unsaved;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Ingress;
using Actors.Machine;
using Akka.Actor;

namespace Actors.Client.Streams;

/// <summary>Answers what callers of the servers ask this client: logs, files, usage, signals, restarts (<see cref="StreamMethods"/>).</summary>
/// <param name="host">The machine's usage.</param>
internal sealed class StreamService(ClientContext context, TaskImages images, HostStatistics host)
{
    private static readonly TimeSpan AskWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan UsageWithin = TimeSpan.FromSeconds(5);
    private static readonly byte[] Nothing = "{}"u8.ToArray();

    private readonly VolumeService _volumes = new(context, images, new MirrorService(context));

    public DateTimeOffset Now => context.Time.GetUtcNow();

    /// <summary>The agent's actor: does what concerns all allocations. Set when it is there.</summary>
    public IActorRef Agent { get; set; } = ActorRefs.Nobody;

    /// <summary>Answers a question.</summary>
    /// <exception cref="StreamException">It can't be answered.</exception>
    public Task AnswerAsync(string method, ReadOnlyMemory<byte> arguments, AnswerInput input, AnswerWriter write, CancellationToken cancellationToken) => method switch
    {
        StreamMethods.Exec => ExecAsync(Read(arguments, StreamJson.Default.ExecArguments), isNew: false, input, write, cancellationToken),
        StreamMethods.ExecInNew => ExecAsync(Read(arguments, StreamJson.Default.ExecArguments), isNew: true, input, write, cancellationToken),
        StreamMethods.PullImage => PullAsync(Read(arguments, StreamJson.Default.PullArguments), write, cancellationToken),
        StreamMethods.Logs => LogsAsync(Read(arguments, StreamJson.Default.LogsArguments), write, cancellationToken),
        StreamMethods.SearchLogs => SearchLogsAsync(Read(arguments, StreamJson.Default.LogSearch), write, cancellationToken),
        StreamMethods.Forward => ForwardAsync(Read(arguments, StreamJson.Default.ForwardArguments), input, write, cancellationToken),
        StreamMethods.List => ListAsync(Read(arguments, StreamJson.Default.FileArguments), write, cancellationToken),
        StreamMethods.Stat => StatAsync(Read(arguments, StreamJson.Default.FileArguments), write, cancellationToken),
        StreamMethods.Cat => FileAsync(Read(arguments, StreamJson.Default.FileArguments) with { Offset = 0, Limit = 0, Origin = "start", Follow = false, Plain = true }, write, cancellationToken),
        StreamMethods.ReadAt => FileAsync(Read(arguments, StreamJson.Default.FileArguments) with { Follow = false, Plain = true }, write, cancellationToken),
        StreamMethods.Stream => FileAsync(Read(arguments, StreamJson.Default.FileArguments), write, cancellationToken),
        StreamMethods.Checks => ChecksAsync(Read(arguments, StreamJson.Default.AllocationArguments), write, cancellationToken),
        StreamMethods.UnsavedFiles => UnsavedFilesAsync(Read(arguments, StreamJson.Default.AllocationArguments), write, cancellationToken),
        StreamMethods.AllocationStats => UsageAsync(Read(arguments, StreamJson.Default.AllocationArguments), write, cancellationToken),
        StreamMethods.Restart => TellAsync(Read(arguments, StreamJson.Default.AllocationArguments), a => new RestartAllocation(a.Task, a.AllTasks, a.InTurn), write, cancellationToken),
        StreamMethods.Signal => TellAsync(Read(arguments, StreamJson.Default.AllocationArguments), a => new SignalAllocation(a.Task, a.Signal.Length > 0 ? a.Signal : "SIGKILL"), write, cancellationToken),
        StreamMethods.CollectAllocation => CollectAsync(Read(arguments, StreamJson.Default.AllocationArguments).AllocationId, write, cancellationToken),
        StreamMethods.CollectAll => CollectAsync(null, write, cancellationToken),
        StreamMethods.Snapshot => SnapshotAsync(Read(arguments, StreamJson.Default.AllocationArguments).AllocationId, write, cancellationToken),
        StreamMethods.KeptLogs => KeptLogsAsync(Read(arguments, StreamJson.Default.AllocationArguments).AllocationId, write, cancellationToken),
        StreamMethods.CreateVolume => VolumeAsync(context.Volumes.CreateAsync, arguments, write, cancellationToken),
        StreamMethods.RegisterVolume => VolumeAsync(context.Volumes.RegisterAsync, arguments, write, cancellationToken),
        StreamMethods.DeleteVolume => DeleteVolumeAsync(arguments, write, cancellationToken),
        StreamMethods.ReserveVolumeCopy => VolumeAsync(context.Volumes.ReserveCopyAsync, arguments, write, cancellationToken),
        StreamMethods.DiscardVolumeCopy => VolumeAsync(context.Volumes.DiscardCopyAsync, arguments, write, cancellationToken),
        StreamMethods.IngressStats => write(context.Proxy?.Status is { } proxy ? JsonSerializer.SerializeToUtf8Bytes(proxy, ProxyJson.Default.ProxyStatus) : "{}"u8.ToArray(), cancellationToken),
        StreamMethods.Monitor => MonitorAsync(Read(arguments, StreamJson.Default.MonitorArguments), write, cancellationToken),
        StreamMethods.NodeMetadata => MetadataAsync(Read(arguments, StreamJson.Default.NodeMetadataArguments).Changes, write, cancellationToken),
        StreamMethods.CopyFound => CopyFoundAsync(Read(arguments, StreamJson.Default.CopyArguments), write, cancellationToken),
        StreamMethods.ProbePorts => ProbeAsync(Read(arguments, StreamJson.Default.ProbeArguments), write, cancellationToken),
        StreamMethods.RequestPage => RequestPageAsync(Read(arguments, StreamJson.Default.PageArguments), write, cancellationToken),
        StreamMethods.HostStats => write(host.Measure(Now), cancellationToken),
        _ when method.StartsWith(CsiMethods.Prefix, StringComparison.Ordinal) => CsiAsync(method, Read(arguments, StreamJson.Default.CsiCall), write, cancellationToken),
        _ when method.StartsWith(KeptFileMethods.Prefix, StringComparison.Ordinal) =>
            new KeptFileService(context).AnswerAsync(method, Read(arguments, KeptFileJson.Default.KeptFileArguments), input, write, cancellationToken),
        _ when method.StartsWith(VolumeMethods.Prefix, StringComparison.Ordinal) =>
            VolumeDataAsync(method, Read(arguments, StreamJson.Default.VolumeWork), input, write, cancellationToken),
        _ => throw new StreamException(400, $"this client has no method \"{method}\""),
    };

    private async Task LogsAsync(LogsArguments arguments, AnswerWriter write, CancellationToken cancellationToken)
    {
        if (arguments.Type is not ("stdout" or "stderr")) throw new StreamException(400, $"type: expected \"stdout\" or \"stderr\", found \"{arguments.Type}\"");
        var kept = context.Registry.Find(arguments.AllocationId) is null ? context.KeptLogs.Find(arguments.AllocationId) : null;
        var allocation = kept is null ? Find(arguments.AllocationId) : null;
        IReadOnlyList<string> tasks = allocation is not null ? [.. allocation.Group.Tasks.Select(t => t.Name)] : LogReader.Tasks(kept!);
        if (!tasks.Contains(arguments.Task)) throw new StreamException(404, $"the allocation has no task \"{arguments.Task}\"; its tasks are {string.Join(", ", tasks)}");

        var pieces = LogReader.ReadLogAsync(
            kept ?? allocation!.Directory, kept ?? Path.Combine(allocation!.Directory, "alloc", "logs"), "alloc/logs", $"{arguments.Task}.{arguments.Type}",
            NotNegative(arguments.Offset), FromEnd(arguments.Origin), () => arguments.Follow && allocation is { Ended: false }, cancellationToken);
        await SendAsync(pieces, arguments.Plain, write, cancellationToken).ConfigureAwait(false);
    }

    private async Task SearchLogsAsync(LogSearch search, AnswerWriter write, CancellationToken cancellationToken)
    {
        var places = context.Registry.All.Select(entry => LogPlace.Of(entry.Value.Allocation, entry.Value.Directory)).Concat(context.KeptLogs.ListPlaces());
        var found = await Task.Run(Search, cancellationToken).ConfigureAwait(false);
        await write(JsonSerializer.SerializeToUtf8Bytes(found, StreamJson.Default.FoundLines), cancellationToken).ConfigureAwait(false);

        FoundLines Search() => search.Type == LogSearch.Access
            ? new AccessLogFiles(ProxySupervisor.DirectoryOf(context.Options)).Search(search, cancellationToken)
            : new LogSearcher(search, cancellationToken).Search(places);
    }

    private async Task ForwardAsync(ForwardArguments arguments, AnswerInput input, AnswerWriter write, CancellationToken cancellationToken)
    {
        var port = FindPort(arguments.AllocationId, arguments.Port, held => held.Label == arguments.Port);
        try
        {
            await using var connection = await PortConnection.OpenAsync(port, cancellationToken).ConfigureAwait(false);
            await ExecExchange.RunAsync(connection, input, write, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or TimeoutException)
        {
            throw new StreamException(502, $"port \"{port.Label}\": {e.Message}");
        }
    }

    private Task CopyFoundAsync(CopyArguments copy, AnswerWriter write, CancellationToken cancellationToken)
    {
        Agent.Tell(copy);
        return write(Nothing, cancellationToken);
    }

    private async Task PullAsync(PullArguments arguments, AnswerWriter write, CancellationToken cancellationToken)
    {
        var database = await images.PullAsync(arguments, cancellationToken).ConfigureAwait(false);
        await write(Encoding.UTF8.GetBytes($"{database}"), cancellationToken).ConfigureAwait(false);
    }

    private async Task ProbeAsync(ProbeArguments arguments, AnswerWriter write, CancellationToken cancellationToken)
    {
        var results = await PortProbe.ProbeAsync(arguments.Targets, context.Firewall.Peers.Current, cancellationToken).ConfigureAwait(false);
        await write(JsonSerializer.SerializeToUtf8Bytes(results, StreamJson.Default.ProbeResultArray), cancellationToken).ConfigureAwait(false);
    }

    private async Task RequestPageAsync(PageArguments page, AnswerWriter write, CancellationToken cancellationToken)
    {
        var port = FindPort(page.AllocationId, $"{page.Port}", held => held.Value == page.Port);
        var status = await PageRequest.SendAsync(port, page, cancellationToken).ConfigureAwait(false);
        await write(Encoding.UTF8.GetBytes($"{status}"), cancellationToken).ConfigureAwait(false);
    }

    private AllocatedPort FindPort(AllocationId allocationId, string name, Func<AllocatedPort, bool> isWanted)
    {
        // The ports of an allocation that has ended may belong to another one.
        var allocation = Find(allocationId);
        if (allocation.Running.IsEmpty) throw new StreamException(404, "no task of the allocation is running");
        return allocation.Allocation.Resources.Ports.FirstOrDefault(isWanted) ?? throw new StreamException(404, $"the allocation has no port \"{name}\"");
    }

    private async Task MonitorAsync(MonitorArguments arguments, AnswerWriter write, CancellationToken cancellationToken)
    {
        if (context.Options.FollowLog is not { } follow) throw new StreamException(501, "the log of this agent cannot be monitored");
        await foreach (var line in follow(arguments, cancellationToken).ConfigureAwait(false)) await write(line, cancellationToken).ConfigureAwait(false);
    }

    private async Task FileAsync(FileArguments arguments, AnswerWriter write, CancellationToken cancellationToken)
    {
        var allocation = Find(arguments.AllocationId);
        var path = AllocationFiles.Resolve(allocation.Directory, arguments.Path);
        if (Directory.Exists(path)) throw new StreamException(400, $"path: \"{arguments.Path}\" is a directory");
        // Reading a pipe would wait for its writer, and a device's end never comes.
        if (!PlainFiles.IsPlain(path)) throw new StreamException(400, $"path: \"{arguments.Path}\" is a pipe, a socket or a device, which can't be read as a file");
        var pieces = LogReader.ReadFileAsync(
            allocation.Directory, path, arguments.Path.TrimStart('/'), NotNegative(arguments.Offset), FromEnd(arguments.Origin), NotNegative(arguments.Limit),
            () => arguments.Follow && !allocation.Ended, cancellationToken);
        await SendAsync(pieces, arguments.Plain, write, cancellationToken).ConfigureAwait(false);
    }

    private static async Task SendAsync(IAsyncEnumerable<FilePiece> pieces, bool plain, AnswerWriter write, CancellationToken cancellationToken)
    {
        await foreach (var piece in pieces.ConfigureAwait(false))
        {
            await write(plain ? piece.Data : Json(json =>
            {
                json.WriteStartObject();
                json.WriteString("File", piece.File);
                json.WriteNumber("Offset", piece.Offset);
                json.WriteBase64String("Data", piece.Data.Span);
                json.WriteEndObject();
            }), cancellationToken).ConfigureAwait(false);
        }
    }

    private Task ListAsync(FileArguments arguments, AnswerWriter write, CancellationToken cancellationToken)
    {
        var allocation = Find(arguments.AllocationId);
        var path = AllocationFiles.Resolve(allocation.Directory, arguments.Path);
        using var directory = HeldDirectory.Open(allocation.Directory, path, out _) ?? throw new StreamException(400, $"path: \"{arguments.Path}\" is not a directory");
        return write(Json(json =>
        {
            json.WriteStartArray();
            foreach (var entry in new DirectoryInfo(directory.Path).EnumerateFileSystemInfos().OrderBy(e => e.Name, StringComparer.Ordinal))
                if (entry.Name != AllocationDirectory.ControlName) FileInfoJson.Write(json, entry);
            json.WriteEndArray();
        }), cancellationToken);
    }

    private Task StatAsync(FileArguments arguments, AnswerWriter write, CancellationToken cancellationToken)
    {
        var path = AllocationFiles.Resolve(Find(arguments.AllocationId).Directory, arguments.Path);
        return write(Json(json => FileInfoJson.Write(json, Directory.Exists(path) ? new DirectoryInfo(path) : new FileInfo(path))), cancellationToken);
    }

    private async Task UnsavedFilesAsync(AllocationArguments arguments, AnswerWriter write, CancellationToken cancellationToken)
    {
        var watch = Find(arguments.AllocationId).FileWatches.GetValueOrDefault(arguments.Task)
            ?? throw new StreamException(404, $"the allocation has no container of task \"{arguments.Task}\"");
        try
        {
            var found = await watch.SearchAsync(cancellationToken).ConfigureAwait(false);
            var answer = JsonSerializer.SerializeToUtf8Bytes(found.ToDetails(), StreamJson.Default.EquatableMapString);
            await write(answer, cancellationToken).ConfigureAwait(false);
        }
        catch (DriverException e)
        {
            throw new StreamException(502, e.Message);
        }
    }

    private async Task UsageAsync(AllocationArguments arguments, AnswerWriter write, CancellationToken cancellationToken)
    {
        var allocation = Find(arguments.AllocationId);
        var usages = new Dictionary<string, TaskUsage>(StringComparer.Ordinal);
        foreach (var (name, task) in allocation.Running.Where(t => arguments.Task.Length == 0 || t.Key == arguments.Task))
        {
            try
            {
                usages[name] = await task.StatsAsync(cancellationToken).WaitAsync(UsageWithin, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception e) when (e is DriverException or TimeoutException)
            {
                // It ended just now, or its engine does not answer: the others' usage is worth having.
                continue;
            }
        }

        var usage = Json(json => UsageJson.Write(json, usages, Now, host.MhzPerCore, task => context.Devices.StatisticsOf(allocation.Allocation, task)));
        await write(usage, cancellationToken).ConfigureAwait(false);
    }

    private async Task TellAsync(AllocationArguments arguments, Func<AllocationArguments, object> message, AnswerWriter write, CancellationToken cancellationToken)
    {
        var allocation = Find(arguments.AllocationId);
        try
        {
            await allocation.Runner.Ask<Done>(message(arguments), AskWithin, cancellationToken).ConfigureAwait(false);
        }
        catch (KeyNotFoundException e)
        {
            throw new StreamException(404, e.Message);
        }
        catch (Exception e) when (e is InvalidOperationException or DriverException)
        {
            throw new StreamException(400, e.Message);
        }

        await write(Nothing, cancellationToken).ConfigureAwait(false);
    }

    private Task ChecksAsync(AllocationArguments arguments, AnswerWriter write, CancellationToken cancellationToken)
    {
        var allocation = Find(arguments.AllocationId);
        return write(Json(json => CheckJson.Write(json, arguments.AllocationId, allocation)), cancellationToken);
    }

    private async Task ExecAsync(ExecArguments arguments, bool isNew, AnswerInput input, AnswerWriter write, CancellationToken cancellationToken)
    {
        var allocation = Find(arguments.AllocationId);
        if (arguments.Command.Count == 0) throw new StreamException(400, "command: required, but empty");
        if (allocation.Group.Tasks.All(t => t.Name != arguments.Task))
            throw new StreamException(404, $"the allocation has no task \"{arguments.Task}\"; its tasks are {string.Join(", ", allocation.Group.Tasks.Select(t => t.Name))}");

        if (arguments.Command is [PostgresTasks.InPast, var past, _, ..])
        {
            var inPast = new ExecRequest([.. arguments.Command.Skip(2)], arguments.Tty);
            await _volumes.Past.ExecAsync(allocation, past, inPast, exec => ExecExchange.RunAsync(exec, input, write, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            return;
        }

        // Without a container, each command is a new process with the task's settings already.
        var start = isNew && allocation.OneOffs.TryGetValue(arguments.Task, out var oneOff) ? oneOff
            : allocation.Running.TryGetValue(arguments.Task, out var task) ? task.ExecAsync
            : throw new StreamException(404, $"task \"{arguments.Task}\" is not running");
        if (arguments.OnlyIsolated && context.Drivers.GetValueOrDefault(allocation.Group.Tasks.First(t => t.Name == arguments.Task).Driver)?.Capabilities.Isolation != FileSystemIsolation.Image)
            throw new StreamException(403, "Permission denied: the task sees the files of its node, so this needs the capability alloc-node-exec");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, isNew ? allocation.Lifetime.Token : default);
        try
        {
            using var hooked = arguments.Command[0] == NodeTools.WithHook
                ? HookedCommand.Store(allocation.Starts[arguments.Task], await ExecExchange.ReadInputAsync(input, stop.Token).ConfigureAwait(false))
                : null;
            var request = hooked?.ToRequest(arguments.Command.Skip(1)) ?? new ExecRequest(arguments.Command, arguments.Tty);
            await using var exec = await start(request, stop.Token).ConfigureAwait(false);
            await ExecExchange.RunAsync(exec, input, write, stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new StreamException(409, "The command was ended because its allocation has stopped");
        }
        catch (DriverException e)
        {
            throw new StreamException(e.Recoverable ? 500 : 400, e.Message);
        }
    }

    private Task KeptLogsAsync(AllocationId id, AnswerWriter write, CancellationToken cancellationToken) => context.KeptLogs.Find(id) is { } kept
        ? write(Json(json =>
        {
            json.WriteStartArray();
            foreach (var task in LogReader.Tasks(kept)) json.WriteStringValue(task);
            json.WriteEndArray();
        }), cancellationToken)
        : throw new StreamException(404, $"this client keeps no logs of allocation {id}");

    private Task SnapshotAsync(AllocationId id, AnswerWriter write, CancellationToken cancellationToken)
    {
        var allocation = Find(id);
        return allocation.Ended
            ? DiskSnapshot.WriteAsync(allocation.Directory, allocation.Group, write, cancellationToken)
            : throw new StreamException(409, $"allocation {id} has not ended");
    }

    private async Task CollectAsync(AllocationId? allocation, AnswerWriter write, CancellationToken cancellationToken)
    {
        if (allocation is { } id && !Find(id).Ended) throw new StreamException(400, $"allocation {id} has not ended");
        await Agent.Ask<Done>(new Agent.CollectNow(allocation), AskWithin, cancellationToken).ConfigureAwait(false);
        await write(Nothing, cancellationToken).ConfigureAwait(false);
    }

    private async Task CsiAsync(string method, CsiCall call, AnswerWriter write, CancellationToken cancellationToken)
    {
        var result = await context.Csi.AnswerAsync(method, call, cancellationToken).ConfigureAwait(false);
        await write(JsonSerializer.SerializeToUtf8Bytes(result, StreamJson.Default.CsiResult), cancellationToken).ConfigureAwait(false);
    }

    private async Task VolumeDataAsync(string method, VolumeWork work, AnswerInput input, AnswerWriter write, CancellationToken cancellationToken)
    {
        var standbys = context.Volumes.Standbys;
        var leased = context.Volumes.Leased;
        try
        {
            await _volumes.AnswerAsync(method, work, input, write, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            var isRegular = method is VolumeMethods.CollectWal or VolumeMethods.LeadStandby or VolumeMethods.FollowPrimary;
            var isUnchanged = standbys.SequenceEqual(context.Volumes.Standbys) && leased.SequenceEqual(context.Volumes.Leased);
            if (!isRegular || !isUnchanged) Agent.Tell(new Agent.VolumesChanged());
        }
    }

    private Task DeleteVolumeAsync(ReadOnlyMemory<byte> arguments, AnswerWriter write, CancellationToken cancellationToken)
    {
        var destroys = Read(arguments, StreamJson.Default.VolumeArguments).ErasesCopies;
        return VolumeAsync(DeleteAsync, arguments, write, cancellationToken);

        Task DeleteAsync(HostVolume volume, CancellationToken token) =>
            context.Volumes.DeleteAsync(volume.Id, destroys ? volume.Generation : null, token);
    }

    private async Task VolumeAsync(
        Func<HostVolume, CancellationToken, Task> change, ReadOnlyMemory<byte> arguments, AnswerWriter write, CancellationToken cancellationToken)
    {
        await change(Read(arguments, StreamJson.Default.VolumeArguments).Volume, cancellationToken).ConfigureAwait(false);
        Agent.Tell(new Agent.VolumesChanged());
        await write(Nothing, cancellationToken).ConfigureAwait(false);
    }

    private async Task MetadataAsync(IReadOnlyDictionary<string, string?> changes, AnswerWriter write, CancellationToken cancellationToken)
    {
        if (changes.Count > 0)
        {
            await context.Metadata.ChangeAsync(changes, cancellationToken).ConfigureAwait(false);
            Agent.Tell(new Agent.MetadataChanged());
        }

        await write(Json(json =>
        {
            json.WriteStartObject();
            Write("Meta", context.Metadata.Current!);
            Write("Dynamic", context.Metadata.Changed);
            Write("Static", context.Metadata.Configured!);
            json.WriteEndObject();

            void Write(string name, IEnumerable<KeyValuePair<string, string?>> values)
            {
                json.WriteStartObject(name);
                foreach (var (key, value) in values.OrderBy(v => v.Key, StringComparer.Ordinal)) json.WriteString(key, value);
                json.WriteEndObject();
            }
        }), cancellationToken).ConfigureAwait(false);
    }

    private RegisteredAllocation Find(AllocationId id) =>
        context.Registry.Find(id) ?? throw new StreamException(404, $"this client has no allocation {id}");

    private static T Read<T>(ReadOnlyMemory<byte> arguments, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(arguments.Span, type) ?? throw new StreamException(400, "arguments: expected an object, found null");
        }
        catch (JsonException e)
        {
            throw new StreamException(400, $"arguments: {e.Message}");
        }
    }

    private static long NotNegative(long value) => value >= 0 ? value : throw new StreamException(400, $"offset and limit: expected 0 or more, found {value}");

    private static bool FromEnd(string origin) => origin switch
    {
        "start" or "" => false,
        "end" => true,
        _ => throw new StreamException(400, $"origin: expected \"start\" or \"end\", found \"{origin}\""),
    };

    private static ReadOnlyMemory<byte> Json(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer)) write(json);
        return buffer.WrittenMemory;
    }
}
