using System.Text.Json;
using Actors.Client.Allocations;
using Actors.Client.Consul;
using Actors.Client.Devices;
using Actors.Client.Fingerprints;
using Actors.Client.Hosting;
using Actors.Client.Leftovers;
using Actors.Client.Link;
using Actors.Client.Reachability;
using Actors.Client.Services;
using Actors.Client.State;
using Actors.Client.Streams;
using Actors.Client.Tasks;
using Actors.Client.Usage;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Serialization;
using Actors.Machine;
using Akka.Actor;
using Akka.Event;
using Google.Protobuf;

namespace Actors.Client.Agent;

/// <summary>The root of the client: registers the node, converges to the desired set, tells the servers what is.</summary>
internal sealed partial class AgentActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan SilenceInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FingerprintWithin = TimeSpan.FromSeconds(5);

    // Looking through all processes of the machine waits until the tasks that run are found again.
    private static readonly TimeSpan FirstLeftovers = TimeSpan.FromSeconds(3);

    private readonly ClientContext _context;
    private readonly ClientStatus _status;
    private readonly HostStatistics _host;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _life = new();
    private string? _storedVaultVersion;
    private readonly NodeFacts _facts;
    private readonly NetworkFingerprint _networks;
    private readonly Dictionary<AllocationId, AllocationEntry> _allocations = [];
    private readonly AllocationFootprints _footprints;
    private readonly JobsTold _jobs = new();
    private readonly FollowedHistory _history;
    private readonly IActorRef _link;
    private readonly IActorRef _reports;
    private readonly IActorRef _usage;
    private readonly IActorRef _services;
    private readonly IActorRef _networkWatch;
    private readonly List<IActorRef> _waitForEmpty = [];
    private bool _leaving;
    private IReadOnlyList<AllocationRecord> _remembered;
    private string _region = "global";
    private bool _connected;
    private bool _changedSinceHello;
    private DateTimeOffset? _silentSince;
    private bool _told;
    private Task _looking = Task.CompletedTask;
    private readonly LeftoverCollector _leftovers;
    private readonly HashSet<AllocationId> _leftoversGoing = [];
    private HashSet<AllocationId> _listed = [];
    private IReadOnlyList<string> _deletedVolumes = [];
    private Task _volumeLook = Task.CompletedTask;

    public AgentActor(ClientContext context, ClientStatus status, string secret, StreamService streams, HostStatistics host, IReadOnlyList<AllocationRecord> remembered)
    {
        (_context, _status, _host, _remembered) = (context, status, host, remembered);
        _leftovers = new LeftoverCollector(context, status.NodeId!.Value, context.Directories.Root);
        _networks = new NetworkFingerprint(context.Options.Networks);
        _footprints = new AllocationFootprints(context.Directories.PathOf);
        _history = FollowedHistory.OfAllocations(context.Store);
        _instance = MachineInstance.Read(context.Store, context.Options.DataDir);
        _facts = new NodeFacts(status.NodeId!.Value, secret, _instance.Id, context.Options, context.Volumes, context.Csi.Records, context.Metadata, context.Drivers.Count)
        {
            KeptFiles = context.KeptFiles,
        };
        _link = Context.ActorOf(Props.Create(() => new LinkActor(context.Options, streams, context.Time)), "link");
        _reports = Context.ActorOf(Props.Create(() => new ReportActor(_link, context.Store)), "reports");
        _usage = Context.ActorOf(Props.Create(() => new UsageReporter(context, status, _link)), "usage");
        var hasProxy = context.Proxy is not null;
        var hasIngress = hasProxy && context.Options.Services.Ingress.Enabled;
        _services = context.Options.Services.Enabled ? Context.ActorOf(Props.Create(() => new ServiceFollowerActor(context.Services, _link, hasProxy, hasIngress)), "services") : ActorRefs.Nobody;
        _networkWatch = Context.ActorOf(Props.Create(() => new NetworkWatchActor(context, status.NodeId!.Value)), "network");
        _facts.Take(NetworkWatchActor.Describe(context));
        _facts.Take(context.Devices.Describe());
        Context.ActorOf(Props.Create(() => new DeviceWatchActor(context.Devices, context.Options.FingerprintInterval, context.Time)), "devices");
        if (context.Vault is not null) _facts.Take(new VaultFound(context.Store.ReadFact(VaultFact)));
        streams.Agent = Self;
        var self = Self;
        context.Proxy?.Findings.Follow(attributes => self.Tell(new IngressFound(attributes)));
        context.Csi.Records.OnChange = () => self.Tell(new VolumesChanged());
        context.KeptFiles.OnChange = () => self.Tell(new VolumesChanged());

        ReceiveCopyMessages();
        Receive<HostFound>(found => { _facts.Take(found.Facts); _host.MhzPerCore = (double)found.Facts.CpuMhz / found.Facts.Cores; Compose(); });
        Receive<HostNotFound>(failed => { _log.Error(failed.Cause, "Cannot fingerprint this machine"); _status.Failed(failed.Cause); });
        Receive<CloudFound>(found => { _facts.Take(found.Attributes); Compose(); });
        Receive<VaultFound>(OnVault);
        Receive<ConsulFingerprintDue>(_ => FingerprintConsul());
        Receive<NetworkFound>(found => { _facts.Take(found); Compose(); });
        Receive<DevicesFound>(found => { _facts.Take(found); Compose(); });
        Receive<IngressFound>(found => { _facts.Take(found); Compose(); });
        Receive<ClockCompared>(compared => { _facts.Take(compared.Offset); Compose(); });
        Receive<DriverFound>(OnDriver);
        Receive<StorageTested>(OnStorageTested);
        Receive<FingerprintDeadline>(_ => Compose(waitForDrivers: false));
        Receive<FingerprintDue>(_ => { LookAtHost(); LookAtVolumes(); AskVault(); });
        Receive<VolumesChanged>(_ => Compose());
        Receive<WritersMayStart>(_ => ReleaseWriters());
        Receive<MetadataChanged>(_ => Compose());
        Receive<LinkUp>(_ => SayHello());
        Receive<LinkDown>(_ => { Restore(); _connected = false; _status.ConnectedServer = ""; _reports.Tell(new ServersReachable(false)); CountSilence(); });
        Receive<UsageWanted>(_usage.Forward);
        Receive<SilenceDue>(_ => StopCutOff());
        Receive<LinkFrame>(frame => OnFrame(frame.Frame));
        Receive<AllocationChanged>(OnChanged);
        Receive<AllocationRemoved>(OnRemoved);
        Receive<EndDelivered>(OnEndDelivered);
        Receive<CollectDue>(_ => Collect());
        Receive<LeftoversDue>(_ => LookForLeftovers());
        Receive<CompareDue>(_ => { if (_connected) SayHello(); });
        Receive<LeftoversFound>(RemoveLeftovers);
        Receive<LeftoverRemoved>(OnLeftoverRemoved);
        Receive<CollectNow>(now => { Ended().Where(e => now.Allocation is null || e.Id == now.Allocation).ToList().ForEach(e => Remove(e.Id)); Sender.Tell(Done.Instance); });
        Receive<RemoveEverything>(_ => RemoveAll());
        Receive<AnnounceShutdown>(_ => { _facts.MarkShuttingDown(); Compose(); });
        Receive<StopForShutdown>(StopInOrder);
        Receive<Status.Failure>(failure => _log.Warning("Background work failed: {Problem}", failure.Cause.Message));
        Receive<Done>(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        CountSilence();
        LookAtHost();
        AskCloudAsync(_context.Options.CloudMetadata, _life.Token).PipeTo(Self, success: found => new CloudFound(found));
        AskVault();
        FingerprintConsul();
        StartStorageTest();
        foreach (var driver in _context.Drivers.Values)
            DriverWatch.Begin(driver, _context.Options, Self, _life.Token);
        Timers.StartSingleTimer(nameof(FingerprintDeadline), new FingerprintDeadline(), FingerprintWithin);
        Timers.StartPeriodicTimer(nameof(FingerprintDue), new FingerprintDue(), _context.Options.FingerprintInterval);
        Timers.StartPeriodicTimer(nameof(CollectDue), new CollectDue(), _context.Options.CollectInterval);
        Timers.StartPeriodicTimer(nameof(LeftoversDue), new LeftoversDue(), _context.Options.LeftoverInterval);
        Timers.StartPeriodicTimer(nameof(CompareDue), new CompareDue(), _context.Options.LeftoverInterval);
    }

    protected override void PostStop() => _life.Cancel();

    private static async Task<IReadOnlyDictionary<string, string>> AskCloudAsync(string endpoint, CancellationToken cancellationToken)
    {
        using var cloud = new CloudFingerprint(endpoint, CloudFingerprint.Soon);
        return await cloud.TakeAsync(cancellationToken).ConfigureAwait(false);
    }

    private string VaultFact => $"vault_version {_context.Options.Vault.Address}";

    private void AskVault() => _context.Vault?.FindVersionAsync(_life.Token).PipeTo(Self, success: version => new VaultFound(version));

    // The version is stored, so that an agent that restarts while Vault is down still takes its tasks.
    private void OnVault(VaultFound found)
    {
        if (found.Version is { } version && version != _storedVaultVersion)
        {
            _storedVaultVersion = version;
            _context.Store.SaveFactAsync(VaultFact, version).PipeTo(Self);
        }

        _facts.Take(found);
        Compose();
    }

    private void FingerprintConsul()
    {
        if (_context.Consul is not { } consul) return;
        if (_facts.TakeConsul(consul.Fingerprint())) Compose();
        Timers.StartSingleTimer(nameof(ConsulFingerprintDue), new ConsulFingerprintDue(), NodeConsul.SyncInterval);
    }

    private void LookAtVolumes()
    {
        if (!_volumeLook.IsCompleted) return;

        // A node that was off for long may have a stage that the servers are about to activate.
        var (volumes, mayRemove) = (_context.Volumes, _connected);
        var empty = _facts.EmptyVolumes;
        _volumeLook = Task.Run(() =>
        {
            if (mayRemove) volumes.Directories.RemoveExpired();
            volumes.Survey();
            empty.Find();
            volumes.TrimSpools();
        });
        _volumeLook.PipeTo(Self, success: () => new VolumesChanged(), failure: e => new Status.Failure(e));
    }

    private void LookAtHost()
    {
        if (!_looking.IsCompleted) return;
        var (options, live) = (_context.Options, _allocations.Values.Where(entry => entry.EndedAt is null).Select(entry => entry.Allocation).ToList());
        var looking = Task.Run(() => HostFingerprint.TakeAsync(options, _networks, _footprints, live, _context.Firewall.Mesh.Address, _life.Token));
        _looking = looking;
        looking.PipeTo(Self, success: facts => new HostFound(facts), failure: e => new HostNotFound(e));
    }

    // The disk is real, whatever clock the rest of the client has.
    private void StartStorageTest()
    {
        var self = Self;
        var test = new StorageTest(() => StorageTest.FindFault(_context.OwnDirectories, StorageTest.EngineDirectoriesOf(_status.Node)), TimeProvider.System);
        _ = test.RunAsync(fault => self.Tell(new StorageTested(fault)), _life.Token);
    }

    private void OnStorageTested(StorageTested tested)
    {
        if (tested.Fault is null) _log.Info("This node can write to its disks again");
        else _log.Error("This node cannot write to its disk, and takes no new work: {Fault}", tested.Fault);
        _facts.Take(tested);
        Compose();
    }

    private void OnDriver(DriverFound found)
    {
        var changed = _facts.Take(found.Driver, found.Found, _context.Time.GetUtcNow());
        if (changed && _facts.Node is not null) _log.Info("Driver {Driver}: {Health}", found.Driver, found.Found.Description);
        Compose();
    }

    private void Compose(bool waitForDrivers = true)
    {
        var first = _facts.Node is null;
        if (!_facts.Compose(waitForDrivers)) return;
        (_status.Node, _changedSinceHello) = (_facts.Node, true);
        if (first)
        {
            RestoreUnlessCopied();
            _link.Tell(new ConnectLink());
        }
        else if (_connected)
        {
            SayHello();
        }
    }

    private void Restore()
    {
        _context.Firewall.Mesh.AllowStart();
        if (_context.Firewall.Mesh.IsEnabled) _networkWatch.Tell(new NetworkChanged());
        if (_remembered.Count == 0) return;

        // All of them first: what waits must find what it waits for.
        foreach (var record in _remembered) _context.Claims.Add(ResourceClaim.Of(record.Allocation, record.Job, started: record.Tasks.Count > 0));
        foreach (var record in _remembered)
        {
            _jobs.Remember(record.Allocation, record.Job);
            Run(record.Allocation, record.Job, record);
        }

        _remembered = [];
        Timers.StartSingleTimer(nameof(WritersMayStart), new WritersMayStart(), _context.Options.VolumeStartWait);

        // The first look did not wait for their files to be counted.
        LookAtHost();
    }

    private void ReleaseWriters()
    {
        Timers.Cancel(nameof(WritersMayStart));
        foreach (var entry in _allocations.Values) entry.Runner.Tell(new WritersMayStart());
    }

    private void SayHello()
    {
        if (_facts.Node is not { } node) return;
        var hello = new Hello
        {
            NodeJson = ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(node, ContractsJson.Default.Node)),

            ReadsCompressedJobs = true,
            FollowsNodeAddresses = true,
            AsksForFirewallDefault = _context.Firewall.Mode.IsUndecided || _context.StrictContainers.IsUndecided,
            IsCopy = _isCopy,
            HistoryMark = _history.Mark,

            // What the servers list and is not here can't be told as removed: then a full set is needed.
            Resumes = _told && _listed.All(_allocations.ContainsKey),
        };
        foreach (var (id, entry) in _allocations) hello.KnownAllocations.Add(id.ToString(), entry.Allocation.AllocModifyIndex);
        foreach (var record in _remembered) hello.KnownAllocations.Add(record.Allocation.Id.ToString(), record.Allocation.AllocModifyIndex);

        // A node without allocations may join any history.
        if (hello.KnownAllocations.Count == 0) _context.Variables.History.FollowAsync("").PipeTo(Self);
        hello.VariablesMark = _context.Variables.History.Mark;
        _link.Tell(new SendFrame(new ClientFrame { Hello = hello }));
        _changedSinceHello = false;
    }

    private void OnFrame(ServerFrame frame)
    {
        switch (frame.BodyCase)
        {
            case ServerFrame.BodyOneofCase.Welcome:
                (_connected, _region, _status.ConnectedServer, _status.Servers) = (true, frame.Welcome.Region, frame.Welcome.ServerName, [.. frame.Welcome.Servers]);
                ConfirmInstance();
                _status.LastHeartbeat = _context.Time.GetUtcNow();
                _context.Firewall.Mode.DecideAsync(frame.Welcome.FirewallIsDefault).PipeTo(Self);
                _context.StrictContainers.DecideAsync(frame.Welcome.StrictIsDefault).PipeTo(Self);
                _status.BecameReady();
                _silentSince = null;
                Timers.Cancel(nameof(SilenceDue));
                _reports.Tell(new ServersReachable(true));
                _services.Tell(new ServerWelcomed());
                _deletedVolumes = [.. frame.Welcome.DeletedVolumes];
                RemoveDeletedVolumes();

                // Registering can take seconds, in which a slow driver may have answered.
                if (_changedSinceHello) SayHello();
                break;
            case ServerFrame.BodyOneofCase.Desired:
                Converge(frame.Desired);
                break;
            case ServerFrame.BodyOneofCase.Services:
                _services.Tell(frame.Services);
                break;
            case ServerFrame.BodyOneofCase.OtherServices:
                _services.Tell(frame.OtherServices);
                break;
            case ServerFrame.BodyOneofCase.Certificates:
                _context.Proxy?.Take(frame.Certificates);
                break;
            case ServerFrame.BodyOneofCase.Claims:
                _context.Proxy?.Take(frame.Claims);
                _usage.Tell(frame.Claims);
                break;
            case ServerFrame.BodyOneofCase.NodeAddresses:
                _networkWatch.Tell(frame.NodeAddresses);
                break;
            case ServerFrame.BodyOneofCase.ReportsAck:
                _reports.Tell(frame.ReportsAck);
                break;
        }
    }

    private void CountSilence()
    {
        if (_silentSince is not null) return;
        _silentSince = _context.Time.GetUtcNow();
        Timers.StartPeriodicTimer(nameof(SilenceDue), new SilenceDue(), SilenceInterval);
    }

    /// <summary>The servers rely on it: after <c>stop_on_client_after</c> they place the same elsewhere.</summary>
    private void StopCutOff()
    {
        foreach (var entry in _allocations.Values.Where(e => e.EndedAt is null))
        {
            var limit = _jobs.Of(entry.Allocation)?.TaskGroups.FirstOrDefault(g => g.Name == entry.Allocation.TaskGroup)?.Disconnect?.StopOnClientAfter;
            if (limit is { } after && _context.Time.GetUtcNow() - _silentSince >= after) entry.Runner.Tell(new StopCutOff(after));
        }
    }

    /// <summary>Removes what the servers deleted without this node. What is in use still is tried again when allocations are collected.</summary>
    private void RemoveDeletedVolumes()
    {
        foreach (var id in _deletedVolumes)
        {
            _log.Info("Volume {VolumeId} was deleted while this node could not remove it. Its files are kept for 7 days", id);
            _context.Volumes.DeleteAsync(id, destroyed: null, _life.Token)
                .PipeTo(Self, success: () => new VolumesChanged(), failure: e => new Status.Failure(e));
        }
    }

    private void Converge(Desired desired)
    {
        // What it is told to begin while it removes everything would outlive it.
        if (_leaving || _isCopy) return;
        _history.FollowAsync(desired.HistoryMark).PipeTo(Self);
        if (desired.Confinement is { } confinement)
        {
            _context.Confinement.TakeAsync(confinement).PipeTo(Self);
            _networkWatch.Tell(new NetworkChanged());
        }

        try
        {
            _jobs.Take(desired);
            var changes = DesiredChanges.Of(_allocations.ToDictionary(a => a.Key, a => a.Value.Allocation.AllocModifyIndex), desired);
            foreach (var id in changes.Remove) Remove(id);
            var first = desired.Full && !_told;
            _told |= desired.Full;
            if (desired.Full) _listed = [.. desired.Allocations.Select(a => AllocationId.Parse(a.Id))];
            foreach (var id in desired.Removed) _listed.Remove(AllocationId.Parse(id));
            // What stops comes before what takes its place.
            foreach (var (allocation, trace) in changes.Take.Select(wanted => (JsonSerializer.Deserialize(wanted.AllocationJson.Span, ContractsJson.Default.Allocation)!, wanted.Traceparent)).OrderByDescending(a => a.Item1.ServerTerminal))
                Take(allocation, trace);
            if (desired.Full || desired.Removed.Count > 0) ForgetJobs();
            if (!first) return;
            ReleaseWriters();
            Timers.StartSingleTimer(nameof(FirstLeftovers), new LeftoversDue(), FirstLeftovers);
        }
        catch (Exception e) when (e is JsonException or FormatException)
        {
            _log.Error(e, "Cannot read the allocations that the servers sent");
        }
    }

    private void Take(Allocation allocation, string trace)
    {
        if (_jobs.Of(allocation) is not { } job)
        {
            _log.Error("The servers sent allocation {AllocationId} without version {Version} of its job {JobId}", allocation.Id, allocation.JobVersion, allocation.JobId);
            return;
        }

        if (_allocations.TryGetValue(allocation.Id, out var entry))
        {
            _allocations[allocation.Id] = entry with { Allocation = allocation };
            if (allocation.ServerTerminal) _context.Claims.Leave(allocation.Id, isPreempted: allocation.PreemptedBy is not null);
            entry.Runner.Tell(new UpdateAllocation(allocation, job));
            _reports.Tell(new CompareReport(allocation.Id, allocation.ClientStatus));
        }
        else if (!allocation.ClientTerminal)
        {
            Run(allocation, job, remembered: null, trace);
        }
        else
        {
            // Over, and not remembered here: whatever is left of it may go.
            _listed.Remove(allocation.Id);
        }
    }

    private void Run(Allocation allocation, Job job, AllocationRecord? remembered, string trace = "")
    {
        _context.Claims.Add(ResourceClaim.Of(allocation, job, started: false));
        var origin = new AllocationOrigin(allocation, job, _facts.Node!, _region, remembered) { Traceparent = trace };
        var runner = Context.ActorOf(Props.Create(() => new AllocationRunner(_context, origin)));
        _allocations[allocation.Id] = new AllocationEntry(runner, allocation, EndedAt: null, IsEndKnown: false, Removing: false);
        if (remembered?.Acknowledged is { } delivered) _reports.Tell(new RestoreReport(delivered));
        _status.Allocations = _allocations.Count;
    }

    private void OnChanged(AllocationChanged changed)
    {
        if (!_allocations.TryGetValue(changed.Report.AllocationId, out var entry)) return;
        _allocations[changed.Report.AllocationId] = changed.Terminal ? entry with { EndedAt = entry.EndedAt ?? changed.Report.At } : entry with { EndedAt = null, IsEndKnown = false };
        _reports.Tell(new SendReport(changed.Report));
    }

    private void OnEndDelivered(EndDelivered delivered)
    {
        if (_allocations.TryGetValue(delivered.Allocation, out var entry) && entry.EndedAt <= delivered.At)
            _allocations[delivered.Allocation] = entry with { IsEndKnown = true };
    }

    /// <summary>Not before the servers have said what should be here: what this agent forgot may be wanted all the same.</summary>
    private void LookForLeftovers()
    {
        // It reads files of every process of the machine.
        if (_told) Task.Run(() => _leftovers.FindAsync(_life.Token)).PipeTo(Self, success: found => new LeftoversFound(found), failure: e => new Status.Failure(e));
    }

    private void RemoveLeftovers(LeftoversFound found)
    {
        foreach (var id in found.Allocations.Where(id => !_allocations.ContainsKey(id) && !_listed.Contains(id) && _leftoversGoing.Add(id)))
        {
            _log.Warning("Removing the remains of allocation {AllocationId}, which the servers do not know", id);
            _leftovers.RemoveAsync(id, _life.Token).PipeTo(Self, success: () => new LeftoverRemoved(id, null), failure: e => new LeftoverRemoved(id, e.Message));
        }
    }

    private void OnLeftoverRemoved(LeftoverRemoved removed)
    {
        _leftoversGoing.Remove(removed.Allocation);
        if (removed.Problem is { } problem) _log.Warning("Cannot remove the remains of allocation {AllocationId}: {Problem}", removed.Allocation, problem);
    }

    private void Collect()
    {
        Task.Run(_context.KeptLogs.Prune).PipeTo(Self, success: () => Done.Instance, failure: e => new Status.Failure(e));
        Task.Run(_context.KeptFiles.PruneAsync).PipeTo(Self, success: () => Done.Instance, failure: e => new Status.Failure(e));
        var use = ThisMachine.Facts.UseOf(_context.Directories.Root);
        var chosen = AllocationCollection.Choose(
            Ended(), _context.Options.CollectMaxAllocations, _context.Options.CollectMaxAge,
            isFull: use.Space >= _context.Options.CollectDiskUsage || use.Inodes >= _context.Options.CollectInodeUsage, _context.Time.GetUtcNow());
        foreach (var id in chosen) Remove(id);
        RemoveDeletedVolumes();
    }

    /// <summary>Allocations that ended, and that the servers know to have ended.</summary>
    private List<EndedAllocation> Ended() => [.. _allocations
        .Where(a => a.Value is { EndedAt: not null, Removing: false, IsEndKnown: true })
        .Select(a => new EndedAllocation(a.Key, a.Value.EndedAt!.Value))];

    private void Remove(AllocationId id, bool keepLogs = true)
    {
        if (!_allocations.TryGetValue(id, out var entry) || entry.Removing) return;
        _allocations[id] = entry with { Removing = true };
        _context.Claims.Leave(id);
        entry.Runner.Tell(new RemoveAllocation(keepLogs));
    }

    private void OnRemoved(AllocationRemoved removed)
    {
        _context.Claims.Release(removed.Id);
        _context.Consul?.Registrar.Remove(removed.Id);
        if (_allocations.Remove(removed.Id)) ForgetJobs();
        _reports.Tell(new ForgetReports(removed.Id));
        _status.Allocations = _allocations.Count;
        if (_waitForEmpty.Count > 0) RemoveNextWave();
    }

    private void ForgetJobs() => _jobs.Forget(_allocations.Values.Select(a => a.Allocation));

    private void RemoveAll()
    {
        if (_facts.Node is not null) Restore();
        _leaving = true;
        _waitForEmpty.Add(Sender);
        RemoveNextWave();
    }

    // Storage plugins go last, because they unmount the volumes of the others.
    private void RemoveNextWave()
    {
        var users = _allocations.Values.Select(entry => entry.Allocation).Where(found => !ShutdownOrder.IsStoragePlugin(_jobs.Of(found), found.TaskGroup));
        var wave = users.Select(found => found.Id).ToList();
        foreach (var id in wave.Count > 0 ? wave : [.. _allocations.Keys]) Remove(id, keepLogs: false);
        TellIfEmpty();
    }

    private void StopInOrder(StopForShutdown stop)
    {
        if (_facts.Node is not null) Restore();
        _leaving = true;
        var waves = _allocations.Values.GroupBy(entry => ShutdownOrder.RankOf(_jobs.Of(entry.Allocation), entry.Allocation.TaskGroup), entry => entry.Runner)
            .OrderByDescending(wave => wave.Key).ToList();
        StopAsync(_life.Token).PipeTo(Sender, Self, () => Done.Instance);

        async Task StopAsync(CancellationToken cancellation)
        {
            foreach (var wave in waves)
                await Task.WhenAll(wave.Select(runner => StopOneAsync(runner, cancellation))).ConfigureAwait(false);
        }

        // The actor of an allocation that is being removed may end without an answer.
        Task StopOneAsync(IActorRef runner, CancellationToken cancellation) =>
            Task.WhenAny(runner.Ask<Done>(stop, Timeout.InfiniteTimeSpan, cancellation), runner.WatchAsync(cancellation));
    }

    private void TellIfEmpty()
    {
        if (_allocations.Count > 0) return;
        foreach (var waiting in _waitForEmpty) waiting.Tell(Done.Instance);
        _waitForEmpty.Clear();
    }
}
