using Actors.AkkaSupport;
using Actors.Contracts;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Actors.Server.Tests.Entities;

/// <summary>What servers and the SDK answer when they have sent a request twice, and the second copy is refused.</summary>
public sealed class RequestCopiesSpecs
{
    private static readonly TimeSpan ResendAfter = TimeSpan.FromSeconds(4);
    private static readonly CommandRefused Conflict = new(RefusalKind.Conflict, "changed");

    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource<ICommandReply> _first = new();
    private readonly RequestCopies<ICommandReply> _copies;

    public RequestCopiesSpecs() => _copies = new(ResendAfter, _time);

    [Fact]
    public async Task A_late_success_of_the_first_copy_is_the_answer()
    {
        await RefuseSecondCopyAsync();
        var answer = _copies.SettleAsync(Conflict, CancellationToken.None);

        _first.SetResult(new CommandAccepted(7));

        Assert.Equal(new CommandAccepted(7), await answer);
    }

    [Theory]
    [InlineData(RefusalKind.Overloaded, RefusalKind.Conflict)]
    [InlineData(RefusalKind.Unavailable, RefusalKind.Conflict)]
    [InlineData(RefusalKind.Timeout, RefusalKind.Timeout)]
    public async Task The_refusal_counts_only_if_the_first_copy_had_no_effect(RefusalKind ofFirst, RefusalKind expected)
    {
        await RefuseSecondCopyAsync();
        var answer = _copies.SettleAsync(Conflict, CancellationToken.None);

        _first.SetResult(new CommandRefused(ofFirst, ""));

        Assert.Equal(expected, Assert.IsType<CommandRefused>(await answer).Kind);
    }

    [Fact]
    public async Task The_outcome_is_unknown_if_the_first_copy_stays_unanswered()
    {
        await RefuseSecondCopyAsync();
        var answer = _copies.SettleAsync(Conflict, CancellationToken.None);

        _time.Advance(ResendAfter);

        var refusal = Assert.IsType<CommandRefused>(await answer);
        Assert.Equal(RefusalKind.Timeout, refusal.Kind);
        Assert.EndsWith(Conflict.Message, refusal.Message, StringComparison.Ordinal);
    }

    private async Task RefuseSecondCopyAsync()
    {
        var silence = _copies.AddAsync(_first.Task, CancellationToken.None);
        _time.Advance(ResendAfter);
        Assert.Null(await silence);
        Assert.Equal(Conflict, await _copies.AddAsync(Task.FromResult<ICommandReply>(Conflict), CancellationToken.None));
    }
}
