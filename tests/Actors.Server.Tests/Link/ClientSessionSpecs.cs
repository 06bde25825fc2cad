using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Serialization;
using Actors.Server.Admission;
using Actors.Server.Entities;
using Actors.Server.Hosting;
using Actors.Server.Link;
using Actors.Server.Tests.Hosting;
using Actors.Server.Usage;
using Actors.State.Nodes;
using Akka.Actor;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Actors.Server.Tests.Link;

public sealed class ClientSessionSpecs : RegionKit
{
    [Fact]
    public async Task A_registration_that_is_sent_again_does_not_replace_a_later_one()
    {
        var id = GivenNode();
        var node = Stored.FindNode(id)!;
        var nodes = CreateTestProbe();
        var options = new ServerOptions { DataDir = "unused" };
        using var usage = new RegionUsage(options, Time, NullLogger<RegionUsage>.Instance);
        var session = StartSession(CreateLink(options, usage, nodes.Ref));

        session.Tell(HelloOf(node with { NodeClass = "first" }));
        await nodes.ExpectMsgAsync<RegisterNode>(sent => sent.Node.NodeClass == "first");
        session.Tell(HelloOf(node with { NodeClass = "second" }));
        session.Tell(HelloOf(node with { NodeClass = "third" }));
        await SettleAsync(session);
        Advance(TimeSpan.FromSeconds(5));

        await nodes.ExpectMsgAsync<RegisterNode>(sent => sent.Node.NodeClass == "first");
        nodes.Reply(new CommandAccepted(Stored.Index));
        await nodes.ExpectMsgAsync<UpdateNodeStatus>();
        nodes.Reply(new CommandAccepted(Stored.Index));
        await nodes.ExpectMsgAsync<RegisterNode>(sent => sent.Node.NodeClass == "third");
    }

    [Theory]
    [InlineData(true, NodeStatus.Ready)]
    [InlineData(true, NodeStatus.Initializing)]
    [InlineData(false, NodeStatus.Ready)]
    public async Task A_client_before_the_last_release_counts_as_heard_and_gets_its_version_stored_if_it_has_its_secret(bool hasSecret, NodeStatus status)
    {
        var id = GivenNode();
        var update = new UpdateNodeStatus(NewRequest(), id, status, "test");
        Given(NodeDecisions.Decide(Stored.FindNodeRecord(id), Stored, update, Deciding).Events);
        var known = Stored.FindNode(id)!;
        var nodes = CreateTestProbe();
        var options = new ServerOptions { DataDir = "unused" };
        using var usage = new RegionUsage(options, Time, NullLogger<RegionUsage>.Instance);
        var link = CreateLink(options, usage, nodes.Ref);
        var session = StartSession(link);
        await WatchAsync(session);
        var attributes = new Dictionary<string, string> { [NodeKeys.Version.Name] = "0.4.1548" };

        session.Tell(HelloOf(known with { Attributes = attributes, SecretId = hasSecret ? known.SecretId : "wrong" }));

        await ExpectTerminatedAsync(session);
        if (hasSecret)
            Assert.Equal("0.4.1548", NodeKeys.Version.Read((await nodes.ExpectMsgAsync<RegisterNode>()).Node.Attributes));
        Assert.False(nodes.HasMessages);
        Assert.Equal(hasSecret ? [id] : [], link.Heard.TakeAll().Select(beat => beat.NodeId));
    }

    private LinkContext CreateLink(ServerOptions options, RegionUsage usage, IActorRef nodes)
    {
        var replica = Entity.Replica;
        var submissions = new SubmissionControl(new AdmissionOptions(), () => replica.State, replica.Subscribe, Time);
        var commands = new CommandRouter(ActorRefs.Nobody, nodes, ActorRefs.Nobody, ActorRefs.Nobody, replica, submissions, Time);
        var losses = new LostHistory(options, replica, commands, log: null!, Time);
        return new LinkContext(options, replica, commands, () => [], losses, Time) { Services = ActorRefs.Nobody, Usage = usage };
    }

    private IActorRef StartSession(LinkContext link)
    {
        var contact = new SessionContact(link, new OutgoingFrames(), hello: Stream.Null) { AuditRefusal = (_, _) => { } };
        return Sys.ActorOf(Props.Create(() => new ClientSessionActor(link, contact, "session")));
    }

    private static FrameReceived HelloOf(Node node)
    {
        var json = ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(node, ContractsJson.Default.Node));
        return new FrameReceived(new ClientFrame { Hello = new Hello { NodeJson = json } });
    }
}
