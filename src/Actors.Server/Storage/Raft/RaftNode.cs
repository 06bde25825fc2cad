using System.Net;
using Actors.Contracts.Log;
using Actors.Machine;
using Actors.Server.Hosting;
using Actors.Server.RegionLog;
using Actors.Server.Replica;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Storage.Raft;

/// <summary>The time during which this server leads.</summary>
/// <param name="Term">Raft's number for it.</param>
/// <param name="Lost">Cancelled when it is over.</param>
internal sealed record RaftLeadership(long Term, CancellationToken Lost);

/// <summary>
/// This server's part in the replicated log. It belongs to the process, not to the actor system: that may be made anew when the cluster removed this server,
/// while entries are still to be stored for the others.
/// </summary>
internal sealed class RaftNode : IAsyncDisposable
{
    /// <summary>A follower that hears nothing for so long holds an election; which one is first is left to chance.</summary>
    public const int MinElectionMilliseconds = 500;
    private const int MaxElectionMilliseconds = 1000;

    private const string Alone = "alone";
    private const int ComparedTerms = 16;
    private const string Members = "members";
    private const string SnapshotsFolder = "snapshots";

    /// <summary>The largest request holds all entries that a server missed.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A log on a full disk opens again and fails at the next write. This spans the pause between two attempts.</summary>
    private static readonly TimeSpan FaultShownFor = TimeSpan.FromSeconds(20);

    private readonly ServerOptions _options;
    private readonly RegionReplica _replica;
    private readonly RegionLogOptions _log;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _logger;
    private readonly string _folder;
    private readonly SemaphoreSlim _starting = new(1);
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Running? _running;
    private volatile string? _openFault;
    private volatile SeenFault? _lastFault;
    private volatile bool _hasLog;
    private int _appends;

    public RaftNode(ServerOptions options, RegionReplica replica, RegionLogOptions log, ILoggerFactory loggers)
    {
        (_options, _replica, _log, _loggers) = (options, replica, log, loggers);
        _logger = loggers.CreateLogger<RaftNode>();
        _folder = FolderOf(options.DataDir);
        Address = $"{options.AdvertisedHost}:{options.RaftPort}";
        Directory.CreateDirectory(_folder);
        Formation = new RaftFormation(Path.Combine(_folder, "formation.json"));
    }

    private sealed record SeenFault(string Reason, long At);

    private sealed record Running(RaftCluster Cluster, DurableLog Log, RegionStateMachine Region, RaftMembers Members, ElectionRequests Requests, LogWitness? Witness)
    {
        public required CommitAnnouncer Announcer { get; init; }
    }

    /// <summary>Under which the other servers reach it, <c>host:port</c>.</summary>
    public string Address { get; }

    /// <summary>How the region's first members found each other.</summary>
    public RaftFormation Formation { get; }

    /// <summary>This server was a member when it ran last.</summary>
    public bool WasMember => File.Exists(MembersFile) || File.Exists(AloneFile);

    /// <summary>It takes part, or waits to be added.</summary>
    public bool IsRunning => _running is not null;

    /// <summary>It leads, and waits for an entry to be stored.</summary>
    public bool IsAppending => Volatile.Read(ref _appends) > 0;

    /// <summary>Done when it takes part, or waits to be added.</summary>
    public Task Started => _started.Task;

    /// <summary>Fetches a snapshot that this server needs from another one. Called again and again until it is there.</summary>
    public Action<RaftSnapshot>? SnapshotWanted { get; set; }

    /// <summary>The region's state as the log made it.</summary>
    public RegionStateMachine Region => Current.Region;

    /// <summary>Why the log had to be opened again in the last seconds, such as a full disk; null: it did not.</summary>
    public string? RecentFault => _lastFault is { } fault && _log.Time.GetElapsedTime(fault.At) < FaultShownFor ? fault.Reason : null;

    private Running Current => _running ?? throw new RegionUnavailableException($"server {_options.Name} has not joined its region yet");

    /// <summary>The leader hears of it a moment later, and may have added this server by then. It removes a member that says it is new.</summary>
    private RaftRole RoleWhileClosed => WasMember ? RaftRole.Away : _hasLog ? RaftRole.Joining : RaftRole.New;

    private string MembersFile => Path.Combine(_folder, Members);

