using System.Net.NetworkInformation;

namespace Actors.Machine;

/// <summary>Lists the machine's network interfaces.</summary>
public static class HostInterfaces
{
    private const int Attempts = 5;

    private static readonly string[] ContainerInterfaces = ["docker", "veth", "br-", "nomad", "podman", "cni-", "virbr"];

    public static bool IsForContainers(string card) => Array.Exists(ContainerInterfaces, prefix => card.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>.NET can throw <see cref="ArgumentException"/> if an interface comes or goes meanwhile, as when Docker starts together with the agent.</summary>
    public static NetworkInterface[] List()
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return NetworkInterface.GetAllNetworkInterfaces();
            }
            catch (ArgumentException) when (attempt < Attempts)
            {
                continue;
            }
        }
    }
}
