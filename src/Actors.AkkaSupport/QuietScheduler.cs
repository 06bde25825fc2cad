using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Actors.AkkaSupport;

/// <summary>
/// Timers of an actor system. Akka's own scheduler wakes up 100 times a second to see whether something is due, which is most of what an idle agent costs.
/// This one sleeps until something is.
/// </summary>
internal sealed class QuietScheduler : SchedulerBase, IDateTimeOffsetNowTimeProvider, IDisposable
{
    private const long Awake = long.MinValue;

    // Timers of 100 ms and longer fire up to 10 ms late, so that several share a wake-up.
    private static readonly long Step = TimeSpan.FromMilliseconds(10).Ticks;

    // A repeated timer fires at multiples of the longest of these that divides its interval.
    private static readonly long[] Grids = [20 * Step, 10 * Step, 5 * Step];
    private static readonly TimeSpan StopWithin = TimeSpan.FromSeconds(5);

    private readonly PriorityQueue<Entry, long> _waiting = new();
    private readonly ConcurrentQueue<Entry> _added = new();
    private readonly object _sleep = new();
    private readonly Thread _thread;
    private readonly long _began = Stopwatch.GetElapsedTime(0).Ticks;

    // The time until which the thread sleeps.
    private long _wakeAt = Awake;
    private volatile bool _isStopped;

    /// <summary>Akka.NET creates schedulers with these parameters.</summary>
    public QuietScheduler(Config scheduler, ILoggingAdapter log)
        : base(scheduler, log)
    {
        _thread = new Thread(Run) { IsBackground = true, Name = "akka.scheduler" };
        _thread.Start();
    }

    public override TimeSpan MonotonicClock => HighResMonotonicClock;

    public override TimeSpan HighResMonotonicClock => Stopwatch.GetElapsedTime(0);

    protected override DateTimeOffset TimeNow => DateTimeOffset.Now;

    /// <summary>
    /// When a repeated timer fires next. Timers share their wake-ups, which cost more than their work. For that, one interval may be up to 200 ms shorter,
    /// but none is longer: heartbeats must not be late.
    /// </summary>
    /// <param name="now">The time since the scheduler began.</param>
    internal static TimeSpan NextRepetition(TimeSpan now, TimeSpan interval)
    {
        var at = (now + interval).Ticks;
        foreach (var grid in Grids)
        {
            if (interval.Ticks % grid == 0) return new TimeSpan(at / grid * grid);
        }

        return new TimeSpan(at);
    }

    /// <summary>What still waits is carried out at once, as Akka's own scheduler does it: somebody may wait for it.</summary>
    public void Dispose()
    {
        _isStopped = true;
        WakeUp();
        if (_thread == Thread.CurrentThread || !_thread.Join(StopWithin)) return;
        while (_added.TryDequeue(out var added)) _waiting.Enqueue(added, added.At);
        while (_waiting.TryDequeue(out var entry, out _)) Do(entry);
    }

    protected override void InternalScheduleTellOnce(TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Add(delay, TimeSpan.Zero, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Add(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) => Add(delay, TimeSpan.Zero, action, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) => Add(delay, TimeSpan.Zero, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) => Add(initialDelay, interval, action, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) => Add(initialDelay, interval, action.Run, cancelable);

    private void Add(TimeSpan delay, TimeSpan interval, Action action, ICancelable? cancelable)
    {
        if (_isStopped) throw new SchedulerException("The scheduler has stopped");
        var entry = new Entry(action, interval, cancelable) { At = DueAfter(delay) };
        _added.Enqueue(entry);

        // Either the thread finds the entry before it sleeps, or this finds that it sleeps for too long.
        Interlocked.MemoryBarrier();
        if (entry.At < Volatile.Read(ref _wakeAt)) WakeUp();
    }

    private long DueAfter(TimeSpan delay)
    {
        var at = HighResMonotonicClock.Ticks + delay.Ticks;
        return delay.Ticks < 10 * Step ? at : (at + Step - 1) / Step * Step;
    }

    private void WakeUp()
    {
        lock (_sleep) Monitor.Pulse(_sleep);
    }

    private void Run()
    {
        while (!_isStopped)
        {
            while (_added.TryDequeue(out var added)) _waiting.Enqueue(added, added.At);

            // A cancelled timer is not worth a wake-up.
            while (!_isStopped && _waiting.TryPeek(out var entry, out var at) && (at <= HighResMonotonicClock.Ticks || entry.IsCancelled))
            {
                _waiting.Dequeue();
                Do(entry);
                if (entry.Interval <= TimeSpan.Zero || entry.IsCancelled) continue;
                entry.At = _began + NextRepetition(new TimeSpan(HighResMonotonicClock.Ticks - _began), entry.Interval).Ticks;
                _waiting.Enqueue(entry, entry.At);
            }

            Sleep();
        }
    }

    private void Sleep()
    {
        lock (_sleep)
        {
            var next = _waiting.TryPeek(out _, out var at) ? at : long.MaxValue;
            Interlocked.Exchange(ref _wakeAt, next);
            if (_added.IsEmpty && !_isStopped)
            {
                var left = next - HighResMonotonicClock.Ticks;
                if (left > 0) Monitor.Wait(_sleep, (int)Math.Min(int.MaxValue, (left + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond));
            }

            Volatile.Write(ref _wakeAt, Awake);
        }
    }

    private void Do(Entry entry)
    {
        if (entry.IsCancelled) return;
        try
        {
            entry.Action();
        }
        catch (Exception e)
        {
            // Nothing that one timer does may end the others.
            Log.Error(e, "A scheduled action failed");
        }
    }

    private sealed record Entry(Action Action, TimeSpan Interval, ICancelable? Cancelable)
    {
        public long At { get; set; }

        public bool IsCancelled => Cancelable?.IsCancellationRequested == true;
    }
}
