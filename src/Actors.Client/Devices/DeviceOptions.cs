namespace Actors.Client.Devices;

/// <summary>Which devices a node offers, and to whom.</summary>
public sealed record DeviceOptions
{
    /// <summary>The devices that the configuration declares, by name.</summary>
    public IReadOnlyDictionary<string, DeclaredDevice> Declared { get; init; } = new Dictionary<string, DeclaredDevice>();

    public GpuOptions Gpus { get; init; } = new();

    /// <summary>The confined namespaces that may use the devices of plugins, apart from GPUs.</summary>
    public IReadOnlyList<string> PluginNamespaces { get; init; } = [];
}

/// <summary>Applies to the GPUs that the agent or a plugin detects.</summary>
public sealed record GpuOptions
{
    /// <summary>Whether the agent looks for GPUs itself.</summary>
    public bool Detects { get; init; } = true;

    /// <summary>The IDs of the GPUs that are not offered.</summary>
    public IReadOnlyList<string> Ignored { get; init; } = [];

    /// <inheritdoc cref="Contracts.Nodes.NodeDevice.Shares"/>
    public int Shares { get; init; }

    /// <summary>The most memory that tasks can reserve of each GPU, such as <c>16 GiB</c>, or null for all that it reports.</summary>
    public string? Memory { get; init; }

    /// <inheritdoc cref="Contracts.Nodes.NodeDevice.Namespaces"/>
    public IReadOnlyList<string> Namespaces { get; init; } = [];
}

/// <summary>Device files, or a counted resource such as a licence.</summary>
public sealed record DeclaredDevice
{
    public string Vendor { get; init; } = "generic";

    /// <summary>The type by which jobs request it, or null to use the name of the declaration.</summary>
    public string? Type { get; init; }

    /// <summary>Paths with <c>*</c> and <c>?</c>. Each match is one device.</summary>
    public IReadOnlyList<string> Paths { get; init; } = [];

    /// <summary>The size of a resource that has no files.</summary>
    public int Count { get; init; }

    /// <inheritdoc cref="Contracts.Nodes.NodeDevice.Shares"/>
    public int Shares { get; init; }

    public IReadOnlyDictionary<string, string> Attributes { get; init; } = new Dictionary<string, string>();

    /// <inheritdoc cref="Contracts.Nodes.NodeDevice.Namespaces"/>
    public IReadOnlyList<string> Namespaces { get; init; } = [];
}
