namespace Actors.Testing.Faults.Consistency;

/// <summary>Clients of every kind, which use all servers at once and record their history.</summary>
internal sealed class ConcurrentClients : IAsyncDisposable
{
    private const int ProblemsPerWorkload = 4;

    private readonly Entrances _entrances;
    private readonly DispatchWorkload _dispatches;
    private readonly Workload[] _workloads;
    private readonly CancellationTokenSource _stop = new();
    private readonly List<(TimeSpan From, TimeSpan To)> _wrongClocks = [];
    private Task _running = Task.CompletedTask;

    public ConcurrentClients(ThreeServers region)
    {
        _entrances = new Entrances(region);
        _dispatches = new DispatchWorkload(_entrances);
        _workloads =
        [
            new VariableWorkload(_entrances, "switch", isSwitch: true),
            new VariableWorkload(_entrances, "counter", isSwitch: false),
            new JobWorkload(_entrances, "versioned"),
            new ScalingWorkload(_entrances, "scaled"),
            new LockWorkload(_entrances, (from, to) => _wrongClocks.Exists(wrong => wrong.From < to && from < wrong.To)),
            new TokenWorkload(_entrances),
            _dispatches,
        ];
    }

    public int Successes => _workloads.Sum(workload => workload.Successes);

    public async Task StartAsync()
    {
        await Task.WhenAll(_workloads.Select(workload => workload.PrepareAsync()));
        _running = Task.WhenAll(_workloads.Select(workload => workload.RunAsync(_stop.Token)));
    }

    /// <inheritdoc cref="DispatchWorkload.OverloadAsync"/>
    public Task OverloadAsync() => _dispatches.OverloadAsync();

    /// <summary>Runs a fault during which locks may expire early.</summary>
    public async Task ExcuseExpiryAsync(Func<Task> fault)
    {
        var from = _entrances.Now;
        await fault();
        _wrongClocks.Add((from, _entrances.Now));
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    public async Task<List<string>> FindProblemsAsync()
    {
        List<string> problems = [.. _entrances.FindUnusedServers("/v1/var/"), .. _entrances.FindUnusedServers("/v1/job")];
        foreach (var workload in _workloads)
        {
            problems.AddRange((await workload.FindProblemsAsync()).Take(ProblemsPerWorkload));
            if (workload.Successes == 0) problems.Add($"No request of {workload.GetType().Name} was done");
        }

        return problems;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await _entrances.DisposeAsync();
        _stop.Dispose();
    }
}
