using Actors.Client.Agent;
using Actors.Client.Allocations;
using Actors.Client.Csi;
using Actors.Client.Devices;
using Actors.Client.Firewall;
using Actors.Client.Hosting;
using Actors.Client.Identity;
using Actors.Client.Images;
using Actors.Client.Mesh;
using Actors.Client.Networks;
using Actors.Client.Services;
using Actors.Client.State;
using Actors.Client.Variables;
using Actors.Client.Volumes;
using Actors.Client.Volumes.Unsaved;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Drivers;
using Actors.Protocol.Fixtures;
using Actors.Testing;
using Akka.Configuration;
using Akka.TestKit;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Actors.Client.Tests.Runners;

/// <summary>Surrounds a runner with the real hooks, directories and store. The test plays the runner's parent and the driver.</summary>
public abstract class RunnerKit : VirtualTimeKit, IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new("runner-");
    private readonly ProbeDriver _driver;

    protected RunnerKit()
        : base(Config.Empty)
    {
        Parent = CreateTestProbe();
        Driver = CreateTestProbe();
        _driver = new ProbeDriver(Driver.Ref);
    }

    protected TestProbe Parent { get; }

    /// <summary>Gets each <see cref="DriverCall"/>.</summary>
    protected TestProbe Driver { get; }

    protected Node Node { get; } = new()
    {
        Id = NodeId.From(Guid.NewGuid()),
        SecretId = "secret",
        Name = "node",
        Resources = new NodeResources { CpuMhz = 1000, MemoryMb = 1024, DiskMb = 1024 },
    };

    private protected ClientContext Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        var options = new ClientOptions { DataDir = _folder.Path, CloudMetadata = "", SecretsInMemory = false, DiskInterval = TimeSpan.Zero };
        var store = ClientStore.Open(_folder.At("state.db"));
        var off = await Protection.LoadAsync(store, "protection", configured: false, isNewNode: false);
        var id = Node.Id;
        var registry = new AllocationRegistry();
        var peers = new PeerAddresses(store);
        var networks = new NetworkManager(options.Networks, id, [_driver]);
        var mesh = new NodeMesh(options.Networks.Mesh, id, store, peers, _folder.At("wireguard.log"));
        var variables = new VariableReader(new ClientStatus(), options, Node.SecretId, FollowedHistory.OfVariables(store));
        Client = new ClientContext
        {
            Options = options,
            Drivers = new Dictionary<string, ITaskDriver> { [_driver.Name] = _driver },
            Store = store,
            Directories = new AllocationDirectory(_folder.At("alloc")),
            KeptLogs = new KeptLogs(_folder.At("logs"), options.KeepLogsFor, options.KeepLogsBytes, Time),
            KeptFiles = new KeptFiles(_folder.At("unsaved"), Time, [_driver]),
            Registry = registry,
            Networks = networks,
            Firewall = new NodeFirewall(options.Networks, id, networks, off, peers, []) { Mesh = mesh },
            Confinement = new NodeConfinement(options.Networks, store),
            Sidecars = new NodeSidecars(options.Networks with { PrivateSidecars = false }, peers),
            StrictContainers = off,
            Services = new ServiceTable(_folder.At("services")),
            Variables = variables,
            Identities = new IdentityReader(variables),
            Images = new ImageSource(options, id, Node.SecretId, Time),
            Volumes = new NodeVolumes(options, new VolumeDirectories(_folder.At("volumes"), Time), store, registry, new RememberedUsers([])),
            Csi = new NodeCsi(_folder.Path, store, [], Time, NullLogger.Instance),
            Devices = new NodeDevices(options.Devices, NodeDevices.SourcesOf(options, [], Time), store, []),
            Freezer = new Freezer(_folder.At("frozen")),
            Metadata = new NodeMetadata(options.Meta, store),
            Time = Time,
            Log = NullLogger.Instance,
            HostEnvironment = new Dictionary<string, string>(),
        };
    }

    public async Task DisposeAsync()
    {
        await Sys.Terminate();
        Client.Variables.Dispose();
        await Client.Store.DisposeAsync();
        _folder.Dispose();
    }

    protected static JobTask NewTask(string name) => new() { Name = name, Driver = ProbeDriver.DriverName, KillTimeout = TimeSpan.FromSeconds(5) };

    private protected async Task<TCall> ExpectCallAsync<TCall>(string task)
        where TCall : DriverCall => await Driver.ExpectMsgAsync<TCall>(call => call.Task == task);

    /// <summary>Completes a start or a recovery with a task that runs.</summary>
    private protected ProbeTask Run(DriverCall call, bool isFaulty = false)
    {
        var task = new ProbeTask(_driver, call.Task) { IsFaulty = isFaulty };
        call.Result.SetResult(task);
        return task;
    }

    protected async Task ExitWhenStoppedAsync(string task) => (await ExpectCallAsync<StopCall>(task)).Running.Exit(0);
}
