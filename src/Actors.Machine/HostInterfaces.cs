using System.Net.NetworkInformation;

namespace Actors.Machine;

/// <summary>Lists the machine's network interfaces.</summary>
public static class HostInterfaces
{
    private const int Attempts = 5;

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
