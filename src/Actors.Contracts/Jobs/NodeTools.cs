using Actors.Contracts.Collections;

namespace Actors.Contracts.Jobs;

/// <summary>What a node does for a task in place of a shell and its tools, which chiseled images lack.</summary>
internal static class NodeTools
{
    /// <summary>
    /// As the first word of a command for a task: the input is an assembly, which the command gets as its .NET startup hook.
    /// Words such as <c>NAME=value</c> before the program set further variables.
    /// </summary>
    public const string WithHook = "@hook";

    /// <summary>As the entrypoint of a container: a program of the node that waits until it is killed.</summary>
    public const string Pause = "/local/actors-pause";

    /// <summary>The files and folders of the image whose content fills an empty volume, and then belongs to the container's user.</summary>
    /// <param name="mount">The index of the <c>volume_mount</c>, from 0.</param>
    public static TypedKey<IReadOnlyList<string>> CopiedPaths(int mount) => TypedKey.List(FormattableString.Invariant($"volume_mount_{mount}_copy"), ':');
}
