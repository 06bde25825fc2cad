using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Machines.Tests;

/// <summary>The native <c>pbm</c> of the package, which the other journeys use too.</summary>
[Collection(MachinesCollection.Name)]
[Needs(Need.Night)]
public sealed class NativeJourney(MachinesFixture machines, ITestOutputHelper output) : Journey(machines, output)
{
    private const string Managed = "/usr/lib/actors/pbm";

    [Fact]
    public async Task The_agent_takes_the_place_of_the_native_program()
    {
        var programs = await Machines.Web.RunAsync("readlink -f /usr/bin/pbm /proc/$(systemctl show --value -p MainPID actors)/exe");

        Assert.Equal([$"{Managed}-native", Managed], programs.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task Only_the_small_machine_has_the_native_proxy()
    {
        const string ListProxies = "pgrep -af '^[^ ]* proxy '";

        Assert.Contains($"{Managed}-native proxy", await Machines.Web.RunAsync(ListProxies), StringComparison.Ordinal);
        Assert.Contains($"{Managed} proxy", await Machines.A.RunAsync(ListProxies), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("help")]
    [InlineData("agent -help")]
    [InlineData("completion")]
    [InlineData("job schema")]
    [InlineData("job inspect shop")]
    [InlineData("job inspect -t '{{ toJSON .TaskGroups }}' shop")]
    public async Task Both_programs_print_the_same(string command)
    {
        var (native, managed) = (await Machines.Web.RunAsync($"pbm {command}"), await Machines.Web.RunAsync($"{Managed} {command}"));

        Assert.NotEmpty(native);
        Assert.Equal(managed, native);
    }

    [Fact]
    public async Task Alone_it_reaches_the_region_and_says_how_to_get_the_agent()
    {
        await Machines.Web.RunAsync($"install -D {Managed}-native /root/alone/pbm");

        Assert.Contains("shop", await Machines.Web.RunAsync("/root/alone/pbm status"), StringComparison.Ordinal);
        Assert.Contains("Install the Debian package", await Machines.Web.RunAsync("! /root/alone/pbm agent -dev 2>&1"), StringComparison.Ordinal);
    }
}
