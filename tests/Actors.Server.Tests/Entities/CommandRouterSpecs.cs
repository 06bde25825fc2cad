using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Operators;
using Actors.Server.Admission;
using Actors.Server.Entities;
using Actors.State;
using Akka.Actor;
using Xunit;

namespace Actors.Server.Tests.Entities;

/// <summary>How a command finds an answer, whatever happens on the way.</summary>
public sealed class CommandRouterSpecs : IAsyncLifetime
{
    private readonly ActorSystem _system = ActorSystem.Create("router");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _system.Terminate();

    [Fact]
    public async Task An_answer_to_the_first_sending_counts_though_the_command_was_sent_again_meanwhile()
    {
        // As an entity does whose log is slow: it answers the first message late, and only then looks at the second.
        var reply = await RouterTo(Props.Create(() => new AnswersTheFirstWhenTheSecondComes())).SendAsync(Command(within: TimeSpan.FromSeconds(30)), CancellationToken.None);

        Assert.Equal(new CommandAccepted(7), reply);
    }

    [Fact]
    public async Task Without_any_answer_the_caller_hears_at_the_deadline_that_nobody_knows()
    {
        var reply = await RouterTo(Props.Create(() => new Silent())).SendAsync(Command(within: TimeSpan.FromMilliseconds(300)), CancellationToken.None);

        var refused = Assert.IsType<CommandRefused>(reply);
        Assert.Equal(RefusalKind.Timeout, refused.Kind);
        Assert.Contains("not known whether", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_of_a_server_is_not_decided_on_a_state_that_is_older_than_the_servers()
    {
        var seen = RegionState.Empty.Apply([new LogEntry(1, "operator", 1, new NamespaceApplied(new Namespace { Name = "dev" }, "a", default))], out _);

        Assert.Equal(1UL, RouterTo(Props.Create(() => new Silent()), seen).ContextFor("r", TimeSpan.FromSeconds(1)).SeenIndex);
    }

    private CommandRouter RouterTo(Props jobs, RegionState? state = null)
    {
        var region = _system.ActorOf(jobs);
        var submissions = new SubmissionControl(new AdmissionOptions(), () => RegionState.Empty, _ => new CancellationTokenSource(), TimeProvider.System);
        return new CommandRouter(region, ActorRefs.Nobody, ActorRefs.Nobody, ActorRefs.Nobody, new AnyIndex(state ?? RegionState.Empty), submissions, TimeProvider.System);
    }

    private static EvaluateJob Command(TimeSpan within) =>
        new(new CommandContext("r", DateTimeOffset.UtcNow + within), new JobId("default", "web"), ForceReschedule: false);

    private sealed class AnswersTheFirstWhenTheSecondComes : UntypedActor
    {
        private IActorRef? _first;

        protected override void OnReceive(object message)
        {
            if (_first is null)
                _first = Sender;
            else
                _first.Tell(new CommandAccepted(7));
        }
    }

    private sealed class Silent : UntypedActor
    {
        protected override void OnReceive(object message)
        {
        }
    }

    private sealed class AnyIndex(RegionState state) : IReplica
    {
        public RegionState State => state;

        public WriteProblem? WriteProblem => null;

        public Task<RegionState> WaitForIndexAsync(ulong index, CancellationToken cancellationToken) => Task.FromResult(state);

        public Task<RegionState> ReadConsistentAsync(CancellationToken cancellationToken) => Task.FromResult(state);

        public Task<RegionState> WaitForChangeAsync(WatchTarget target, ulong afterIndex, TimeSpan wait, CancellationToken cancellationToken) => Task.FromResult(state);

        public IDisposable Subscribe(Action<ReplicaUpdate> subscriber) => throw new NotSupportedException();
    }
}
