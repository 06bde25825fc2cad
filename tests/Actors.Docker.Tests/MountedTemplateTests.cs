using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Xunit;

namespace Actors.Docker.Tests;

[Collection(EngineCollection.Name)]
public sealed class MountedTemplateTests
{
    [Fact]
    public async Task A_template_that_is_mounted_as_a_file_has_its_new_content_before_the_signal()
    {
        await using var client = await TestClient.StartAsync(o => o with { DriverAllowList = ["docker"] });
        var shell = Given.Shell("main", "trap 'cat /app.conf; exit' HUP; cat /app.conf; echo new >/local/next; mv /local/next /local/input; sleep 300 & wait");
        var volumes = ConfigValue.Of([ConfigValue.Of("local/conf:/app.conf")]);
        var job = Given.Batch(shell with
        {
            Driver = "docker",
            Config = shell.Config.SetItem("image", ConfigValue.Of(EngineFixture.Busybox)).SetItem("volumes", volumes),
            Templates =
            [
                new Template { Data = "the old one\n", Destination = "local/input" },
                new Template { Data = "{{ file `local/input` }}", Destination = "local/conf", ChangeMode = "signal", ChangeSignal = "SIGHUP", Splay = TimeSpan.Zero },
            ],
        });
        var allocation = Given.Allocation(job);

        client.Server.Want(allocation, job);

        await TestClient.Until(() => client.LogOf(allocation.Id, "main").Count('\n') >= 2, "the task to get the signal");
        Assert.Equal("the old one\nnew\n", client.LogOf(allocation.Id, "main"));
    }
}
