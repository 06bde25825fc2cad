using System.Text;
using Actors.AkkaSupport;
using Actors.Client.Streams;
using Actors.Client.Tasks;
using Actors.Client.Tasks.Hooks;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Drivers;
using Actors.Drivers.Config;
using Actors.Drivers.Isolation;
using Actors.Machine;

namespace Actors.Client.Csi;

/// <summary>Gives a task with <c>csi_plugin</c> its socket and directories, and watches its health.</summary>
internal sealed class CsiPluginHook : ITaskHook
{
    public const string BecameHealthy = "Plugin became healthy";
    public const string BecameUnhealthy = "Plugin became unhealthy";

    private const string EndpointVariable = "CSI_ENDPOINT";
    private const int MaxSocketBytes = 107;

    private static readonly Backoff UnhealthyInterval = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5));
    private static readonly TimeSpan HealthyInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DefaultHealthTimeout = TimeSpan.FromSeconds(30);

    private CancellationTokenSource? _running;
    private Task _watching = Task.CompletedTask;

    /// <summary>False for a run that a restarted agent has found. Restarting that would end the mounts that it serves.</summary>
    private bool _isOwnRun;

    public string Name => "csi_plugin";

    public void Describe(TaskStart start)
    {
        if (start.Origin.Task.CsiPluginConfig is not { } plugin) return;
        if (!OperatingSystem.IsLinux()) throw new InvalidTaskException("csi_plugin: storage plugins run on Linux only");

        var sockets = SocketDirectoryOf(start);
        var socket = Path.Combine(IsIsolated(start) ? plugin.MountDir : sockets, CsiConnection.SocketName);
        if (Encoding.UTF8.GetByteCount(socket) > MaxSocketBytes)
            throw new InvalidTaskException($"csi_plugin: the socket {socket} has more than {MaxSocketBytes} bytes. Use a container, or a shorter data directory");
        if (!start.Environment.ContainsKey(EndpointVariable)) start.AddVariable(EndpointVariable, $"unix://{socket}");
        if (!IsIsolated(start)) return;

        start.Mounts.Add(new TaskMount(sockets, plugin.MountDir, ReadOnly: false));
        if (!HasNodeService(plugin)) return;
        start.Mounts.Add(new TaskMount(start.Client.Csi.Paths.DirectoryOf(plugin.Id), plugin.StagePublishBaseDir, ReadOnly: false, "bidirectional"));

        // The devices of attached volumes appear after the container has started.
        if (IsContainerThatMounts(start)) start.Mounts.Add(new TaskMount("/dev", "/dev", ReadOnly: false));
    }

    public async Task PrestartAsync(TaskStart start, CancellationToken cancellationToken)
    {
        if (start.Origin.Task.CsiPluginConfig is not { } plugin) return;
        _isOwnRun = true;
        await ShowAsync(start, connection: null, "The plugin is starting").ConfigureAwait(false);
        try
        {
            var directory = start.Client.Csi.Paths.Create(plugin.Id);
            var needsPropagation = IsIsolated(start) && HasNodeService(plugin);
            if (needsPropagation && MountTable.Of(directory) is { IsShared: false } mounted)
                throw new IOException($"{directory} is not on a shared mount, so tasks would not see the plugin's volumes. Run: mount --make-rshared {mounted.Point}");

            // A stale socket would keep the plugin from listening. The plugin may run as any user, and only root passes the parent.
            var sockets = SocketDirectoryOf(start);
            RemoveSockets(sockets);
            PrivateFiles.CreateDirectory(sockets);
            ThisMachine.Files.SetMode(sockets, (UnixFileMode)0b111_111_111);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new TaskHookException(TaskEventTypes.SetupFailure, $"csi_plugin: {e.Message}", recoverable: true, e);
        }
    }

    public Task StartedAsync(TaskStart start, IDriverTask task, CancellationToken cancellationToken)
    {
        if (start.Origin.Task.CsiPluginConfig is not { } plugin) return Task.CompletedTask;
        _running = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var stop = _running.Token;
        _watching = BackgroundLoop.Start(() => WatchAsync(start, plugin, stop), $"watch the plugin {plugin.Id}", start.Client.Log, stop);
        return Task.CompletedTask;
    }

    public async Task ExitedAsync(TaskStart start, CancellationToken cancellationToken)
    {
        if (start.Origin.Task.CsiPluginConfig is null) return;
        await DisposeAsync().ConfigureAwait(false);
        await ShowAsync(start, connection: null, "The plugin is not running").ConfigureAwait(false);
        RemoveSockets(SocketDirectoryOf(start));
    }

    public async ValueTask DisposeAsync()
    {
        using var running = Interlocked.Exchange(ref _running, null);
        running?.Cancel();
        await _watching.ConfigureAwait(false);
    }

    private static bool IsIsolated(TaskStart start) => start.Driver.Capabilities.Isolation != FileSystemIsolation.None;

    // The node's operator must allow either right. Without them, a task must not reach the host's /dev.
    private static bool IsContainerThatMounts(TaskStart start)
    {
        if (start.Driver.Capabilities.Isolation != FileSystemIsolation.Image) return false;
        var config = new ConfigReader(start.Driver.Schema.Canonical(start.Origin.Task.Config));
        return config.Flag("privileged") == true || Capabilities.Holds(config.TextList("cap_add") ?? [], "sys_admin");
    }

    private static bool HasNodeService(CsiPluginConfig plugin) => plugin.Type != "controller";

    private static string SocketDirectoryOf(TaskStart start)
    {
        var index = start.Origin.Group.Tasks.Select(task => task.Name).Order(StringComparer.Ordinal).ToList().IndexOf(start.Origin.Task.Name);
        return start.Client.Csi.Paths.SocketDirectoryOf(start.Origin.Allocation.Id, index);
    }

    private static void RemoveSockets(string directory)
    {
        Mounts.UnmountAll(directory);
        FileTrees.Delete(directory);
    }

    /// <summary>What an earlier run has said of itself, or else what follows from the job.</summary>
    private static CsiPluginInfo InfoOf(TaskStart start)
    {
        var plugin = start.Origin.Task.CsiPluginConfig!;
        return start.Client.Csi.Plugins.Find(start.Origin.Allocation.Id, start.Origin.Task.Name) ?? new CsiPluginInfo
        {
            PluginId = plugin.Id,
            AllocationId = start.Origin.Allocation.Id,
            RequiresController = plugin.Type != "node",
            Controller = plugin.Type != "node" ? CsiControllerFeatures.None : null,
            Node = HasNodeService(plugin) ? new CsiNodeInfo("", 0, EquatableMap<string>.Empty, CsiNodeFeatures.None) : null,
        };
    }

    private static Task ShowAsync(TaskStart start, CsiConnection? connection, string? problem, CsiPluginInfo? info = null) =>
        start.Client.Csi.Plugins.ShowAsync(start.Origin.Task.Name, info ?? InfoOf(start), connection, problem);

    private async Task WatchAsync(TaskStart start, CsiPluginConfig plugin, CancellationToken stop)
    {
        var time = start.Client.Time;
        var ownDirectory = IsIsolated(start) ? plugin.StagePublishBaseDir : start.Client.Csi.Paths.DirectoryOf(plugin.Id);
        using var connection = new CsiConnection(SocketDirectoryOf(start), ownDirectory);
        if (!await AwaitHealthAsync(start, plugin, connection, stop).ConfigureAwait(false)) return;
        start.Control.Tell(BecameHealthy, $"plugin: {plugin.Id}");
        if (HasNodeService(plugin)) start.Client.Csi.Mounter.FindDeadMounts(plugin.Id);

        for (var wasHealthy = true; ;)
        {
            await Task.Delay(wasHealthy ? HealthyInterval : UnhealthyInterval.Longest, time, stop).ConfigureAwait(false);
            var (info, problem) = await ProbeAsync(start, plugin, connection, stop).ConfigureAwait(false);

            // Each change of the node is an event in the region's log, and a plugin may word its failure anew each time.
            if (wasHealthy || problem is null) await ShowAsync(start, connection, problem, info).ConfigureAwait(false);
            if (wasHealthy && problem is not null) start.Control.Tell(BecameUnhealthy, $"plugin: {plugin.Id}. {problem}");
            if (!wasHealthy && problem is null) start.Control.Tell(BecameHealthy, $"plugin: {plugin.Id}");
            wasHealthy = problem is null;
        }
    }

    /// <returns>False if the run has failed its <c>health_timeout</c>.</returns>
    private async Task<bool> AwaitHealthAsync(TaskStart start, CsiPluginConfig plugin, CsiConnection connection, CancellationToken stop)
    {
        var time = start.Client.Time;
        var timeout = plugin.HealthTimeout > TimeSpan.Zero ? plugin.HealthTimeout : DefaultHealthTimeout;
        var began = time.GetTimestamp();
        for (var attempt = 0; ; attempt++)
        {
            var (info, problem) = await ProbeAsync(start, plugin, connection, stop).ConfigureAwait(false);
            var isLate = time.GetElapsedTime(began) >= timeout;
            if (!isLate || problem is null) await ShowAsync(start, problem is null ? connection : null, problem, info).ConfigureAwait(false);
            if (problem is null) return true;
            if (_isOwnRun && isLate)
            {
                start.Control.Fail($"Plugin {plugin.Id} did not become healthy within {GoDuration.Format(timeout)} (health_timeout). {problem}");
                return false;
            }

            await Task.Delay(UnhealthyInterval.Delay(attempt / 2), time, stop).ConfigureAwait(false);
        }
    }

    private static async Task<(CsiPluginInfo Info, string? Problem)> ProbeAsync(TaskStart start, CsiPluginConfig plugin, CsiConnection connection, CancellationToken stop)
    {
        var known = InfoOf(start);
        try
        {
            return (await connection.ProbeAsync(known, plugin.Type, stop).ConfigureAwait(false), null);
        }
        catch (StreamException e)
        {
            return (known, start.Secrets.Apply(e.Message));
        }
    }
}
