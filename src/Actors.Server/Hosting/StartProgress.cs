using System.Globalization;

namespace Actors.Server.Hosting;

/// <summary>What a starting server waits for, and how long each step took.</summary>
/// <param name="refusal">Why the server must not start, or null. That ends every wait.</param>
/// <param name="ended">Cancelled when the actor system has ended. That ends every wait.</param>
internal sealed class StartProgress(TimeProvider time, Func<string?> refusal, CancellationToken ended)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly List<string> _steps = [];
    private long _stepAt;
    private volatile string _waitingFor = "the other servers";

    public string WaitingFor
    {
        get => _waitingFor;
        set => _waitingFor = value;
    }

    public string Steps => string.Join(", ", _steps);

    public void BeginStep() => _stepAt = time.GetTimestamp();

    /// <summary>Ends a step and begins the next one.</summary>
    public void EndStep(string name)
    {
        ThrowIfRefused();
        _steps.Add(string.Create(CultureInfo.InvariantCulture, $"{name} {time.GetElapsedTime(_stepAt).TotalSeconds:0.0} s"));
        BeginStep();
    }

    public async Task DelayAsync(TimeSpan delay, CancellationToken cancellationToken)
    {
        ThrowIfRefused();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, ended);
        await Task.Delay(delay, time, either.Token).ConfigureAwait(false);
    }

    public async Task UntilAsync(Func<bool> isSo, CancellationToken cancellationToken)
    {
        while (!isSo())
            await DelayAsync(PollInterval, cancellationToken).ConfigureAwait(false);
    }

    private void ThrowIfRefused()
    {
        if (refusal() is { } reason)
            throw new RegionUnavailableException(reason);
    }
}
