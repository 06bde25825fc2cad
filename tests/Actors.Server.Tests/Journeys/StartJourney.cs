using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Server.Tests.Hosting;
using Actors.Testing;
using Actors.Testing.Tiers;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using Akka.Persistence;
using Akka.Persistence.Sql.Journal;
using Xunit;

namespace Actors.Server.Tests.Journeys;

/// <summary>A server gets ready however often or long it is held up.</summary>
[Collection("clusters")]
[Needs(Need.Night)]
public sealed class StartJourney
{
    [Fact]
    public async Task A_server_whose_actor_system_ends_at_any_moment_of_its_start_starts_again()
    {
        foreach (var moment in (int[])[0, 20, 50, 100, 200, 400])
        {
            await using var server = await TestServer.LaunchAsync();
            await Task.Delay(moment);

            await server.Node.Latest!.System.Terminate();

            await Eventually.IsSoAsync(
                () => Task.FromResult(server.Node.Current is not null),
                $"the server is ready after its actor system ended {moment} ms after the start",
                TestServer.Patience);
            await server.Node.Ready;
        }
    }

    [Fact]
    public async Task A_server_whose_cluster_actor_cannot_be_created_starts_again()
    {
        FailingMailbox.Failures = 1;
        await using var server = await TestServer.StartAsync(o => o with { ActorSystemConfig = $"akka.actor.default-mailbox.mailbox-type = \"{typeof(FailingMailbox).AssemblyQualifiedName}\"" });

        Assert.Equal(-1, FailingMailbox.Failures);
    }

    [Fact]
    public async Task A_server_without_a_leader_says_what_is_wrong_with_a_job()
    {
        await using var server = await TestServer.LaunchAsync(o => o with { BootstrapExpect = 3, Seeds = [$"127.0.0.1:{FreePorts.Take(1)[0]}"] });

        var invalid = await server.SendAsync<CommandRefused>(c => new RegisterJob(c, Samples.Id("web"), Samples.Service("web") with { TaskGroups = [] }));
        var valid = await server.SendAsync<CommandRefused>(c => new RegisterJob(c, Samples.Id("web"), Samples.Service("web")));

        Assert.Equal(RefusalKind.Invalid, invalid.Kind);
        Assert.Equal(RefusalKind.Unavailable, valid.Kind);
    }

    [Fact]
    public async Task A_server_that_is_removed_while_it_reads_a_long_log_continues_where_it_was()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        for (var n = 0; n < 150; n++)
            await cluster.Servers[0].SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id($"job-{n}"), Samples.Service($"job-{n}")));
        var index = cluster.Servers[0].Region.State.Index;

        // Page by page, the whole log takes longer than the 20 s that a server once had to join.
        SlowJournal.Pause = TimeSpan.FromSeconds(4);
        await cluster.LaunchAsync(
            "slow", FreePorts.Take(1)[0], [TestCluster.AddressOf(cluster.Servers[0]).Port!.Value],
            $"akka.remote.dot-netty.tcp.applied-adapters = [trttl]\nakka.persistence.journal.sql.class = \"{typeof(SlowJournal).AssemblyQualifiedName}\"");
        var slow = cluster.Servers[2];
        var first = slow.Node.Latest!;
        var read = await Eventually.BecomesAsync(() => Task.FromResult(slow.Region.State.Index), i => i > 0, "the first page is read", TestServer.Patience);
        await Eventually.IsSoAsync(
            () => Task.FromResult(Cluster.Get(first.System).SelfMember.Status == MemberStatus.Up), "the slow server is in the cluster", TestServer.Patience);
        Cluster.Get(first.System).Down(TestCluster.AddressOf(slow));

        await Eventually.IsSoAsync(() => Task.FromResult(slow.Node.Latest != first), "the server starts again", TestServer.Patience);
        Assert.True(slow.Region.State.Index >= read, $"index {slow.Region.State.Index} after {read}");
        await slow.Node.Ready.WaitAsync(2 * TestServer.Patience);
        Assert.True(slow.Region.State.Index >= index);
        SlowJournal.Pause = TimeSpan.Zero;
    }

    /// <summary>A database that takes long to answer with the log's rows.</summary>
    private sealed class SlowJournal(Config config) : SqlWriteJournal(config)
    {
        public static TimeSpan Pause { get; set; }

        public override async Task ReplayMessagesAsync(Akka.Actor.IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max, Action<IPersistentRepresentation> recoveryCallback)
        {
            await Task.Delay(Pause);
            await base.ReplayMessagesAsync(context, persistenceId, fromSequenceNr, toSequenceNr, max, recoveryCallback);
        }
    }

    /// <summary>Akka's default mailbox, with a plugin that prevents the creation of the cluster actor for some times.</summary>
    private sealed class FailingMailbox : MailboxType, IProducesMessageQueue<UnboundedMessageQueue>
    {
        public FailingMailbox(Settings settings, Config config)
            : base(settings, config)
        {
            ((ExtendedActorSystem)settings.System).ActorPipelineResolver.Register(new Plugin());
        }

        public static int Failures { get; set; }

        public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new UnboundedMessageQueue();

        private sealed class Plugin : ActorProducerPluginBase
        {
            public override bool CanBeAppliedTo(Type actorType) =>
                actorType.Name == "ClusterDaemon" && Failures-- > 0 ? throw new InvalidOperationException("asked to fail") : base.CanBeAppliedTo(actorType);
        }
    }
}
