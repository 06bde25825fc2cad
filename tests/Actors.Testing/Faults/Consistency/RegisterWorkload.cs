using System.Collections.Concurrent;

namespace Actors.Testing.Faults.Consistency;

/// <summary>Reads, writes, and checks and sets one object. The requests of a step follow each other without a pause, so that they meet servers that lag.</summary>
internal abstract class RegisterWorkload(string name) : Workload
{
    private const int RequestsPerStep = 3;

    private readonly ConcurrentQueue<RegisterAccess> _history = new();
    private long _values;
    private ulong _lastSeen;

    public override int Successes => _history.Count(access => access.Attempt.IsDone);

    protected string Name => name;

    public override Task PrepareAsync() => RepeatUntilDoneAsync(() => WriteAsync(NextValue(), expected: null));

    public override async Task<IEnumerable<string>> FindProblemsAsync()
    {
        await RepeatUntilDoneAsync(ReadAsync);
        return RegisterRules.FindProblems([.. _history]).Select(problem => $"{name}: {problem}");
    }

    protected abstract Task<RegisterAccess> ReadAsync();

    protected abstract Task<RegisterAccess> WriteAsync(string value, ulong? expected);

    protected virtual string NextValue() => $"{Interlocked.Increment(ref _values)}";

    protected override async Task StepAsync()
    {
        for (var request = 0; request < RequestsPerStep; request++)
        {
            var access = Random.Shared.Next(3) switch
            {
                0 => ReadAsync(),
                1 => WriteAsync(NextValue(), expected: null),
                _ => WriteAsync(NextValue(), Volatile.Read(ref _lastSeen)),
            };
            Record(await access);
        }
    }

    private Task RepeatUntilDoneAsync(Func<Task<RegisterAccess>> request) =>
        Eventually.BecomesAsync(async () => Record(await request()), access => access.Attempt.IsDone, $"a request about {name} is done");

    private RegisterAccess Record(RegisterAccess access)
    {
        _history.Enqueue(access);
        if (access.Attempt.IsDone) Volatile.Write(ref _lastSeen, access.Index);
        return access;
    }
}
