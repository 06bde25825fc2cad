using Actors.Setup;

namespace Actors.Cli.Tests.Machines;

public sealed class UpgradePathSpecs
{
    [Theory]
    [InlineData("0.5.1719", "0.6.1800", false, false)]
    [InlineData("0.6.1790", "0.6.1800", false, false)]
    [InlineData("0.6.1800", "0.5.1719", false, false)]
    [InlineData("0.4.1548", "0.5.1719", false, false)]
    [InlineData("0.4.1548", "0.6.1800", false, true)]
    [InlineData("0.3.1335", "0.5.1719", false, true)]
    [InlineData("0.4.1548", "1.0.2000", false, true)]
    [InlineData("0.4.1548", "0.6.1800", true, false)]
    [InlineData("", "0.6.1800", false, false)]
    public void A_rolling_upgrade_must_not_skip_a_release(string running, string offered, bool replacesOnlyServer, bool isRefused)
    {
        var obstacle = UpgradePath.FindObstacle([("a", offered), ("b", running)], offered, replacesOnlyServer);

        Assert.Equal(isRefused, obstacle is not null);
        if (isRefused)
            Assert.Matches($"Server b has version {running}, .* {offered} would skip .* stop all servers", obstacle);
    }

    [Theory]
    [InlineData("/tmp/actors_0.5.1719_amd64.deb", "0.5.1719")]
    [InlineData("/tmp/my_own_build.deb", null)]
    public void The_name_of_a_package_tells_its_version(string path, string? version) => Assert.Equal(version, new DebianPackage(path, "").Version);
}
