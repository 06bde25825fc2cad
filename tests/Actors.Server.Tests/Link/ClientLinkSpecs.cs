using System.Text;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Server.Link;
using Actors.Server.Tests.Hosting;
using Actors.Testing;
using Actors.Testing.Tiers;
using Google.Protobuf;
using Xunit;

namespace Actors.Server.Tests.Link;

[Needs(Need.Time)]
public sealed class ClientLinkSpecs
{
    [Fact]
    public async Task A_hello_that_cannot_be_read_is_rejected_for_good_with_the_reason()
    {
        await using var server = await TestServer.StartAsync();
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("x") with { Name = "" });

        var rejected = await client.EventuallyAsync(() => client.Rejected, "a rejection");

        Assert.False(rejected.Retry);
        Assert.Contains("name", rejected.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_before_the_last_release_is_told_why_it_is_rejected_and_keeps_trying()
    {
        await using var server = await TestServer.StartAsync();
        var attributes = new Dictionary<string, string> { [NodeKeys.Version.Name] = "0.4.1548" };
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("old") with { Attributes = attributes });

        var rejected = await client.EventuallyAsync(() => client.Rejected, "a rejection");

        Assert.Equal((true, false), (rejected.Retry, rejected.IsCopy));
        Assert.StartsWith($"Node old has version 0.4.1548, but Actors {server.Options.Version} ", rejected.Reason, StringComparison.Ordinal);
        Assert.Empty(server.Region.State.Nodes);
    }

    [Fact]
    public async Task Another_agent_cannot_take_a_nodes_place_without_its_secret()
    {
        await using var server = await TestServer.StartAsync();
        await using var right = await FakeClient.ConnectAsync(server.Link, Samples.Node("right"));
        await right.WelcomeAsync();

        await using var wrong = await FakeClient.ConnectAsync(server.Link, right.Node with { SecretId = "stolen" });

        Assert.False((await wrong.EventuallyAsync(() => wrong.Rejected, "a rejection")).Retry);
        Assert.Null(right.Rejected);
    }

