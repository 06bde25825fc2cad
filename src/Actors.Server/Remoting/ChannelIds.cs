using DotNetty.Common.Internal;

namespace Actors.Server.Remoting;

/// <summary>
/// Keeps DotNetty from listing the network interfaces for the IDs of its channels, which never leave the process. It does that in a static
/// constructor, and .NET throws if an interface comes or goes meanwhile, as when Docker starts together with the agent.
/// </summary>
internal sealed class ChannelIds : IPlatform
{
    private const int DeviceIdLength = 8;

    /// <summary>To be called before the first actor system of the process is created.</summary>
    public static void OmitHardwareAddress() => PlatformProvider.Platform = new ChannelIds();

    public int GetCurrentProcessId() => Environment.ProcessId;

    public byte[] GetDefaultDeviceId() => new byte[DeviceIdLength];
}
