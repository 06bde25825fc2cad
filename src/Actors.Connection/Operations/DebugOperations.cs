using System.Text.Json;

namespace Actors.Connection.Operations;

/// <summary>An answer that an archive for support keeps as it is.</summary>
public sealed class DebugPart
{
    private DebugPart(string name, string path) => (Name, Path) = (name, path);

    public static DebugPart Members => new("members", "/v1/agent/members");

    public static DebugPart Nodes => new("nodes", "/v1/nodes");

    public static IReadOnlyList<DebugPart> Settings =>
    [
        new("regions", "/v1/regions"),
        new("namespaces", "/v1/namespaces"),
        new("node-pools", "/v1/node/pools"),
        new("scheduler-configuration", "/v1/operator/scheduler/configuration"),
        new("autopilot-configuration", "/v1/operator/autopilot/configuration"),
    ];

    public static IReadOnlyList<DebugPart> State =>
    [
        new("jobs", "/v1/jobs?namespace=*"),
        new("allocations", "/v1/allocations?namespace=*&task_states=true"),
        new("evaluations", "/v1/evaluations?namespace=*"),
        new("deployments", "/v1/deployments?namespace=*"),
        new("nodes", "/v1/nodes?resources=true"),
        new("services", "/v1/services?namespace=*"),
        new("raft-configuration", "/v1/operator/raft/configuration"),
        new("autopilot-health", "/v1/operator/autopilot/health"),
        new("metrics", "/v1/metrics"),
    ];

    public string Name { get; }

    internal string Path { get; }
}

public sealed class DebugOperations(RegionClient client) : ApiArea(client)
{
    /// <summary>Reads what the agent has, so that it also works without a leader.</summary>
    public async Task<JsonElement> ReadAsync(DebugPart part, CancellationToken cancellation) =>
        (await Get(part.Path).With("stale", true).SendAsync(cancellation).ConfigureAwait(false)).Body;
}
