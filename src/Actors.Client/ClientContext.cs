using Actors.Client.Agent;
using Actors.Client.Allocations;
using Actors.Client.Consul;
using Actors.Client.Csi;
using Actors.Client.Devices;
using Actors.Client.Firewall;
using Actors.Client.Hosting;
using Actors.Client.Identity;
using Actors.Client.Images;
using Actors.Client.Ingress;
using Actors.Client.Networks;
using Actors.Client.Services;
using Actors.Client.State;
using Actors.Client.TaskApi;
using Actors.Client.Telemetry;
using Actors.Client.Variables;
using Actors.Client.Vault;
using Actors.Client.Volumes;
using Actors.Client.Volumes.Unsaved;
using Actors.Drivers;
using Microsoft.Extensions.Logging;

namespace Actors.Client;

/// <summary>What the client's actors share.</summary>
internal sealed record ClientContext
{
    /// <summary>How the client is set up.</summary>
    public required ClientOptions Options { get; init; }

    /// <summary>The drivers, by name.</summary>
    public required IReadOnlyDictionary<string, ITaskDriver> Drivers { get; init; }

    /// <summary>What is remembered on disk.</summary>
    public required ClientStore Store { get; init; }

    public required AllocationDirectory Directories { get; init; }

    /// <summary>The logs of allocations that are gone.</summary>
    public required KeptLogs KeptLogs { get; init; }

    public required KeptFiles KeptFiles { get; init; }

    /// <summary>The allocations, for questions from outside.</summary>
    public required AllocationRegistry Registry { get; init; }

    /// <summary>What the allocations have for themselves alone.</summary>
    public ResourceClaims Claims { get; } = new();

    public TaskCounters Counters { get; } = new();

    /// <summary>The allocations' networks.</summary>
    public required NetworkManager Networks { get; init; }

    public required NodeFirewall Firewall { get; init; }

    public required NodeConfinement Confinement { get; init; }

    public required NodeSidecars Sidecars { get; init; }

    /// <summary>The directories of the agent, its allocations and its volumes, which may be on different disks.</summary>
    public IReadOnlyList<string> OwnDirectories => [Options.DataDir, Directories.Root, Volumes.Directories.Root];

    /// <summary>Whether everything that leaves a container needs <c>allow_privileged</c>.</summary>
    public required Protection StrictContainers { get; init; }

    /// <summary>The region's services.</summary>
    public required ServiceTable Services { get; init; }

    /// <summary>Reads the variables of templates.</summary>
    public required VariableReader Variables { get; init; }

    /// <summary>Gets the tokens of tasks.</summary>
    public required IdentityReader Identities { get; init; }

    /// <summary>Where the region's images are.</summary>
    public required ImageSource Images { get; init; }

    /// <summary>The server that speaks Vault's API; null: there is none.</summary>
    public VaultClient? Vault { get; init; }

    /// <summary>The Consul agent of this machine, or null if the node uses none.</summary>
    public NodeConsul? Consul { get; init; }

    /// <summary>The sockets through which tasks reach the HTTP API; null: the agent has none.</summary>
    public TaskSockets? TaskSockets { get; init; }

    /// <summary>The node's proxy; null: it has none.</summary>
    public ProxySupervisor? Proxy { get; init; }

    /// <summary>The node's host volumes.</summary>
    public required NodeVolumes Volumes { get; init; }

    public required NodeCsi Csi { get; init; }

    public required NodeDevices Devices { get; init; }

    public required Freezer Freezer { get; init; }

    public required NodeMetadata Metadata { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>For work outside of actors.</summary>
    public required ILogger Log { get; init; }

    /// <summary>The agent's own environment.</summary>
    public required IReadOnlyDictionary<string, string> HostEnvironment { get; init; }
}
