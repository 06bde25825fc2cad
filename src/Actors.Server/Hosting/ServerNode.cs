using Actors.Server.Access;
using Actors.Server.Admission;
using Actors.Server.Gateway;
using Actors.Server.Leader.Controllers;
using Actors.Server.Regions;
using Actors.Server.Replica;
using Actors.Server.Storage;
using Actors.Server.Storage.Raft;
using Actors.Server.Usage;
using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Hosting;

/// <summary>
/// A server of a region, as it runs in this process: starts with the host and leaves the cluster in order with it. When the cluster removed
/// it (it was cut off, paused, or downed by an operator), it ends its actor system and joins again with a new one. When an operator had it leave,
/// the process ends.
/// </summary>
internal sealed class ServerNode(
    ServerOptions options, JobAdmission admission, AccessControl access, AuditLog audit, TimeProvider time, ILoggerFactory loggers, RegionUsage usage,
    IHostApplicationLifetime host, LeaderControllers controllers) : IHostedService, IDirectoryOwner, IAsyncDisposable
{
    /// <summary>How often the log is told what a start waits for.</summary>
    private static readonly TimeSpan RemindInterval = TimeSpan.FromSeconds(15);

    /// <summary>A person may need this long to start the other servers. A longer wait is a warning.</summary>
    private static readonly TimeSpan UsualStartTime = TimeSpan.FromMinutes(5);

    /// <summary>The pause after a start that failed.</summary>
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly ILogger _log = loggers.CreateLogger<ServerNode>();
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping = new();
    private readonly long _createdAt = time.GetTimestamp();
    private Task _running = Task.CompletedTask;
    private volatile ServerSystem? _latest;
    private volatile ServerSystem? _started;
    private RaftNode? _raft;

    /// <summary>This process's part in the replicated log; null where the log is in a database.</summary>
    public RaftNode? Raft => _raft;

    public ServerOptions Options => options;

    public RegionUsage Usage => usage;

    /// <summary>Decides which jobs are taken.</summary>
    public JobAdmission Admission => admission;

    public Link.RefusedAgents RefusedAgents { get; } = new(time);

    /// <summary>The servers of the region.</summary>
    public ServerDirectory Directory { get; } = new();

    /// <summary>The region's state as this server has it, whatever incarnation feeds it.</summary>
    public RegionReplica Replica { get; } = new(time);

    /// <summary>The region as this server sees it.</summary>
    public IRegion Region => field ??= new Region(this, time);

    /// <summary>Answers .NET services.</summary>
    public RegionGateway Gateway => field ??= new RegionGateway(Region, access, audit, time, loggers.CreateLogger<RegionGateway>());

    /// <summary>All regions that this server knows.</summary>
    public RegionDirectory Regions => field ??= new RegionDirectory(this, time, loggers);

    /// <summary>The incarnation that can answer everything, or null.</summary>
    public ServerSystem? Current => _started is { Ended.IsCancellationRequested: false } started ? started : null;

    /// <summary>The latest incarnation, started or not.</summary>
    public ServerSystem? Latest => _latest;

    ActorSystem? IDirectoryOwner.ActorSystem => _latest?.System;

    bool IDirectoryOwner.HasLeft => _latest is { HasLeft: true };

    /// <summary>Done when this server can answer everything for the first time: it is in the cluster, there is a leader, its replica is there.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Whether this server has replayed its own log, and the other servers have had time to start. They may have newer state.</summary>
    public bool CanServeStaleVariables => Replica.Started.IsCompletedSuccessfully && time.GetElapsedTime(_createdAt) >= options.StaleVariablesDelay;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        System.IO.Directory.CreateDirectory(options.DataDir);
        options.Tls?.Refused += RefusedAgents.Record;
        var log = ServerSystem.LogOptions(options, time);
        StorageSetup.ThrowIfElsewhere(options.Storage, options.DataDir);
        if (options.Storage.AcceptDataLoss || RaftNode.LeavesOthersBehind(options.DataDir))
            DataLossStart.Request(options.DataDir);
        if (options.Storage.Kind == StorageKind.Raft)
        {
            _raft = new RaftNode(options, Replica, log, loggers);

            // What the servers lose, they get from each other, unless all have lost it.
            if (options.Storage.AcceptDataLoss)
            {
                using var witness = LogWitness.Open(options.Storage, options.DataDir);
                witness.AcceptLoss();
            }

            // What a single server has lost, nobody can give back: then the agent does not start.
            if (await StorageSetup.IsOnlyMemberAsync(options.DataDir).ConfigureAwait(false))
                await _raft.StartAsync(null, cancellationToken).ConfigureAwait(false);
        }
        else if (new StorageCheck(options.Storage, options.DataDir, log).Run(options.Storage.AcceptDataLoss) is { } loss)
            _log.LogWarning("Data loss of region {Region} was accepted: {Loss}", options.Region, loss);
        var system = NewSystem(options);
        Regions.Start();

        // The host goes on meanwhile: HTTP answers "not ready" instead of nothing.
        _running = RunAsync(system);
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await Regions.StopAsync().ConfigureAwait(false);
        _ready.TrySetException(new RegionUnavailableException("the server is stopping"));
        if (_latest is { } system)
            await system.StopAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await controllers.Idle.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_raft is not null)
            await _raft.DisposeAsync().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        if (_latest is { Ended.IsCancellationRequested: false } system)
            await system.System.Terminate().ConfigureAwait(false);
        _stopping.Dispose();

        // Windows cannot delete or replace a database while the pool has it open.
        if (OperatingSystem.IsWindows())
            Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
    }

    private ServerSystem NewSystem(ServerOptions with)
    {
        var system = _latest = new ServerSystem(with, admission, time, loggers, Directory, Replica, _raft, Regions) { Usage = usage, Controllers = controllers };
        system.System.ActorOf(Props.Create(() => new GreetingActor(Regions, Replica)), GreetingActor.ActorName);
        return system;
    }

    private async Task RunAsync(ServerSystem system)
    {
        var port = system.Address.Port ?? 0;
        if (_raft is { WasMember: true })
            _ = StartRaftAsync(_raft);
        while (!_stopping.IsCancellationRequested)
        {
            if (await Task.WhenAny(LiveAsync(system), system.Excluded).ConfigureAwait(false) == system.Excluded)
            {
                await LeaveLogAsync(_raft!, await system.Excluded.ConfigureAwait(false)).ConfigureAwait(false);
                host.StopApplication();
                return;
            }

            // Nobody reaches a leader whose actor system is gone.
            if (_raft is not null)
                await _raft.StandByAsync(CancellationToken.None).ConfigureAwait(false);
            if (_stopping.IsCancellationRequested)
                return;

            if (system.HasLeft)
            {
                _log.LogInformation("Server {Name} has left the cluster at an operator's request. The agent stops", options.Name);
                if (_raft is not null)
                    await _raft.ForgetAsync().ConfigureAwait(false);
                host.StopApplication();
                return;
            }

            if ((Replica.Fault ?? system.Refusal) is { } fault && !_ready.Task.IsCompleted)
            {
                // Trying again would only read the same.
                _ready.TrySetException(new RegionUnavailableException($"server {options.Name} cannot start: {fault}"));
                return;
            }

            if (system == _started)
                _log.LogWarning("Server {Name} was removed from its cluster, because the others could not reach it or an operator marked it down. It joins again", options.Name);
            if (await RenewAsync(port).ConfigureAwait(false) is not { } next)
                return;
            system = next;
        }
    }

    private async Task LeaveLogAsync(RaftNode raft, Exclusion cause)
    {
        if (cause == Exclusion.Diverged)
        {
            await raft.WithdrawAsync().ConfigureAwait(false);
            _log.LogError("Server {Name} stops. {Reason}", options.Name, raft.Divergence);
            return;
        }

        _log.LogError("Server {Name} was removed from region {Region} while it was away. The agent stops. When it starts again, it joins as a new server", options.Name, options.Region);
        await raft.ForgetAsync().ConfigureAwait(false);
    }

    /// <summary>Starts an actor system and waits for its end.</summary>
    private async Task LiveAsync(ServerSystem system)
    {
        if (await TryStartAsync(system).ConfigureAwait(false))
            await system.System.WhenTerminated.ConfigureAwait(false);
    }

    /// <summary>A member takes part at once: the others may need its vote before they are a cluster again.</summary>
    private async Task StartRaftAsync(RaftNode raft)
    {
        try
        {
            await raft.StartAsync(null, _stopping.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (!_stopping.IsCancellationRequested)
        {
            _log.LogError(e, "Server {Name} cannot start: {Reason}", options.Name, e.Message);
            _ready.TrySetException(new RegionUnavailableException($"server {options.Name} cannot start: {e.Message}", e));
        }
    }

    /// <summary>Waits for as long as it takes: the other servers may be started much later, and a long log takes long to read.</summary>
    /// <returns>False when this actor system won't become ready; a new one has to try.</returns>
    private async Task<bool> TryStartAsync(ServerSystem system)
    {
        var start = system.StartAsync(_stopping.Token);
        using var remind = new PeriodicTimer(RemindInterval, time);
        var reminding = RemindAsync(system, remind);
        try
        {
            await start.ConfigureAwait(false);
            _started = system;
            system.Serving.SetResult();
            ClusterClientReceptionist.Get(system.System).RegisterService(system.System.ActorOf(RegionGatewayActor.Props(Gateway), RegionGatewayActor.ActorName));
            _ready.TrySetResult();
            _log.LogInformation("Server {Name} of region {Region} is ready at index {Index} ({Steps})", options.Name, options.Region, Replica.State.Index, system.Steps);
            return true;
        }
        catch (Exception e)
        {
            if (_stopping.IsCancellationRequested)
                return false;

            // An actor system that is ending refuses what is asked of it in many ways, and all of them mean the same.
            if (system.IsEnding)
                _log.LogInformation("Server {Name} was removed from its cluster while waiting for {Reason}. Restarting it", options.Name, system.WaitingFor);
            else
                _log.LogWarning(e, "Server {Name} could not start while waiting for {Reason}: {Error}. Retrying in {Pause}", options.Name, system.WaitingFor, e.Message, RetryPause);
            await system.System.Terminate().ConfigureAwait(false);
            return false;
        }
        finally
        {
            remind.Dispose();
            await reminding.ConfigureAwait(false);
        }
    }

    private async Task RemindAsync(ServerSystem system, PeriodicTimer timer)
    {
        var began = time.GetTimestamp();
        while (await timer.WaitForNextTickAsync().ConfigureAwait(false))
        {
            var isUsual = !Ready.IsCompleted && time.GetElapsedTime(began) < UsualStartTime;
            var level = isUsual ? LogLevel.Information : LogLevel.Warning;
            _log.Log(level, "Server {Name} is still starting. Waiting for {Reason}", options.Name, system.WaitingFor);
        }
    }

    /// <summary>A new actor system. Null: the host stops.</summary>
    private async Task<ServerSystem?> RenewAsync(int port)
    {
        await Replica.Applying.ConfigureAwait(false);
        while (true)
        {
            try
            {
                await Task.Delay(RetryPause, time, _stopping.Token).ConfigureAwait(false);
                return NewSystem(options with { ClusterPort = port });
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                return null;
            }
            catch (Exception e)
            {
                _log.LogWarning(e, "Server {Name} cannot open its cluster port or its storage: {Error}. Retrying in {Pause}", options.Name, e.GetBaseException().Message, RetryPause);
            }
        }
    }
}
