using System.Runtime.CompilerServices;
using Actors.Api.Http;

namespace Actors.Api.Tests;

/// <summary>Races between the follower's timeout and its source.</summary>
public sealed class FollowerRaceTests
{
    private readonly TaskCompletionSource<int> _item = new();
    private readonly ManualTimer _time = new();

    [Fact]
    public async Task An_item_that_arrives_just_after_the_pause_is_the_next_one()
    {
        await using var follower = Follow();

        Assert.Null(await NextAsync(follower, () => _item.SetResult(7)));

        Assert.True(await follower.NextAsync());
        Assert.Equal(7, follower.Current);
    }

    [Fact]
    public async Task A_timeout_of_the_source_is_not_taken_for_a_pause()
    {
        await using var follower = Follow();
        var failure = new TimeoutException("the source gave up");

        Assert.Null(await NextAsync(follower, () => _item.SetException(failure)));

        Assert.Same(failure, await Assert.ThrowsAsync<TimeoutException>(follower.NextAsync));
    }

    private Follower<int> Follow() => new(ItemsAsync, TimeSpan.FromMilliseconds(200), _time, CancellationToken.None);

    private async IAsyncEnumerable<int> ItemsAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return await _item.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits for an item, and runs an action after the wait has timed out but before the follower resumes.</summary>
    private Task<bool?> NextAsync(Follower<int> follower, Action meanwhile)
    {
        var before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new Interruption(meanwhile));
        var next = follower.NextAsync();
        SynchronizationContext.SetSynchronizationContext(before);
        _ = Task.Run(_time.Fire);
        return next;
    }

    /// <summary>A real timer could fire before the follower waits, and then nothing would interrupt it.</summary>
    private sealed class ManualTimer : TimeProvider
    {
        public Action Fire { get; private set; } = () => { };

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }

    private sealed class Interruption(Action meanwhile) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
            meanwhile();
            d(state);
        }
    }
}
