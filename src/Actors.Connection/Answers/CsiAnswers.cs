namespace Actors.Connection.Answers;

/// <summary>What a storage plugin and each of its volumes say about the plugin's instances.</summary>
public abstract class ApiCsiObject : ApiObject
{
    public IReadOnlyList<ApiAllocation> Allocations => List<ApiAllocation>("Allocations");
    public long ControllersExpected => Json.Number("ControllersExpected");
    public long ControllersHealthy => Json.Number("ControllersHealthy");
    public string Id => Json.Text("ID");
    public long NodesExpected => Json.Number("NodesExpected");
    public long NodesHealthy => Json.Number("NodesHealthy");
    public string Provider => Json.Text("Provider");
}

public sealed class ApiCsiPlugin : ApiCsiObject
{
    /// <summary>The controllers by node ID.</summary>
    public ApiMap<ApiCsiInstance> Controllers => Map<ApiCsiInstance>("Controllers");

    /// <summary>The node services by node ID.</summary>
    public ApiMap<ApiCsiInstance> Nodes => Map<ApiCsiInstance>("Nodes");
    public string Version => Json.Text("Version");
}

/// <summary>A storage plugin on one node.</summary>
public sealed class ApiCsiInstance : ApiObject
{
    public string HealthDescription => Json.Text("HealthDescription");
    public bool Healthy => Json.Flag("Healthy");
    public ApiCsiTopology? Topology => Member("NodeInfo").Child("AccessibleTopology") is { } topology ? new() { Json = topology } : null;

    /// <summary>Such as <c>CreateDelete</c> for the member <c>SupportsCreateDelete</c>.</summary>
    public IEnumerable<string> Capabilities =>
        from member in Json.Members("ControllerInfo").Concat(Json.Members("NodeInfo"))
        where member.Name.StartsWith("Supports", StringComparison.Ordinal) && member.Value.ValueKind == System.Text.Json.JsonValueKind.True
        select member.Name["Supports".Length..];
}

public sealed class ApiCsiVolume : ApiCsiObject
{
    public string AccessMode => Json.Text("AccessMode");
    public string AttachmentMode => Json.Text("AttachmentMode");
    public IReadOnlyList<ApiCsiAttachment> Attachments => List<ApiCsiAttachment>("Attachments");
    public long Capacity => Json.Number("Capacity");
    public long CurrentUsers => Json.Number("CurrentReaders") + Json.Number("CurrentWriters");
    public string ExternalId => Json.Text("ExternalID");
    public string FileSystem => Member("MountOptions").Text("FSType");

    /// <summary>The flags themselves are never returned, because they can contain passwords.</summary>
    public bool HasMountFlags => Member("MountOptions").Items("MountFlags").Any();
    public string Name => Json.Text("Name");
    public string Namespace => Json.Text("Namespace");
    public string PluginId => Json.Text("PluginID");
    public string ProviderVersion => Json.Text("ProviderVersion");
    public IReadOnlyList<ApiVolumeCapability> RequestedCapabilities => List<ApiVolumeCapability>("RequestedCapabilities");
    public bool Schedulable => Json.Flag("Schedulable");

    /// <summary>Nomad's list can begin with null.</summary>
    public IReadOnlyList<ApiCsiTopology> Topologies => [.. List<ApiCsiTopology>("Topologies").Where(topology => topology.Exists)];
    public bool Unconfirmed => Json.Flag("Unconfirmed");
    public bool WasUpdated => Json.Number("ModifyIndex") != Json.Number("CreateIndex");
}

public sealed class ApiCsiTopology : ApiObject
{
    public TextMap Segments => TextMap("Segments");
}

public sealed class ApiCsiAttachment : ApiObject
{
    public string Description => Json.Text("Description");
    public string NodeId => Json.Text("NodeID");
    public string State => Json.Text("State");
}

public sealed class ApiCsiVolumeChange : ApiObject
{
    public IReadOnlyList<ApiCsiVolume> Volumes => List<ApiCsiVolume>("Volumes");
}

public sealed class ApiCsiSnapshots : ApiObject
{
    /// <summary>Where the next page begins, or "" after the last one.</summary>
    public string NextToken => Json.Text("NextToken");
    public IReadOnlyList<ApiCsiSnapshot> Snapshots => List<ApiCsiSnapshot>("Snapshots");
}

public sealed class ApiCsiSnapshot : ApiObject
{
    public DateTimeOffset? CreateTime => Json.Number("CreateTime") is > 0 and var seconds ? DateTimeOffset.FromUnixTimeSeconds(seconds) : null;
    public string ExternalSourceVolumeId => Json.Text("ExternalSourceVolumeID");
    public string Id => Json.Text("ID");
    public bool IsReady => Json.Flag("IsReady");
    public long SizeBytes => Json.Number("SizeBytes");
}