    /// <summary>An operator puts it there when all other servers are lost for good: this one is then the only member, and new ones can join it.</summary>
    private string AloneFile => Path.Combine(_folder, Alone);

    private string DivergedFile => Path.Combine(_folder, "diverged");

    /// <summary>Why this server may not take part until an operator has decided, or null.</summary>
    public string? Divergence => !File.Exists(DivergedFile) ? null : $"""
        This server has changes that the other servers have lost, and they have continued without them. Choose one:
          - To give up these changes, move {_folder} away, and start this server again.
          - To give up what the others have stored since, stop them, and continue with this server as after a lost quorum: create the empty file {AloneFile}, and start it again.
        """;

    /// <summary>Where the replicated log of a server lies.</summary>
    public static string FolderOf(string dataDir) => Path.Combine(dataDir, "server", "raft");

    /// <summary>Whether an operator has told a member to continue alone. The other members may have had later changes.</summary>
    public static bool LeavesOthersBehind(string dataDir) =>
        File.Exists(Path.Combine(FolderOf(dataDir), Alone)) && File.Exists(Path.Combine(FolderOf(dataDir), Members));

    /// <summary>Whether a server with this data directory is the only member of its region: then it needs nobody's address to start.</summary>
    public static async Task<bool> IsOnlyMemberAsync(string dataDir)
    {
        var folder = FolderOf(dataDir);
        if (File.Exists(Path.Combine(folder, Alone)))
            return true;
        if (!File.Exists(Path.Combine(folder, Members)))
            return false;
        using var members = new RaftMembers(Path.Combine(folder, Members));

        // One that is damaged names no others: the start says what to do.
        return await members.CountAsync(CancellationToken.None).ConfigureAwait(false) is 1 or null;
    }

    /// <summary>Makes a folder with which a server begins, alone, with a state.</summary>
    public static void Prepare(string folder, ReplicaVersion version)
    {
        _ = new SnapshotFolder(Path.Combine(folder, SnapshotsFolder)).Save(version with { RowNr = 1 }, raftTerm: 1, new LogPosition(version.State.Index, version.State.Term, []), CancellationToken.None);
        AtomicFile.Write(Path.Combine(folder, Alone), "");
    }

    /// <summary>The index of the last event that was passed on to the replica.</summary>
    public ulong AppliedIndex => _running?.Region.Index ?? 0;

    /// <summary>What others and operators may know.</summary>
    public RaftStatus Status
    {
        get
        {
            var formation = Formation.Current;
            if (_running is not { } running)
                return new RaftStatus(Address, RoleWhileClosed) { Id = formation.Id, Proposal = formation.Proposal, HasLostLog = formation.HasLostLog, Fault = RecentFault };
            var applied = running.Log.LastAppliedIndex;
            var members = running.Cluster.Members.Select(m => RaftMembers.Format(m.EndPoint)).Order(StringComparer.Ordinal).ToList();
            var leader = running.Cluster.Leader;
            var role = !members.Contains(Address) ? RaftRole.Joining : leader is { IsRemote: false } ? RaftRole.Leader : RaftRole.Follower;
            return new RaftStatus(Address, role)
            {
                Id = formation.Id,
                Proposal = formation.Proposal,
                Term = ((IPersistentState)running.Log).Term,
                LastRow = running.Log.LastEntryIndex,
                CommittedRow = running.Log.LastCommittedEntryIndex,
                AppliedRow = applied,
                Leader = leader is null ? null : RaftMembers.Format(leader.EndPoint),
                Members = members,
                TermStarts = _replica.State.ListTermStarts(ComparedTerms),
                Fault = RecentFault,
            };
        }
    }

