namespace Actors.Contracts.Nodes;

/// <summary>Attributes of nodes that have a meaning for the servers or their users beyond constraints.</summary>
public static class NodeAttributes
{
    /// <summary>How far the node's clock is ahead of the servers', such as <c>-12s</c>; only there when it is more than a second.</summary>
    public const string ClockOffset = "unique.clock.offset";

    /// <summary>Changes when the node's machine is booted or its data directory is copied, and not when its agent is restarted.</summary>
    public const string Instance = "unique.actors.instance";

    /// <summary>The name and address of an agent that runs on a copy of the node's data directory; only there while one does.</summary>
    public const string CopiedTo = "unique.actors.copied-to";

    /// <summary>Addresses on which allocations have ports, and which the machine no longer has, separated by commas; only there while there are some.</summary>
    public const string LostAddresses = "unique.network.lost-addresses";

    /// <summary>Only there when the node can fetch images that the region stores.</summary>
    public const string Images = "actors.images";
}
