using System.Net;

namespace Actors.Drivers.Isolation;

/// <summary>The <c>/etc/hosts</c> and <c>/etc/resolv.conf</c> of an isolated task in the network of its group.</summary>
internal static class NetworkFiles
{
    public const string Hosts = "/etc/hosts";
    public const string Resolver = "/etc/resolv.conf";

    /// <summary>Names the servers that systemd-resolved asks.</summary>
    private const string Upstream = "/run/systemd/resolve/resolv.conf";

    /// <summary>Writes what is missing, and lists the files that replace those of the machine.</summary>
    public static IEnumerable<TaskMount> Prepare(TaskConfig task)
    {
        if (task.Network is not { } network) yield break;
        if (network.HostsFile.Length > 0 && !HasOwn(task, Hosts)) yield return new TaskMount(network.HostsFile, Hosts, ReadOnly: true);
        var isKept = network.DnsServers.Count == 0 && HasOwn(task, Resolver);
        if (isKept || ResolverOf(network, Read(Resolver), Read(Upstream)) is not { } text) yield break;
        var file = Path.Combine(task.Paths.Control, "resolv.conf");
        File.WriteAllText(file, text);
        yield return new TaskMount(file, Resolver, ReadOnly: true);
    }

    /// <summary>The text of resolv.conf(5); null: the machine's file stays.</summary>
    internal static string? ResolverOf(TaskNetwork network, string ofMachine, string upstream)
    {
        // In a network of its own, a task does not reach the localhost of the machine.
        if (network.DnsServers.Count == 0 && (HasRemoteServer(ofMachine) || !HasRemoteServer(upstream))) return null;
        var text = network.DnsServers.Count == 0 ? $"{upstream.TrimEnd()}\n" : string.Concat(network.DnsServers.Select(server => $"nameserver {server}\n"));
        return text + Line("search", network.DnsSearches) + Line("options", network.DnsOptions);

        static string Line(string key, IReadOnlyList<string> words) => words.Count == 0 ? "" : $"{key} {string.Join(' ', words)}\n";
    }

    private static bool HasRemoteServer(string text) => text.Split('\n').Select(line => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        .Any(words => words is ["nameserver", var server, ..] && IPAddress.TryParse(server, out var address) && !IPAddress.IsLoopback(address));

    // An empty file is the mount point of an earlier start.
    private static bool HasOwn(TaskConfig task, string path) => new FileInfo(task.Paths.Task + path) is { Exists: true, Length: > 0 };

    private static string Read(string path) => File.Exists(path) ? File.ReadAllText(path) : "";
}
