using Actors.Client.Fingerprints;
using Xunit;

namespace Actors.Client.Tests;

public sealed class ReleaseAttributesTests
{
    [Fact]
    public void A_node_announces_what_servers_of_the_last_release_look_for()
    {
        var attributes = new Dictionary<string, string> { ["driver.docker"] = "1" };

        ReleaseAttributes.AddTo(attributes);

        string[] wanted = ["actors.relay_proof", "actors.schedule_turns", "actors.wildcards", "driver.docker.allow_lists"];
        Assert.All(wanted, name => Assert.Equal("1", attributes[name]));
        Assert.DoesNotContain("driver.podman.allow_lists", attributes.Keys);
    }
}
