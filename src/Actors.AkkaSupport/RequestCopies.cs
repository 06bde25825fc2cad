using Actors.Contracts;

namespace Actors.AkkaSupport;

/// <summary>Tracks the copies of a repeated request. Any success is final, but a refusal only if no other copy can still take effect.</summary>
/// <param name="resendAfter">The wait for each unanswered copy. It adds up, because every repetition costs a slow region more work.</param>
internal sealed class RequestCopies<TAnswer>(TimeSpan resendAfter, TimeProvider time) where TAnswer : class
{
    private readonly List<Task<TAnswer>> _unanswered = [];
    private bool _hasUnknownOutcome;

    /// <summary>Whether a copy has taken effect, or will, without an answer that says so.</summary>
    public bool MayTakeEffect => _hasUnknownOutcome || _unanswered.Count > 0;

    /// <summary>Adds a copy that was just sent.</summary>
    /// <returns>The next answer to any copy, or null if it is time to send another.</returns>
    public Task<TAnswer?> AddAsync(Task<TAnswer> copy, CancellationToken cancellationToken)
    {
        _unanswered.Add(copy);
        return TakeAnswerAsync(resendAfter * _unanswered.Count, cancellationToken);
    }

    /// <summary>Waits for the other copies after a refusal.</summary>
    /// <returns>The success of another copy, the refusal, or a timeout if the outcome stays unknown.</returns>
    public async Task<object> SettleAsync(CommandRefused refusal, CancellationToken cancellationToken)
    {
        while (_unanswered.Count > 0 && await TakeAnswerAsync(resendAfter, cancellationToken).ConfigureAwait(false) is { } answer)
        {
            if (answer is not CommandRefused) return answer;
        }

        return MayTakeEffect ? Refusals.AsUnknownOutcome(refusal) : refusal;
    }

    private async Task<TAnswer?> TakeAnswerAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        Task<TAnswer> first;
        try
        {
            first = await Task.WhenAny(_unanswered).WaitAsync(timeout, time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return null;
        }

        // A copy that was cancelled stays unanswered.
        var answer = await first.ConfigureAwait(false);
        _unanswered.Remove(first);
        _hasUnknownOutcome |= answer is CommandRefused { Kind: RefusalKind.Timeout };
        return answer;
    }
}

internal static class Refusals
{
    /// <summary>Turns a refusal into an unknown outcome, because an earlier attempt may have taken effect.</summary>
    public static CommandRefused AsUnknownOutcome(CommandRefused refusal) => refusal.Kind == RefusalKind.Timeout
        ? refusal
        : new CommandRefused(RefusalKind.Timeout, $"It is not known whether the request took effect. Its last attempt failed: {refusal.Message}");
}
