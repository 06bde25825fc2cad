using System.Text.Json.Nodes;
using Xunit;

namespace Actors.Client.Tests;

public sealed class DisabledDriverTests
{
    [Fact]
    public async Task A_node_does_not_offer_the_drivers_that_its_configuration_disables()
    {
        string[] drivers = ["docker", "exec", "java", "podman", "raw_exec"];
        await using var client = await TestClient.StartAsync(options => options with
        {
            DriverAllowList = drivers,
            DriverOptions = drivers.ToDictionary(name => name, _ => new JsonObject { ["enabled"] = false }),
        });
        await client.ReadyAsync();

        var registered = client.Server.Registered.Last().Drivers;

        Assert.All(drivers, name => Assert.Equal((false, "disabled by the agent's configuration"), (registered[name].Detected, registered[name].HealthDescription)));
    }
}
