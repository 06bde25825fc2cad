using System.Text.RegularExpressions;
using Docker.DotNet.Models;

namespace Actors.Drivers.Docker;

/// <summary>What differs for an engine that runs Windows containers.</summary>
internal static partial class WindowsContainers
{
    private const int MaxCpuShares = 10_000;

    /// <summary>Removes the defaults that such an engine refuses. What a job sets itself stays, so that the engine names it.</summary>
    public static void Adapt(HostConfig host)
    {
        (host.MemorySwap, host.MemoryReservation, host.CPUShares) = (0, 0, Math.Min(host.CPUShares, MaxCpuShares));
        host.Binds = [.. (host.Binds ?? []).Select(bind => LinuxTarget().Replace(bind, ":c:${path}${mode}"))];

        // Its NAT takes no address.
        foreach (var binding in host.PortBindings?.Values.SelectMany(bindings => bindings) ?? []) binding.HostIP = "";
    }

    /// <summary>Splits a bind at its colons, but not at that of a drive such as <c>C:\</c>.</summary>
    public static string[] SplitBind(string bind) => BindSeparator().Split(bind);

    [GeneratedRegex(@":(?<path>/[^:]*)(?<mode>:ro)?([:,]rprivate)?$")]
    private static partial Regex LinuxTarget();

    [GeneratedRegex(@"(?<!(?:^|:)[A-Za-z]):|:(?!\\)")]
    private static partial Regex BindSeparator();
}