    [Fact]
    public async Task Claims_of_a_client_about_other_nodes_appear_in_the_audit_log()
    {
        using var folder = new TemporaryFolder("actors-audit-");
        var file = folder.At("audit.log");
        await using var server = await TestServer.StartAsync(o => o with { Access = o.Access with { AuditFile = file } });
        await using var right = await FakeClient.ConnectAsync(server.Link, Samples.Node("right"));
        await server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("web"), Samples.Service("web")));
        var id = AllocationId.Parse(Assert.Single(await right.RunningAsync(1)).Id);
        await using var thief = await FakeClient.ConnectAsync(server.Link, right.Node with { SecretId = "stolen" });
        await using var liar = await FakeClient.ConnectAsync(server.Link, Samples.Node("liar"));
        await liar.WelcomeAsync();

        await liar.ReportAsync(id, AllocationClientStatus.Failed);

        Assert.NotEqual(AllocationClientStatus.Failed, server.Region.State.FindAllocation(id)!.ClientStatus);
        await Eventually.IsSoAsync(
            async () => File.Exists(file) && await File.ReadAllTextAsync(file) is var log
                && log.Contains($"\"Caller\":\"node {right.Node.Id}\"", StringComparison.Ordinal) && log.Contains("is registered with another secret", StringComparison.Ordinal)
                && log.Contains($"\"Caller\":\"node {liar.Node.Id}\"", StringComparison.Ordinal) && log.Contains($"allocation {id} belongs to another node", StringComparison.Ordinal),
            "both are in the audit log");
    }

    [Fact]
    public async Task A_client_that_says_again_what_it_has_is_told_what_is_missing_and_what_must_go()
    {
        await using var server = await TestServer.StartAsync();
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        await server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("web"), Samples.Service("web")));
        var wanted = Assert.Single(await client.RunningAsync(1)).Id;
        var unknown = new AllocationId(Guid.NewGuid());

        // As if the messages about both had been lost.
        client.Desired.Clear();
        client.Desired[unknown] = new DesiredAllocation { Id = unknown.ToString(), DesiredStatus = "run", JobId = "old" };
        await client.HelloAsync(new Dictionary<AllocationId, ulong> { [unknown] = 1 }, resumes: true);

        await client.EventuallyAsync(() => client.Desired.Count == 1 && client.Desired.Values.Single().Id == wanted ? client : null, "only the wanted allocation is there");
        Assert.False(client.Ended);
    }

    [Fact]
    public async Task A_newer_stream_of_a_client_takes_the_place_of_the_older()
    {
        await using var server = await TestServer.StartAsync();
        await using var older = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        await older.WelcomeAsync();

        await using var newer = await FakeClient.ConnectAsync(server.Link, older.Node);
        await newer.WelcomeAsync();

        Assert.True((await older.EventuallyAsync(() => older.Rejected, "the older is sent away")).Retry);
        Assert.Null(newer.Rejected);
    }

    [Fact]
    public async Task A_report_that_is_sent_again_is_acknowledged_again_and_changes_nothing_more()
    {
        await using var server = await TestServer.StartAsync();
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        await server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("web"), Samples.Service("web")));
        var id = AllocationId.Parse(Assert.Single(await client.RunningAsync(1)).Id);

        var at = DateTimeOffset.UtcNow;
        await client.ReportAsync(id, AllocationClientStatus.Running, batch: "batch-1", at: at);
        var modified = server.Region.State.FindAllocation(id)!.ModifyIndex;
        var again = await client.ReportAsync(id, AllocationClientStatus.Running, batch: "batch-1", at: at);

        Assert.Equal("", again.Error);
        Assert.Equal(modified, server.Region.State.FindAllocation(id)!.ModifyIndex);
    }

    [Fact]
    public async Task Reports_that_cannot_be_read_are_answered_with_the_reason_and_the_stream_goes_on()
    {
        await using var server = await TestServer.StartAsync();
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        await client.WelcomeAsync();

        await client.SendAsync(new ClientFrame { Reports = new Reports { BatchId = "bad", ReportsJson = ByteString.CopyFromUtf8("{ not json") } });

        var ack = await client.EventuallyAsync(() => client.Acks.GetValueOrDefault("bad"), "an answer");
        Assert.Contains("can't be read", ack.Error, StringComparison.Ordinal);
        Assert.False(client.Ended);
    }

    [Theory]
    [InlineData(1 << 20, "answered")]
    [InlineData(8 << 20, "ended")]
    public async Task Compressed_frames_may_be_as_large_as_others(int bytes, string outcome)
    {
        await using var server = await TestServer.StartAsync();
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"), compresses: true);
        await client.WelcomeAsync();

        await client.SendAsync(new ClientFrame { Reports = new Reports { BatchId = "large", ReportsJson = ByteString.CopyFromUtf8($"[{new string(' ', bytes)}]") } });

        Assert.Equal(outcome, await client.EventuallyAsync(() => client.Ended ? "ended" : client.Acks.ContainsKey("large") ? "answered" : null, "an answer or the end"));
    }

    [Fact]
    public async Task A_call_reaches_its_client_and_its_answer_the_caller_as_fast_as_it_is_taken()
    {
        await using var server = await TestServer.StartAsync();
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        await client.WelcomeAsync();

        await using var call = await server.Region.CallClientAsync(client.Node.Id, "fs.cat", Encoding.UTF8.GetBytes("""{"path":"alloc/x"}"""), CancellationToken.None);
        var open = await client.EventuallyAsync(() => client.Calls.FirstOrDefault(f => f.StreamOpen is not null)?.StreamOpen, "the call");
        Assert.Equal("fs.cat", open.Method);
        Assert.Equal("""{"path":"alloc/x"}""", open.ArgumentsJson.ToStringUtf8());

        var piece = ByteString.CopyFrom(new byte[64 * 1024]);
        for (var i = 0; i < 4; i++)
            await client.SendAsync(new ClientFrame { StreamData = new StreamData { StreamId = open.StreamId, Data = piece } });
        Assert.DoesNotContain(client.Calls, f => f.StreamCredit is not null);

        var taken = 0;
        await foreach (var part in call.ReadAllAsync(CancellationToken.None))
        {
            taken += part.Length;
            if (taken == 4 * piece.Length)
                break;
        }

        await client.EventuallyAsync(() => client.Calls.Where(f => f.StreamCredit is not null).Sum(f => f.StreamCredit.Bytes) >= 3 * piece.Length ? "credit" : null, "credit for what was taken");
        await client.SendAsync(new ClientFrame { StreamData = new StreamData { StreamId = open.StreamId, Data = ByteString.CopyFromUtf8("end") } });
        await client.SendAsync(new ClientFrame { StreamEnd = new StreamEnd { StreamId = open.StreamId, Status = 200 } });
        var rest = new List<byte>();
        await foreach (var part in call.ReadAllAsync(CancellationToken.None))
            rest.AddRange(part.ToArray());
        Assert.Equal("end", Encoding.UTF8.GetString([.. rest]));
    }

    [Fact]
    public async Task What_the_caller_sends_arrives_at_the_client_and_its_leaving_too()
    {
        await using var server = await TestServer.StartAsync();
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        await client.WelcomeAsync();
        await using (var call = await server.Region.CallClientAsync(client.Node.Id, "exec", "{}"u8.ToArray(), CancellationToken.None))
        {
            await client.EventuallyAsync(() => client.Calls.FirstOrDefault(f => f.StreamOpen is not null), "the call");
            await call.WriteAsync("hello"u8.ToArray(), CancellationToken.None);
            var data = await client.EventuallyAsync(() => client.Calls.FirstOrDefault(f => f.StreamData is not null)?.StreamData, "the input");
            Assert.Equal("hello", data.Data.ToStringUtf8());
        }

        var end = await client.EventuallyAsync(() => client.Calls.FirstOrDefault(f => f.StreamEnd is not null)?.StreamEnd, "the end");
        Assert.Equal(499, end.Status);
    }

    [Fact]
    public async Task A_caller_may_be_a_window_ahead_of_a_client_that_does_not_take_its_input()
    {
        await using var server = await TestServer.StartAsync();
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        await client.WelcomeAsync();
        await using var call = await server.Region.CallClientAsync(client.Node.Id, "alloc.exec", "{}"u8.ToArray(), CancellationToken.None);
        var open = await client.EventuallyAsync(() => client.Calls.FirstOrDefault(f => f.StreamOpen is not null)?.StreamOpen, "the call");

        var writing = call.WriteAsync(new byte[5 * 64 * 1024], CancellationToken.None);
        await client.EventuallyAsync(() => client.Calls.Count(f => f.StreamData is not null) == 4 ? "window" : null, "the window to be full");
        Assert.False(writing.IsCompleted);
        await client.SendAsync(new ClientFrame { StreamCredit = new StreamCredit { StreamId = open.StreamId, Bytes = 128 * 1024 } });
        await writing.WaitAsync(TestServer.Patience);
        await client.EventuallyAsync(() => client.Calls.Count(f => f.StreamData is not null) == 5 ? "the rest" : null, "the rest");

        var held = call.WriteAsync(new byte[5 * 64 * 1024], CancellationToken.None);
        await client.SendAsync(new ClientFrame { StreamEnd = new StreamEnd { StreamId = open.StreamId, Status = 200 } });
        Assert.Equal(409, (await Assert.ThrowsAsync<ClientCallException>(() => held.WaitAsync(TestServer.Patience))).Status);
    }

    [Fact]
    public async Task A_clients_refusal_reaches_the_caller_with_its_status()
    {
        await using var server = await TestServer.StartAsync();
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        await client.WelcomeAsync();
        await using var call = await server.Region.CallClientAsync(client.Node.Id, "fs.stat", "{}"u8.ToArray(), CancellationToken.None);
        var open = await client.EventuallyAsync(() => client.Calls.FirstOrDefault(f => f.StreamOpen is not null)?.StreamOpen, "the call");

        await client.SendAsync(new ClientFrame { StreamEnd = new StreamEnd { StreamId = open.StreamId, Status = 404, Error = "no such file" } });

        var refused = await Assert.ThrowsAsync<ClientCallException>(async () =>
        {
            await foreach (var _ in call.ReadAllAsync(CancellationToken.None))
            {
            }
        });
        Assert.Equal(404, refused.Status);
        Assert.Equal("no such file", refused.Message);
    }

    [Fact]
    public async Task A_call_to_a_client_that_is_not_connected_fails_at_once_and_one_under_way_when_it_leaves()
    {
        await using var server = await TestServer.StartAsync();
        await Assert.ThrowsAsync<ClientUnreachableException>(() => server.Region.CallClientAsync(new NodeId(Guid.NewGuid()), "fs.ls", "{}"u8.ToArray(), CancellationToken.None));

        var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        await client.WelcomeAsync();
        await using var call = await server.Region.CallClientAsync(client.Node.Id, "fs.logs", "{}"u8.ToArray(), CancellationToken.None);
        await client.DisposeAsync();

        await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            await foreach (var _ in call.ReadAllAsync(CancellationToken.None))
            {
            }
        });
    }

    [Fact]
    public async Task A_call_waits_for_a_client_that_has_just_lost_its_connection()
    {
        await using var server = await TestServer.StartAsync();

        // The call waits for 3 s, and the first connection of a process can take longer.
        await using var earlier = await FakeClient.ConnectAsync(server.Link, Samples.Node("earlier"));
        await earlier.WelcomeAsync();

        var node = Samples.Node("client-1");
        await server.SendAsync<ICommandReply>(c => new RegisterNode(c, node));
        await server.SendAsync<ICommandReply>(c => new UpdateNodeStatus(c, node.Id, NodeStatus.Ready, ""));
        await server.EventuallyAsync(s => s.FindNode(node.Id) is { Status: NodeStatus.Ready } ready ? ready : null, "the node is ready");

        var calling = server.Region.CallClientAsync(node.Id, "fs.ls", "{}"u8.ToArray(), CancellationToken.None);
        await using var client = await FakeClient.ConnectAsync(server.Link, node);

        await using var call = await calling;
        await client.EventuallyAsync(() => client.Calls.FirstOrDefault(f => f.StreamOpen is not null), "the call");
    }

    [Fact]
    public async Task A_client_that_comes_back_unchanged_writes_nothing_and_is_sent_nothing_that_it_has()
    {
        await using var server = await TestServer.StartAsync();
        var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        await client.WelcomeAsync();
        await server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("web"), Samples.Service("web")));
        var known = (await client.RunningAsync(1)).ToDictionary(a => AllocationId.Parse(a.Id), a => a.AllocModifyIndex);
        await client.DisposeAsync();
        var index = server.Region.State.FindNode(client.Node.Id)!.ModifyIndex;

        await using var back = await FakeClient.ConnectAsync(server.Link, client.Node, known: known, resumes: true);
        await back.WelcomeAsync();
        await server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("more"), Samples.Service("more")));

        Assert.Equal("more", Assert.Single(await back.RunningAsync(1)).JobId);
        Assert.Equal(0, back.FullSets);
        Assert.Equal(index, server.Region.State.FindNode(client.Node.Id)!.ModifyIndex);
    }

    [Fact]
    public async Task A_node_that_was_marked_down_while_its_client_is_connected_is_ready_again_at_once()
    {
        await using var server = await TestServer.StartAsync(o => o with { HeartbeatTtl = TimeSpan.FromSeconds(60), HeartbeatGrace = TimeSpan.FromSeconds(30) });
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"), heartbeats: false);
        await client.WelcomeAsync();

        await server.SendAsync<CommandAccepted>(c => new UpdateNodeStatus(c, client.Node.Id, NodeStatus.Down, "a mistake"));

        await server.EventuallyAsync(s => s.FindNode(client.Node.Id) is { Status: NodeStatus.Ready } node ? node : null, "the node is ready again");
    }

    [Fact]
    public async Task Any_message_of_a_client_is_a_sign_of_life()
    {
        await using var server = await TestServer.StartAsync(TestServer.WithShortGrace);
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"), heartbeats: false);
        await client.WelcomeAsync();

        // Twice as long as a silent client has.
        var until = DateTimeOffset.UtcNow + (2 * HeartbeatTtl.AllowedSilence(TimeSpan.Zero, 1, server.Options));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        while (DateTimeOffset.UtcNow < until && await timer.WaitForNextTickAsync())
            await client.SendAsync(new ClientFrame { StreamCredit = new StreamCredit { StreamId = "none", Bytes = 1 } });

        Assert.False(client.Ended);
        Assert.Equal(NodeStatus.Ready, server.Region.State.FindNode(client.Node.Id)!.Status);
    }

    [Fact]
    public async Task A_client_that_does_not_begin_with_a_hello_is_refused()
    {
        await using var server = await TestServer.StartAsync();
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"), hello: new ClientFrame { Heartbeat = new Heartbeat { Sequence = 1 } });

        Assert.Contains("expected a hello", (await client.EventuallyAsync(() => client.Rejected, "a rejection")).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_comes_while_too_many_are_being_registered_waits_for_its_turn()
    {
        await using var server = await TestServer.StartAsync();
        var gate = server.Node.Current!.Link!.Hellos;
        var places = new List<IDisposable>();
        while (gate.EnterAsync(default) is { IsCompleted: true } entered)
            places.Add((await entered).Place!);

        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        places.ForEach(p => p.Dispose());
        await client.WelcomeAsync();
        Assert.Null(client.Rejected);
    }

    [Fact]
    public async Task Clients_that_come_while_too_many_are_waiting_are_told_when_to_come_back()
    {
        await using var server = await TestServer.StartAsync();
        var gate = server.Node.Current!.Link!.Hellos;
        using var waiting = new CancellationTokenSource();
        var places = new List<IDisposable>();
        while (true)
        {
            var entered = gate.EnterAsync(waiting.Token);
            if (!entered.IsCompleted) continue;
            if ((await entered).Place is not { } place) break;
            places.Add(place);
        }

        await using (var early = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1")))
        {
            var rejected = await early.EventuallyAsync(() => early.Rejected, "a rejection");
            Assert.True(rejected.Retry);
            Assert.InRange(rejected.RetryAfterMs, 1000, 30_000);
        }

        await waiting.CancelAsync();
        places.ForEach(p => p.Dispose());
        await using var later = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        await later.WelcomeAsync();
    }

    [Fact]
    public async Task Heartbeats_are_answered_with_the_time_for_the_next_and_where_the_servers_are()
    {
        await using var server = await TestServer.StartAsync();
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));

        var welcome = await client.WelcomeAsync();
        await client.EventuallyAsync(() => client.Heartbeats >= 2 ? "beats" : null, "answers to heartbeats");

        Assert.InRange(welcome.TtlMs, 2000, 4000);
        Assert.Equal("server-1", welcome.ServerName);
        Assert.Single(welcome.Servers);
    }
}
