namespace Actors.Contracts.Nodes;

/// <summary>Why the servers refuse the agent of a node. Such an agent keeps its tasks running, but gets no orders.</summary>
internal static class NodeRefusal
{
    public static bool IsRefused(this Node node) => node.IsTooOld() || NodeKeys.KnowsLostChanges.Read(node.Attributes);

    public static bool IsTooOld(this Node node) => ReleaseRule.IsTooOld(NodeKeys.Version.Read(node.Attributes));

    /// <summary>What users read about a node that <see cref="IsRefused"/>, without a final full stop.</summary>
    public static string Describe(Node node) => node.IsTooOld()
        ? $"Node {node.Name} has version {NodeKeys.Version.Read(node.Attributes)}, which the servers refuse. It starts and stops no task until you upgrade it"
        : $"Node {node.Name} knows changes that the servers have lost. It starts and stops no task until you restore them or accept the loss (see pbm doctor)";
}
