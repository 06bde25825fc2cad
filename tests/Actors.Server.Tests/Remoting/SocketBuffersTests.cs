using System.Diagnostics;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Server.Tests.Remoting;

[Needs(Need.Time)]
public class SocketBuffersTests
{
    /// <summary>In a process of its own: another test may have opened connections before.</summary>
    [Fact]
    public async Task Connections_between_servers_have_no_pool_that_keeps_memory_and_need_no_hardware_address()
    {
        using var process = Process.Start(new ProcessStartInfo("dotnet", ["exec", typeof(SocketBuffersTests).Assembly.Location, "connect-servers"]) { RedirectStandardOutput = true })!;
        var output = await process.StandardOutput.ReadToEndAsync();
        Assert.Contains("pooled buffers: 0", output, StringComparison.Ordinal);
        Assert.Contains("channel: 0000000000000000-", output, StringComparison.Ordinal);
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
    }
}
