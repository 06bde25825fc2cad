using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.Sdk.Tests;

/// <summary>Any actor system can send the documented messages, and hears what is wrong with them.</summary>
[Collection(nameof(AgentCollection))]
public sealed class ActorSystemTests(AgentFixture agent)
{
    private const string Remote = "akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task An_actor_system_asks_a_server_directly()
    {
        using var system = ActorSystem.Create("stranger", ConfigurationFactory.ParseString(Remote).WithFallback(RegionProtocol.Configuration));
        var region = system.ActorSelection($"akka.tcp://actors@{agent.AkkaServer}{RegionProtocol.ActorPath}");

        var servers = await region.Ask<ServersListed>(new ListServers(), Patience);
        Assert.True(Assert.Single(servers.Servers).IsLeader);

        var context = new CommandContext(Guid.NewGuid().ToString(), DateTimeOffset.UtcNow + Patience);
        var refused = await region.Ask<CommandRefused>(new ScaleJob(context, new JobId("default", "none"), "main", 1, ""), Patience);
        Assert.Equal(RefusalKind.NotFound, refused.Kind);
    }

    [Fact]
    public void A_machine_that_was_cut_off_for_days_reaches_the_region_again() =>
        Assert.True(RegionProtocol.Configuration.GetTimeSpan("akka.remote.quarantine-after-silence") > TimeSpan.FromDays(365));

    [Fact]
    public async Task A_message_without_what_it_must_have_is_refused()
    {
        using var system = ActorSystem.Create("stranger", ConfigurationFactory.ParseString(Remote).WithFallback(RegionProtocol.Configuration));
        var region = system.ActorSelection($"akka.tcp://actors@{agent.AkkaServer}{RegionProtocol.ActorPath}");

        var refused = await region.Ask<CommandRefused>(new RegisterJob(null!, new JobId("default", "none"), null!), Patience);

        Assert.Equal(RefusalKind.Invalid, refused.Kind);
        Assert.StartsWith("The message \"register-job/1\" is not valid: ", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_object_is_created_from_a_type_name_in_a_message()
    {
        // The answer needs a serializer that such a system does not have: it is read from there with the configuration that the refusal names.
        using var system = ActorSystem.Create("stranger", ConfigurationFactory.ParseString(Remote + "\nakka.actor.serialization-bindings { \"System.Uri\" = json }").WithFallback(RegionProtocol.Configuration));
        var region = system.ActorSelection($"akka.tcp://actors@{agent.AkkaServer}{RegionProtocol.ActorPath}");

        var refused = await region.Ask<CommandRefused>(new Uri("http://example.com"), Patience);

        Assert.Equal(RefusalKind.Invalid, refused.Kind);
        Assert.Contains("was sent with a serializer that is not accepted", refused.Message, StringComparison.Ordinal);
    }
}
