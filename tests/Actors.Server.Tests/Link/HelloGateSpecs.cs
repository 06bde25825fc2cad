using Actors.Server.Link;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Actors.Server.Tests.Link;

public sealed class HelloGateSpecs
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Only_so_many_clients_are_registered_at_the_same_time_and_the_others_wait_for_their_turn()
    {
        var gate = new HelloGate(2, _time);
        var (first, _) = await gate.EnterAsync(default);
        var (second, _) = await gate.EnterAsync(default);
        var (third, fourth) = (gate.EnterAsync(default), gate.EnterAsync(default));
        Assert.False(third.IsCompleted);

        second!.Dispose();
        second.Dispose();
        Assert.NotNull((await third).Place);
        Assert.False(fourth.IsCompleted);
        first!.Dispose();
        Assert.NotNull((await fourth).Place);
    }

    [Fact]
    public async Task Whoever_is_gone_or_has_waited_for_too_long_takes_no_place()
    {
        var gate = new HelloGate(1, _time);
        var (inside, _) = await gate.EnterAsync(default);
        using var gone = new CancellationTokenSource();
        var (cancelled, late) = (gate.EnterAsync(gone.Token), gate.EnterAsync(default));
        await gone.CancelAsync();
        Assert.Null((await cancelled).Place);
        _time.Advance(TimeSpan.FromSeconds(21));
        Assert.Equal((null, TimeSpan.FromSeconds(1)), await late);

        var next = gate.EnterAsync(default);
        inside!.Dispose();
        (await next).Place!.Dispose();
        Assert.NotNull((await gate.EnterAsync(default)).Place);
    }

    [Fact]
    public async Task Those_whose_turn_is_far_away_are_told_to_come_back_one_after_the_other()
    {
        var gate = new HelloGate(10, _time);
        for (var i = 0; i < 100; i++)
        {
            var (place, _) = await gate.EnterAsync(default);
            _time.Advance(TimeSpan.FromMilliseconds(100));
            place!.Dispose();
        }

        for (var i = 0; i < 10; i++)
            Assert.NotNull((await gate.EnterAsync(default)).Place);

        // Ten at a time, each of them 100 ms: a hundred clients a second. A thousand can wait for 10 s.
        var answers = Enumerable.Range(0, 2000).Select(_ => gate.EnterAsync(default)).ToList();
        var waits = new List<TimeSpan>();
        foreach (var answer in answers.Where(a => a.IsCompleted))
            waits.Add((await answer).RetryAfter);
        Assert.InRange(waits.Count, 950, 1050);
        Assert.InRange(waits[0].TotalSeconds, 9, 11);
        Assert.InRange(waits[^1].TotalSeconds, 18, 22);
        Assert.Equal(waits.Order(), waits);
    }
}
