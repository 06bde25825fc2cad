namespace Actors.Testing.Faults.Consistency;

/// <summary>One kind of requests that clients send all the time, and the check of their history.</summary>
internal abstract class Workload
{
    /// <summary>A client whose server is silent for longer continues with its next step, and records the answer when it comes.</summary>
    private static readonly TimeSpan SlowStep = TimeSpan.FromMilliseconds(400);

    public abstract int Successes { get; }

    protected virtual int Clients => 2;

    protected virtual TimeSpan Pause => TimeSpan.FromMilliseconds(500);

    /// <summary>Creates what the clients use. The region works at this time.</summary>
    public virtual Task PrepareAsync() => Task.CompletedTask;

    /// <summary>Runs the clients until the cancellation, and waits for their last answers.</summary>
    public Task RunAsync(CancellationToken stop) => Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => Task.Run(() => RunClientAsync(stop), CancellationToken.None)));

    /// <summary>Checks the history. The region works at this time.</summary>
    public abstract Task<IEnumerable<string>> FindProblemsAsync();

    protected abstract Task StepAsync();

    private async Task RunClientAsync(CancellationToken stop)
    {
        var steps = new List<Task>();
        while (!stop.IsCancellationRequested)
        {
            steps.Add(StepAsync());
            await Task.WhenAny(steps[^1], Task.Delay(SlowStep, CancellationToken.None));
            await Task.Delay(Pause * 2 * Random.Shared.NextDouble(), CancellationToken.None);
        }

        await Task.WhenAll(steps);
    }
}
