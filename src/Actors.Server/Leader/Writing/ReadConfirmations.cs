using Actors.Contracts;
using Actors.Server.RegionLog;
using Akka.Actor;

namespace Actors.Server.Leader.Writing;

/// <summary>
/// Requests for the last committed index. They are answered once it is sure that no other server leads: this one may have been paused, and the others may have
/// continued without it. A look at the log tells, unless a write did so a moment ago.
/// </summary>
internal sealed class ReadConfirmations(RegionLogOptions options, AnswerBook answers)
{
    private readonly List<(LogRequest Request, IActorRef Asker)> _waiting = [];
    private readonly List<(LogRequest Request, IActorRef Asker)> _confirming = [];
    private long? _lookingSince;

    /// <summary>The timestamp at which no other server had begun a later term.</summary>
    public long ConfirmedAt { get; set; }

    public void Add(LogRequest request, IActorRef asker) => _waiting.Add((request, asker));

    /// <summary>Answers the waiting requests if the lease holds.</summary>
    /// <returns>Whether a look at the log must begin now.</returns>
    public bool AnswerOrLook(Func<ulong> index)
    {
        if (_waiting.Count == 0)
            return false;
        if (options.Time.GetElapsedTime(ConfirmedAt) < options.LeaderLease)
        {
            Answer(_waiting, index);
            return false;
        }

        if (_lookingSince is not null)
            return false;
        _lookingSince = options.Time.GetTimestamp();
        _confirming.AddRange(_waiting);
        _waiting.Clear();
        return true;
    }

    /// <summary>The look found no later term. Answers the requests that came before it began.</summary>
    public void Confirm(Func<ulong> index)
    {
        ConfirmedAt = Math.Max(ConfirmedAt, _lookingSince ?? 0);
        _lookingSince = null;
        Answer(_confirming, index);
    }

    public void FailLook(string reason)
    {
        _lookingSince = null;
        RefuseAll(reason);
    }

    public void RefuseAll(string reason)
    {
        foreach (var (request, asker) in _confirming.Concat(_waiting))
            answers.Add(asker, LogAnswer.Reject(request.Id, RefusalKind.Unavailable, reason));
        _confirming.Clear();
        _waiting.Clear();
    }

    private void Answer(List<(LogRequest Request, IActorRef Asker)> reads, Func<ulong> index)
    {
        foreach (var (request, asker) in reads)
            answers.Add(asker, new LogAnswer(request.Id, LogOutcome.Done, index()));
        reads.Clear();
    }
}
