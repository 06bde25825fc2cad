using Actors.Ingress.Leases;

namespace Actors.Simulation;

[Flags]
internal enum Outage
{
    None = 0,
    Power = 1,
    Network = 2,

    /// <summary>The agent is stopped, while the machine, its proxy and its containers run.</summary>
    Agent = 4,
    Engine = 8,

    /// <summary>Writers crash and cannot start. The agent says so, and keeps only its leases up to date, but can neither stop a task nor report one.</summary>
    FullDisk = 16,

    /// <summary>The same, but the agent cannot store its leases either.</summary>
    ReadOnlyDisk = 32,

    /// <summary>PostgreSQL crashes and cannot start on this machine, for a reason that the node does not know.</summary>
    Database = 64,

    /// <summary>The same for the web service.</summary>
    Web = 128,

    /// <summary>The storage plugin does not answer.</summary>
    Plugin = 256,
}

/// <summary>A machine with its agent. The other parts of this class have its tasks, volumes and standbys.</summary>
internal sealed partial class ModelNode(World world, int number, string folder)
{
    private readonly List<Outage> _outages = [];
    private CancellationTokenSource _link = new();
    private TimeSpan _bootedAt;
    private DateTimeOffset _engineChangedAt;
    private bool _mustRegister = true;
    private Leader? _registeredWith;

    public NodeId Id { get; } = NodeId.Parse($"0000000{number}-0000-4000-8000-000000000000");

    public string Name => $"n{number}";

    public string Address { get; } = $"192.0.2.{number}";

    public bool IsHealthy => _outages.Count == 0;

    public bool CanWriteToDisk => !Has(Outage.FullDisk | Outage.ReadOnlyDisk);

    public bool HasAgent => !Has(Outage.Power | Outage.Agent);

    public bool IsReachable => HasAgent && !Has(Outage.Network);

    public bool IsRegistered => !_mustRegister && _registeredWith == world.Leader;

    /// <summary>Cancelled when the agent loses its connections.</summary>
    public CancellationToken Link => _link.Token;

    private CsiNode? Csi => world.Csi?.NodeOf(this);

    private BootClock Clock => new($"boot-{_bootedAt.Ticks}", () => 10 + (long)(world.Time.Elapsed - _bootedAt).TotalSeconds);

    public bool Has(Outage kinds) => _outages.Exists(outage => kinds.HasFlag(outage));

    public bool Reaches(ModelNode other) => !Has(Outage.Power | Outage.Network) && !other.Has(Outage.Power | Outage.Network);

    public void Begin(Outage outage)
    {
        world.Note($"{Name} loses its {outage}");
        _outages.Add(outage);
        if (outage is Outage.Power or Outage.Engine) KillContainers();
        foreach (var container in _containers.Where(container => !CanRun(container))) Kill(container, "by a crash");
        if (outage == Outage.Power) Csi?.LosePower();
        if (outage == Outage.Engine) _engineChangedAt = world.Now;
        if (!HasAgent) ForgetAgentState();
        if (!IsReachable) _ = _link.CancelAsync();
        _mustRegister = true;
        world.Elect();
    }

    public void End(Outage outage)
    {
        world.Note($"{Name} regains its {outage}");
        _outages.Remove(outage);
        if (outage == Outage.Power) _bootedAt = world.Time.Elapsed;
        if (IsReachable && _link.IsCancellationRequested) _link = new CancellationTokenSource();
        _mustRegister = true;
    }

    public void Tick()
    {
        if (Has(Outage.Power)) return;
        if (IsReachable && world.Leader is { } leader)
        {
            if (_mustRegister || _registeredWith != leader) Register(leader);
            leader.ReceiveHeartbeat(Id);
            EnsureReady();
            if (Csi is not null) Csi.Sync(leader);
            else if (!Has(Outage.Engine) && CanWriteToDisk) SyncAllocations();
        }

        Csi?.Tick();
        if (!Has(Outage.ReadOnlyDisk)) RenewLeases();
        foreach (var container in _containers) Run(container);
    }

    public void ReportChange() => _mustRegister = true;

    // A client that sends something is alive, whatever its node was marked as.
    private void EnsureReady()
    {
        if (world.State.FindNode(Id)?.Status == NodeStatus.Ready) return;
        world.Log.Execute(new UpdateNodeStatus(world.CreateContext(), Id, NodeStatus.Ready, "the client is connected"));
    }

    private void Register(Leader leader)
    {
        _mustRegister = false;
        _registeredWith = leader;
        var attributes = new Dictionary<string, string> { ["kernel.name"] = "linux" };
        foreach (var key in new[] { NodeKeys.CreatesVolumes, NodeKeys.TransfersVolumes })
            key.Write(attributes, true);
        NodeKeys.StorageFault.Write(attributes, CanWriteToDisk ? null : "/data: Input/output error");
        NodeKeys.IpAddress.Write(attributes, Address);
        NodeKeys.Standbys.Write(attributes, [.. _followers.Keys.Select(key => key.ToString())]);
        var leased = _offered.Values.Where(volume => LeaseOf(DataKey.Of(volume)).IsBound);
        NodeKeys.LeasedVolumes.Write(attributes, [.. leased.Select(volume => volume.Id)]);
        var docker = new DriverInfo(true, !Has(Outage.Engine), "", new Dictionary<string, string>(), _engineChangedAt);
        var network = new NodeNetwork("host", "eth0", Address, $"{Address}/32", 1000);
        var node = new Node
        {
            Id = Id,
            Name = Name,
            SecretId = Name,
            HttpAddress = $"{Address}:4646",
            Attributes = attributes,
            Drivers = new Dictionary<string, DriverInfo> { ["docker"] = docker },
            Resources = new NodeResources { CpuMhz = 4000, CpuCores = 2, MemoryMb = 8192, DiskMb = 50000, Networks = [network] },
            HostVolumes = _offered.Values.ToDictionary(volume => volume.Name, Show),
            VolumeCopies = [.. _directories.Keys.Where(key => !Offers(key)).Select(key => new VolumeCopy(key.VolumeId, key.Generation, $"/{key}"))],
            CsiPlugins = Csi?.Plugins,
            CsiMounts = Csi?.Mounts,
        };
        world.Log.Execute(new RegisterNode(world.CreateContext(), node));
    }

    private static HostVolumeInfo Show(HostVolume volume) =>
        new($"/{volume.Id}", ReadOnly: false) { Id = volume.Id, Generation = volume.Generation, IsSealed = volume.Data is not null };

    private string FolderOf(string parent, DataKey key) => Path.Combine(folder, parent, key.ToString());
}
