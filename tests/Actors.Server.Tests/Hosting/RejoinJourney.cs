using Actors.Contracts;
using Actors.Contracts.Operators;
using Xunit;

namespace Actors.Server.Tests.Hosting;

public sealed class RejoinJourney
{
    [Fact]
    public async Task A_command_that_is_under_way_when_the_actor_system_ends_is_carried_out_by_the_next_one()
    {
        await using var server = await TestServer.StartAsync();

        // It waits for an index that only the next term brings.
        var context = new CommandContext("rejoin", DateTimeOffset.UtcNow + (2 * TestServer.Patience)) { SeenIndex = server.Region.State.Index + 1 };
        var reply = server.Region.SendAsync(new ApplyNamespace(context, new Namespace { Name = "team" }), CancellationToken.None);
        await server.Node.Current!.System.Terminate();

        Assert.IsType<CommandAccepted>(await reply);
        Assert.NotNull(server.Region.State.Operator.FindNamespace("team"));
    }
}
