using System.Collections.Concurrent;
using Actors.AkkaSupport;
using Actors.Testing;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Xunit;

namespace Actors.Server.Tests.Hosting;

public sealed class QuietSchedulerSpecs : IDisposable
{
    private readonly QuietScheduler _scheduler = new(Config.Empty, NoLogger.Instance);
    private readonly ConcurrentQueue<string> _done = new();

    private IAdvancedScheduler Timers => _scheduler;

    public void Dispose() => _scheduler.Dispose();

    [Fact]
    public async Task Actions_run_when_they_are_due_in_whatever_order_they_were_added()
    {
        // On the scheduler's own thread, so that none runs before all are added.
        Timers.ScheduleOnce(TimeSpan.Zero, () =>
        {
            Timers.ScheduleOnce(TimeSpan.FromMilliseconds(400), () => _done.Enqueue("last"));
            Timers.ScheduleOnce(TimeSpan.FromMinutes(1), () => _done.Enqueue("much later"));
            Timers.ScheduleOnce(TimeSpan.FromMilliseconds(200), () => _done.Enqueue("second"));
            Timers.ScheduleOnce(TimeSpan.Zero, () => _done.Enqueue("first"));
        });

        await Eventually.IsSoAsync(() => Task.FromResult(_done.Count >= 3), "three are due");

        Assert.Equal(["first", "second", "last"], _done);
    }

    [Fact]
    public async Task Repeated_actions_go_on_until_they_are_cancelled_also_after_one_that_fails()
    {
        var cancelable = new Cancelable((IActionScheduler)_scheduler);
        Timers.ScheduleOnce(TimeSpan.Zero, () => throw new InvalidOperationException("expected"));
        Timers.ScheduleRepeatedly(TimeSpan.Zero, TimeSpan.FromMilliseconds(5), () => _done.Enqueue("again"), cancelable);
        await Eventually.IsSoAsync(() => Task.FromResult(_done.Count >= 5), "five times");

        cancelable.Cancel();

        // Actions run one after another, so one that had begun has ended by then.
        var passed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Timers.ScheduleOnce(TimeSpan.Zero, () => passed.SetResult());
        await passed.Task.WaitAsync(TestServer.Patience);
        var count = _done.Count;
        await Task.Delay(100);

        Assert.Equal(count, _done.Count);
    }

    [Theory]
    [InlineData(1001, 1000, 2000)]
    [InlineData(1199, 1000, 2000)]
    [InlineData(1030, 400, 1400)]
    [InlineData(1130, 500, 1600)]
    [InlineData(1060, 250, 1300)]
    [InlineData(1099, 100, 1100)]
    [InlineData(1033, 5, 1038)]
    public void Repeated_timers_share_their_wake_ups_and_are_never_late_for_it(int now, int interval, int next) =>
        Assert.Equal(TimeSpan.FromMilliseconds(next), QuietScheduler.NextRepetition(TimeSpan.FromMilliseconds(now), TimeSpan.FromMilliseconds(interval)));

    [Fact]
    public async Task None_is_lost_when_many_threads_add_them()
    {
        const int Each = 20_000;
        var count = 0;

        await Task.WhenAll(Enumerable.Range(0, 4).Select(thread => Task.Run(() =>
        {
            for (var i = 0; i < Each; i++) Timers.ScheduleOnce(TimeSpan.FromMilliseconds((i * 7 % 50) + thread), () => Interlocked.Increment(ref count));
        })));

        await Eventually.IsSoAsync(() => Task.FromResult(Volatile.Read(ref count) == 4 * Each), "all ran");
    }

    [Fact]
    public void What_waits_runs_at_the_end_and_nothing_is_added_after_it()
    {
        Timers.ScheduleOnce(TimeSpan.FromHours(1), () => _done.Enqueue("waits"));

        _scheduler.Dispose();

        Assert.Equal(["waits"], _done);
        Assert.Throws<SchedulerException>(() => Timers.ScheduleOnce(TimeSpan.Zero, () => { }));
    }
}
