using System.Diagnostics.Metrics;
using Actors.Server.Entities;
using Actors.Server.Telemetry;
using Actors.Server.Tests.Hosting;
using Actors.Testing;
using Akka.Actor;
using Akka.Configuration;
using Xunit;

namespace Actors.Server.Tests.Telemetry;

public sealed class ActorMetricsSpecs
{
    [Fact]
    public async Task Messages_their_time_restarts_and_actors_are_counted_by_type()
    {
        using var system = ActorSystem.Create("measured", ConfigurationFactory.ParseString($$"""
            akka {
              stdout-loglevel = OFF
              loglevel = OFF
              actor.default-mailbox.mailbox-type = "{{typeof(MeasuredMailbox).AssemblyQualifiedName}}"
              actor.mailbox.unbounded-deque-based.mailbox-type = "{{typeof(MeasuredDequeMailbox).AssemblyQualifiedName}}"
            }
            """));
        var metrics = ActorMetrics.Of(typeof(Worker));
        using var gate = new ManualResetEventSlim();
        var worker = system.ActorOf(Props.Create(() => new Worker()));

        worker.Tell("keep");
        worker.Tell("fail");
        worker.Tell(gate);
        worker.Tell("one");
        worker.Tell("two");
        await Eventually.IsSoAsync(
            () => Task.FromResult(metrics.Totals is { Received: 4, Waiting: 2 }), "two messages wait behind the third", TestServer.Patience);
        Assert.Equal((1, 1), (metrics.Totals.Actors, metrics.Totals.Restarts));

        // Longer than the 20 ms below, because timers use a coarser clock and can end early.
        await Task.Delay(40);
        gate.Set();
        Assert.Equal("two", await worker.Ask<string>("last", TestServer.Patience));
        await worker.GracefulStop(TestServer.Patience);
        Assert.Equal((0, 0), (metrics.Totals.Waiting, metrics.Totals.Actors));
        Assert.True(System.Diagnostics.Stopwatch.GetElapsedTime(0, metrics.Totals.Ticks) >= TimeSpan.FromMilliseconds(20));
    }

    [Fact]
    public async Task Restarts_are_counted_by_exception()
    {
        var counted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var listener = new MeterListener();
        listener.SetMeasurementEventCallback<long>((_, _, labels, _) =>
        {
            if (labels[0].Value is nameof(ArithmeticException))
                counted.TrySetResult();
        });
        listener.EnableMeasurementEvents(Traced.ActorFailures);
        using var system = ActorSystem.Create("failing", ConfigurationFactory.ParseString("akka { stdout-loglevel = OFF, loglevel = OFF }"));
        await system.ActorOf(Props.Create(() => new FailureCounter())).Ask<ActorIdentity>(new Identify(1), TestServer.Patience);

        system.ActorOf(Props.Create(() => new Failing())).Tell("fail");

        await counted.Task.WaitAsync(TestServer.Patience);
    }

    private sealed class Failing : UntypedActor
    {
        protected override void OnReceive(object message) => throw new ArithmeticException();
    }

    private sealed class Worker : ReceiveActor, IWithUnboundedStash
    {
        private string _last = "";

        public Worker()
        {
            Receive<string>(text => text == "keep", _ => Stash.Stash());
            Receive<string>(text => text == "fail", _ => throw new InvalidOperationException("asked to fail"));
            Receive<string>(text => text == "last", _ => Sender.Tell(_last));
            Receive<string>(text => _last = text);
            Receive<ManualResetEventSlim>(gate => gate.Wait());
        }

        public IStash Stash { get; set; } = null!;
    }
}
