using Actors.Agent;
using Actors.Agent.Runtime;
using Actors.Testing;

namespace Actors.Cli.Tests.Agents;

public sealed class ProxyProgramSpecs
{
    [Theory]
    [InlineData(2, true, true)]
    [InlineData(2, false, false)]
    [InlineData(3, true, false)]
    public void The_proxy_is_native_on_a_small_machine_whose_package_has_that_program(long gibibytes, bool isInstalled, bool isNative)
    {
        using var folder = new TemporaryFolder("actors-proxy-");
        if (isInstalled) File.WriteAllText(folder.At("pbm-native"), "");

        var command = ProxyProgram.ChooseCommand(new MachineSize(gibibytes << 30), folder.At("pbm"), folder.Path);

        string[] expected = isNative ? [folder.At("pbm-native"), "proxy", "-build", AgentVersion.Build] : [folder.At("pbm"), "proxy"];
        Assert.Equal(expected, command);
    }
}