    /// <summary>Starts to take part, with what this server has stored.</summary>
    /// <param name="members">The first members, when the region begins; null: those that are stored, or none, until the leader adds this server.</param>
    public async Task StartAsync(IReadOnlyCollection<string>? members, CancellationToken cancellationToken)
    {
        await _starting.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_running is not null)
                return;
            if (File.Exists(AloneFile))
                File.Delete(DivergedFile);
            if (Divergence is { } divergence)
                throw new StorageException(divergence);
            if (members is null)
                await CheckMembersAsync(cancellationToken).ConfigureAwait(false);
            var hasOthers = members is not null || !await IsOnlyMemberAsync(_options.DataDir).ConfigureAwait(false);
            try
            {
                _running = await OpenAsync(members, hasOthers, cancellationToken).ConfigureAwait(false);
            }
            catch (StorageException e) when (!hasOthers)
            {
                // Nobody else has it: everything stays where it is.
                _openFault = e.Message;
                throw new StorageException(
                    $"""
                    {e.Message} No other server has the state of region {_options.Region}, and an empty region would stop all its jobs. Choose one:
                      - Put the missing or damaged file back, and start again.
                      - Move {_folder} away, make the data directory with a backup ("pbm operator snapshot restore -data-dir {_options.DataDir} FILE"), and start again.
                      - If the log was converted by "pbm operator storage migrate": move {_folder} away, rename the files migrated-region.db* in {Path.GetDirectoryName(_folder)} to region.db*, and convert it again. Later changes are lost.
                    """,
                    e);
            }
            catch (StorageException e)
            {
                var aside = SetAside("damaged");
                Formation.LoseLog();
                _logger.LogError(e, "{Problem} It is set aside in {Folder}, and fetched again from the other servers", e.Message, aside);
                return;
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                _openFault = e.Message;
                throw;
            }

