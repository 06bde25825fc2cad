using System.Collections.Concurrent;
using Actors.Client.Allocations;
using Actors.Client.Images;
using Actors.Client.Streams;
using Actors.Client.Volumes.Copying;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Drivers;

namespace Actors.Client.Volumes.Databases;

/// <summary>Answers <see cref="VolumeMethods.OpenPast"/>, and runs commands there. The node deletes a past that nobody uses.</summary>
internal sealed class PastDatabases(ClientContext context)
{
    private const int MostOpen = 8;

    private const string Script = """
        end_with_agent
        find_superuser
        start_server -c default_transaction_read_only=on $1
        printf '%s\n' "$PGUSER"
        wait $server
        """;

    /// <summary>For a time before a change of the sort order. The rows themselves do not depend on it.</summary>
    private const string WithoutIndexes = "-c enable_indexscan=off -c enable_indexonlyscan=off -c enable_bitmapscan=off -c enable_partition_pruning=off";

    private const string EnterScript = "export PGDATA=\"$1\" POSTGRES_USER=\"$2\" POSTGRES_PASSWORD_FILE=; shift 2; exec \"$@\"";

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>By the name of the container. Names are used again, so that one which a killed agent has left is removed.</summary>
    private readonly ConcurrentDictionary<string, Past> _open = new();

    /// <exception cref="IOException">The database does not start.</exception>
    public async Task OpenAsync(HostVolume volume, TaskImage image, string staged, CancellationToken cancellationToken)
    {
        var otherOrder = await SortOrders.FindOtherAsync(image, ServerSetup.Read(staged), cancellationToken).ConfigureAwait(false);
        var past = new Past(volume, image, otherOrder is null ? "" : WithoutIndexes);
        var container = Enumerable.Range(1, MostOpen).Select(number => $"actors-past-{number}-{volume.Id}").FirstOrDefault(name => _open.TryAdd(name, past))
            ?? throw new StreamException(409, $"{MostOpen} earlier states of volume {volume.Name} are open already");
        var serving = ServeAsync(container, past, staged);
        await await Task.WhenAny(serving, past.Entry.Task).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <param name="allocation">The one in which the caller may run commands.</param>
    /// <param name="id">The ID of the operation that has opened the past.</param>
    public async Task ExecAsync(RegisteredAllocation allocation, string id, ExecRequest request, Func<IDriverExec, Task> use, CancellationToken stop)
    {
        var (container, past) = _open.FirstOrDefault(open => open.Value.Volume.Data!.Operation!.Id == id);
        if (past is null || allocation.Allocation.JobId.Namespace != past.Volume.Namespace || !allocation.HostVolumes.Contains(past.Volume.Name))
            throw new StreamException(404, "That state of the database is not open any more. Repeat the command");
        var entry = await past.Entry.Task.WaitAsync(stop).ConfigureAwait(false);
        var session = RunAsync();
        past.Sessions.Enqueue(session);
        await session.ConfigureAwait(false);

        async Task RunAsync()
        {
            await using var exec = await past.Image.ExecAsync(container, request with { Command = [.. entry, .. request.Command] }, stop).ConfigureAwait(false);
            await use(exec).ConfigureAwait(false);
        }
    }

    private async Task ServeAsync(string container, Past past, string staged)
    {
        var directories = context.Volumes.Directories;
        var folder = Path.Combine(directories.Past, container);
        using var stop = new CancellationTokenSource();
        try
        {
            var content = Path.Combine(directories.CreatePrivate(folder), VolumeDirectories.Content);
            Directory.Move(staged, content);
            var database = OfflineDatabase.Find(past.Image, content);
            var running = database.RunAsync(container, Script, [past.Options], Enter, stop.Token);
            await Task.WhenAny(running, WaitUntilIdleAsync(past, stop.Token)).ConfigureAwait(false);
            await stop.CancelAsync().ConfigureAwait(false);
            throw new IOException($"PostgreSQL does not start: {await running.ConfigureAwait(false)}");

            Task Enter(IDriverExec server, string user) => Task.FromResult(past.Entry.TrySetResult(["sh", "-c", EnterScript, "sh", database.DataFolder, user]));
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && past.Entry.Task.IsCompleted)
        {
            // Its sessions have ended, or see the end of their connection.
            return;
        }
        finally
        {
            await BlockingWork.RunAsync(() => VolumeDirectories.Remove(folder)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _open.TryRemove(container, out _);
        }
    }

    private async Task WaitUntilIdleAsync(Past past, CancellationToken stop)
    {
        await past.Entry.Task.WaitAsync(stop).ConfigureAwait(false);
        for (var usedAt = context.Time.GetTimestamp(); context.Time.GetElapsedTime(usedAt) < IdleTimeout;)
        {
            await Task.Delay(PollInterval, context.Time, stop).ConfigureAwait(false);
            if (!past.Sessions.TryDequeue(out var session)) continue;
            await session.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            usedAt = context.Time.GetTimestamp();
        }
    }

    private sealed record Past(HostVolume Volume, TaskImage Image, string Options)
    {
        /// <summary>The words before a command, known when the server is ready.</summary>
        public TaskCompletionSource<string[]> Entry { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ConcurrentQueue<Task> Sessions { get; } = new();
    }
}
