using Actors.Machine;

namespace Actors.Client.Networks;

/// <summary>Named network namespaces, by <c>ip netns</c> (iproute2).</summary>
internal static class NetworkNamespaces
{
    public const string Program = "ip";

    /// <summary>The names of all.</summary>
    public static IReadOnlyList<string> All() =>
        Directory.Exists(NetworkName.Directory) ? [.. Directory.EnumerateFiles(NetworkName.Directory).Select(path => Path.GetFileName(path))] : [];

    public static async Task AddAsync(string name, CancellationToken cancellationToken) =>
        (await new HostCommand(Program, "netns", "add", name).RunAsync(cancellationToken).ConfigureAwait(false)).Checked("cannot create the network namespace");

    /// <summary>Names the one that a path leads to: that of a process which enters it.</summary>
    public static async Task AttachAsync(string name, string path, CancellationToken cancellationToken) =>
        (await new HostCommand("nsenter", $"--net={path}", "/bin/sh", "-c", $"exec {Program} netns attach \"$0\" $$", name)
            .RunAsync(cancellationToken).ConfigureAwait(false))
            .Checked("cannot name the network namespace");

    /// <summary>Takes a name away; the namespace goes with its last process.</summary>
    public static async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        if (File.Exists(Path.Combine(NetworkName.Directory, name)))
            (await new HostCommand(Program, "netns", "delete", name).RunAsync(cancellationToken).ConfigureAwait(false))
                .Checked("cannot remove the network namespace");
    }

    /// <summary>Which namespace a path leads to; 0: none.</summary>
    public static async Task<ulong> InodeAsync(string path, CancellationToken cancellationToken)
    {
        if (!File.Exists(path)) return 0;
        var outcome = await new HostCommand("stat", "-L", "-c", "%i %t", path).RunAsync(cancellationToken).ConfigureAwait(false);
        return outcome.ExitCode == 0 && ulong.TryParse(outcome.Output.Split(' ')[0], out var inode) ? inode : 0;
    }
}
