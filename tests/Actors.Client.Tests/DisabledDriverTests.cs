using System.Text.Json.Nodes;
using Actors.Client.Agent;
using Actors.Client.Hosting;
using Actors.Drivers.RawExec;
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

    [Theory]
    [InlineData(true, "{}", true)]
    [InlineData(true, """{ "enabled": true }""", false)]
    [InlineData(false, "{}", false)]
    [InlineData(false, """{ "enabled": false }""", true)]
    public void With_files_of_Nomad_raw_exec_is_off_unless_it_is_turned_on(bool hasNomadsFiles, string settings, bool isDisabled)
    {
        var drivers = new Dictionary<string, JsonObject> { ["raw_exec"] = JsonNode.Parse(settings)!.AsObject() };
        var options = new ClientOptions { DataDir = "data", HasNomadsFiles = hasNomadsFiles, DriverOptions = drivers };

        Assert.Equal(isDisabled, DriverWatch.IsDisabled(new RawExecDriver(null, TimeProvider.System), options));
    }
}
