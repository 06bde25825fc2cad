using System.Text.Json.Serialization;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;

namespace Actors.Contracts.Nodes;

/// <summary>The devices of one kind that a node has, such as its four GPUs of one model.</summary>
/// <param name="Vendor">Who makes them, such as <c>nvidia</c>.</param>
/// <param name="Type">What they are, such as <c>gpu</c>.</param>
/// <param name="Name">The model.</param>
/// <param name="Instances">Each of them.</param>
/// <param name="Attributes">What is the same of all of them, with units where they have some: <c>memory</c> → <c>11 GiB</c>.</param>
public sealed record NodeDevice(string Vendor, string Type, string Name, EquatableList<DeviceInstance> Instances, EquatableMap<string> Attributes)
{
    internal const string MemoryAttribute = "memory";

    /// <summary>The number of tasks that may use each device at once. With 0, only the tasks that ask for it share a GPU.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Shares { get; init; }

    /// <summary>The confined namespaces whose tasks may use the devices, or <c>*</c> for all. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public EquatableList<string>? Namespaces { get; init; }

    internal bool IsGpu => Type == GpuMeta.Type;

    /// <summary>The memory of each device in MiB, or null if it is unknown.</summary>
    internal int? MemoryMb => DeviceQuantity.ParseMebibytes(Attributes.GetValueOrDefault(MemoryAttribute));

    internal bool IsOfferedTo(string confinedNamespace) => Namespaces?.Any(name => name == "*" || name == confinedNamespace) == true;

    /// <summary><c>vendor/type/name</c>.</summary>
    public override string ToString() => $"{Vendor}/{Type}/{Name}";
}

/// <summary>One device.</summary>
/// <param name="Id">Unique on its node.</param>
/// <param name="Healthy">It can be used.</param>
/// <param name="HealthDescription">Why not, for people; null: nothing to say.</param>
public sealed record DeviceInstance(string Id, bool Healthy = true, string? HealthDescription = null)
{
    /// <summary>Another name by which a constraint on <c>device.ids</c> finds it, such as the index of a GPU. Null: it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Alias { get; init; }
}