            _openFault = null;
            _hasLog = true;
            Formation.Recover();
            _running.Region.Then(_replica.Start);
            _started.TrySetResult();
        }
        finally
        {
            _starting.Release();
        }
    }

    /// <summary>Why the log can't be used any more, such as a full disk; null: it can.</summary>
    public string? Fault => _running is not { } running
        ? _openFault
        : running.Log.WaitForApplyAsync(0) is { IsFaulted: true } failed ? failed.AsTask().Exception!.GetBaseException().Message : null;

    /// <summary>Reads the log again after a fault.</summary>
    public async Task RestartAsync(CancellationToken cancellationToken)
    {
        if (Fault is { } fault)
        {
            _lastFault = new SeenFault(fault, _log.Time.GetTimestamp());
            await DisposeAsync().ConfigureAwait(false);
        }

        await StartAsync(null, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits until this server leads and has applied all that was committed before.</summary>
    public async Task<RaftLeadership> WaitForLeadershipAsync(CancellationToken cancellationToken)
    {
        await _started.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        var (cluster, log, _, _, _, _) = Current;
        while (true)
        {
            var lost = await cluster.WaitForLeadershipAsync(cancellationToken).ConfigureAwait(false);
            var term = log.ElectedTerm;
            if (!lost.IsCancellationRequested)
                return new RaftLeadership(term, lost);

            // The library forgets the leadership a moment after it has ended.
            await Task.Delay(TimeSpan.FromMilliseconds(10), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Stores a row on a majority of the servers.</summary>
    /// <returns>Its number; null: another server has written since.</returns>
    /// <exception cref="NotLeaderException">The leadership is over. Nobody knows whether the row was stored.</exception>
    public async Task<long?> AppendAsync(LogBatch batch, RaftLeadership leadership)
    {
        var running = Current;
        var (entry, outcome) = running.Region.Expect(batch);
        Interlocked.Increment(ref _appends);
        try
        {
            running.Announcer.Cancel();
            await running.Cluster.ReplicateAsync(new BinaryLogEntry { Term = leadership.Term, Content = entry }, leadership.Lost).ConfigureAwait(false);
            running.Announcer.Schedule();
        }
        finally
        {
            Interlocked.Decrement(ref _appends);
        }

        // Another leader's entry may have taken this one's place in the log: only the state machine knows which one it got.
        if (!outcome.IsCompleted)
            throw new NotLeaderException();
        var row = await outcome.ConfigureAwait(false);
        if (row is { } stored)
            Record(running.Witness, stored, batch);
        return row;
    }

    /// <summary>Other servers would notice that this one has lost entries. One that has none records them.</summary>
    private void Record(LogWitness? witness, long row, LogBatch batch)
    {
        try
        {
            witness?.Record(_log.LogPersistenceId, row, batch, _log.Time.GetUtcNow());
        }
        catch (IOException e)
        {
            _logger.LogWarning("The last stored index cannot be recorded: {Reason}. Data loss would be detected less precisely", e.Message);
        }
    }

    /// <summary>Makes sure, by asking a majority, that no other server leads.</summary>
    /// <exception cref="NotLeaderException">This server does not lead.</exception>
    public Task ConfirmLeadershipAsync(CancellationToken cancellationToken) => Current.Cluster.ForceReplicationAsync(cancellationToken).AsTask();

    /// <summary>Hands the leadership over, and leads no more until <see cref="ResumeAsync"/>; it goes on storing entries.</summary>
    public async Task StandByAsync(CancellationToken cancellationToken)
    {
        if (_running is { } running)
            await running.Cluster.EnableStandbyModeAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>This server may lead again.</summary>
    public async Task ResumeAsync(CancellationToken cancellationToken)
    {
        if (_running is { } running)
            await running.Cluster.RevertToNormalModeAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Adds a server that runs without members. Only the leader can.</summary>
    /// <returns>False: it does not keep up yet, or is a member.</returns>
    public Task<bool> AddAsync(string address, CancellationToken cancellationToken) => Current.Cluster.AddMemberAsync(RaftMembers.Parse(address), cancellationToken);

    /// <summary>Removes a server. Only the leader can.</summary>
    /// <returns>False: it is no member.</returns>
    public Task<bool> RemoveAsync(string address, CancellationToken cancellationToken) => Current.Cluster.RemoveMemberAsync(RaftMembers.Parse(address), cancellationToken);

    /// <inheritdoc cref="RaftRules.HasDiverged"/>
    public bool HasDivergedFrom(IReadOnlyCollection<RaftStatus> others) => RaftRules.HasDiverged(Status, _replica.State, others);

    /// <summary>Stops taking part, also after a restart. The log stays, because it has the only copy of acknowledged changes.</summary>
    public async Task WithdrawAsync()
    {
        await DisposeAsync().ConfigureAwait(false);
        AtomicFile.Write(DivergedFile, "");
    }

    /// <summary>This server no longer belongs to the region: when it starts again, it is a new one. What it had stays beside.</summary>
    public async Task ForgetAsync()
    {
        await DisposeAsync().ConfigureAwait(false);
        SetAside("left");
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _running, null) is { } running)
            await CloseAsync(running).ConfigureAwait(false);
    }

    /// <summary>Renames the folder of the log, and deletes older ones that were renamed.</summary>
    private string SetAside(string reason)
    {
        var aside = $"{_folder}-{reason}-{_log.Time.GetUtcNow():yyyyMMddHHmmss}";
        Directory.Move(_folder, aside);
        _hasLog = false;
        foreach (var old in RaftRules.Outdated(Directory.GetDirectories(Path.GetDirectoryName(_folder)!)))
            Directory.Delete(old, recursive: true);
        return aside;
    }

    /// <exception cref="StorageException">Nobody knows who the members are.</exception>
    private async Task CheckMembersAsync(CancellationToken cancellationToken)
    {
        if (File.Exists(AloneFile) || !File.Exists(MembersFile))
            return;
        using var stored = new RaftMembers(MembersFile);
        if (await stored.CountAsync(cancellationToken).ConfigureAwait(false) is null)
        {
            throw new StorageException(
                $"""
                The list of the region's servers in {MembersFile} is damaged. Choose one:
                  - If the region has other servers: move {_folder} away, and start again. This server gets everything from them.
                  - If it has none: create the empty file {AloneFile}, and start again. This server continues with what it has.
                """);
        }
    }

    private static async Task CloseAsync(Running running)
    {
        running.Announcer.Dispose();
        running.Requests.Dispose();
        await running.Cluster.StopAsync(CancellationToken.None).ConfigureAwait(false);
        await running.Cluster.DisposeAsync().ConfigureAwait(false);
        await running.Log.DisposeAsync().ConfigureAwait(false);
        await running.Region.DisposeAsync().ConfigureAwait(false);
        running.Members.Dispose();
        running.Witness?.Dispose();
    }

    /// <exception cref="StorageException">The checkpoint is damaged.</exception>
    private DurableLog OpenLog(RegionStateMachine region)
    {
        var folder = Path.Combine(_folder, "log");
        var checkpoint = Path.Combine(folder, "checkpoint");
        var options = new WriteAheadLog.Options
        {
            Location = folder,
            ChunkSize = LogChunks.ChooseSize(folder, _options.Storage.SavesMemory),
            MemoryManagement = WriteAheadLog.MemoryManagementStrategy.PrivateMemory,
            HashAlgorithm = WriteAheadLog.IntegrityHashAlgorithm.XxHash3,
        };
        try
        {
            DurableLog.ValidateCheckpoint(checkpoint);
            return new DurableLog(options, region);
        }
        catch (Exception e) when (e is IntegrityException or InvalidDataException or ArgumentOutOfRangeException or OverflowException)
        {
            throw new StorageException($"The Raft checkpoint {checkpoint} is damaged, or does not match the log: {e.Message.TrimEnd('.')}.", e);
        }
    }

    private async Task<Running> OpenAsync(IReadOnlyCollection<string>? first, bool hasOthers, CancellationToken cancellationToken)
    {
        var members = new RaftMembers(MembersFile);
        if (first is not null)
            await members.BeginAsync(first, 0, cancellationToken).ConfigureAwait(false);

        var snapshots = new SnapshotFolder(Path.Combine(_folder, SnapshotsFolder));
        string? damaged = null;
        var start = snapshots.LoadLatest(damage =>
        {
            damaged ??= damage;
            _logger.LogWarning("A snapshot of the region's state cannot be used. {Damage}", damage);
        });
        var region = new RegionStateMachine(_replica, snapshots, members, start, snapshot => SnapshotWanted?.Invoke(snapshot), _log, _logger);
        DurableLog log;
        try
        {
            log = OpenLog(region);
        }
        catch
        {
            await region.DisposeAsync().ConfigureAwait(false);
            members.Dispose();
            throw;
        }

        var isAlone = File.Exists(AloneFile);
        if (isAlone)
        {
            IPersistentState state = log;
            await state.UpdateTermAsync(state.Term + 1, resetLastVote: true, cancellationToken).ConfigureAwait(false);
            File.Delete(MembersFile);
            await members.BeginAsync([Address], log.LastEntryIndex, cancellationToken).ConfigureAwait(false);
            _logger.LogWarning("Server {Name} is now the only member of region {Region}. Others can join it", _options.Name, _options.Region);
        }

        region.StartApplying();
        var cluster = new RaftCluster(new RaftCluster.TcpConfiguration(new IPEndPoint(IPAddress.Parse(_options.BindAddress), _options.RaftPort))
        {
            PublicEndPoint = RaftMembers.Parse(Address),
            ConfigurationStorage = members,
            ColdStart = false,

            // A server leads only while its actor system is there (ResumeAsync): nobody would reach it otherwise.
            Standby = true,
            LowerElectionTimeout = MinElectionMilliseconds,
            UpperElectionTimeout = MaxElectionMilliseconds,
            RequestTimeout = RequestTimeout,
            ConnectTimeout = ElectionRequests.ConnectTimeout,
            LoggerFactory = new RaftLoggers(_loggers),
            SslOptions = _options.Tls is { Options.Rpc: true } tls ? new RaftTls(tls) : null,
        })
        {
            AuditTrail = log,
        };
        var witness = hasOthers ? null : LogWitness.Open(new StorageOptions { Kind = StorageKind.Raft }, _options.DataDir);
        var running = new Running(cluster, log, region, members, new ElectionRequests(cluster, RequestTimeout, _log.Time), witness)
        {
            Announcer = new CommitAnnouncer(cluster, _log.Time),
        };
        try
        {
            await cluster.StartAsync(cancellationToken).ConfigureAwait(false);
            if (start is null && first is null && (damaged is not null || !hasOthers))
            {
                // The log alone may have everything, from the first entry on.
                await log.WaitForApplyAsync(log.LastCommittedEntryIndex, cancellationToken).ConfigureAwait(false);
                if (region.Index == 0)
                    throw new InvalidDataException(damaged ?? "the region's state is missing");
            }

            if (StorageCheck.MissingEnd(running.Witness?.Read(), _log.LogPersistenceId, log.LastEntryIndex, region.Index) is { } missing)
                throw new InvalidDataException($"{missing}. To continue with the remaining data, start once with -accept-data-loss");

            // Only now: a start that fails is tried again in the same way.
            if (isAlone)
                File.Delete(AloneFile);
            return running;
        }
        catch (Exception e)
        {
            // A full disk or an entry of a newer version also ends here: then the log is as it should be.
            await CloseAsync(running).ConfigureAwait(false);
            if (e.GetBaseException() is WriteAheadLog.HashMismatchException or WriteAheadLog.MissingPageException or InvalidDataException)
                throw new StorageException($"The replicated log in {_folder} is damaged: {e.GetBaseException().Message}.", e);
            throw;
        }
    }
}
