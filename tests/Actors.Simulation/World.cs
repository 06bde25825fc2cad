using Actors.Server.Variables;
using Microsoft.Extensions.Logging;

namespace Actors.Simulation;

/// <summary>Three machines that are both servers and nodes, a backup target, and one application.</summary>
internal sealed class World
{
    private TimeSpan? _electionAt;

    public World(History history, string folder, Keyring keyring, RegionState firstState)
    {
        History = history;
        Keyring = keyring;
        Random = new Random(history.Seed);
        Log = new RegionLog(this, firstState);
        Nodes = [.. Enumerable.Range(1, 3).Select(number => new ModelNode(this, number, Path.Combine(folder, $"n{number}")))];
        Target = new ModelTarget(this);
        Shop = new Shop(this);
        Secrets = history.HasSecrets ? new Secrets(this) : null;
        Csi = history.Provider is { } provider ? new CsiSite(this, provider) : null;
        Ledger = new Ledger(this);
        Invariants = new Invariants(this);
    }

    public History History { get; }

    public Keyring Keyring { get; }

    public Random Random { get; }

    public VirtualTime Time { get; } = new();

    public RegionLog Log { get; }

    public IReadOnlyList<ModelNode> Nodes { get; }

    public ModelTarget Target { get; }

    public Shop Shop { get; }

    /// <summary>Null in histories without secrets.</summary>
    public Secrets? Secrets { get; }

    /// <summary>Takes the place of the shop in histories with CSI volumes, and is null in all others.</summary>
    public CsiSite? Csi { get; }

    public Ledger Ledger { get; }

    public Invariants Invariants { get; }

    public Wire Wire { get; } = new();

    public Leader? Leader { get; private set; }

    public RegionState State => Log.State;

    public DateTimeOffset Now => Time.GetUtcNow();

    /// <summary>The share of calls that fail before their effect, and of those that lose their answer after it.</summary>
    public double LossRate { get; set; }

    public List<string> Trace { get; } = [];

    /// <summary>The pairs of a phase and a step that have met.</summary>
    public HashSet<(string Phase, string Step)> Coverage { get; } = [];

    public Violation? Violation { get; private set; }

    /// <summary>Runs when a phase has changed or a node has changed its disk, before anybody else hears of it.</summary>
    public Action? OnMilestone { get; set; }

    public Guid CreateId()
    {
        Span<byte> bytes = stackalloc byte[16];
        Random.NextBytes(bytes);
        return new Guid(bytes);
    }

    public CommandContext CreateContext() => new(CreateId().ToString(), Now.AddMinutes(1));

    public ModelNode? FindNode(string? id) => Nodes.FirstOrDefault(node => node.Id.ToString() == id);

    public void Note(string text) => Trace.Add($"{Time.Elapsed.TotalSeconds,8:0.000} {text}");

    public void NoteMilestone(string text)
    {
        Note(text);
        OnMilestone?.Invoke();
    }

    public void Check(bool holds, string rule, string details = "")
    {
        if (!holds) Violation ??= new Violation(rule, details);
    }

    public bool LosesMessage() => LossRate > 0 && Random.NextDouble() < LossRate;

    public Task WaitAsync(double seconds, CancellationToken token = default) => Task.Delay(TimeSpan.FromSeconds(seconds), Time, token);

    public Task TravelAsync(CancellationToken token) => WaitAsync(Random.Next(1, 30) / 1000.0, token);

    public async Task WaitUntilAsync(Func<bool> condition, int mostSeconds)
    {
        for (var second = 0; second < mostSeconds && !condition(); second++) await WaitAsync(1);
    }

    /// <summary>Runs work that may meet an outage. Any other exception is a finding.</summary>
    public async Task TryAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e)
        {
            var isOutage = e is OperationCanceledException or RegionUnavailableException or IOException or Server.Volumes.VolumeException
                or ClientCallException or ClientUnreachableException or Server.Csi.CsiException;
            if (!isOutage) Check(holds: false, "Nothing throws unexpectedly", e.ToString());
        }
    }

    public void Repeat(double seconds, Action work, CancellationToken token = default) => _ = TryAsync(async () =>
    {
        await WaitAsync(Random.NextDouble(), token);
        while (true)
        {
            work();
            await WaitAsync(seconds, token);
        }
    });

    public void Start()
    {
        Repeat(seconds: 1, Elect);
        Repeat(seconds: 1, Invariants.CheckEachSecond);
        foreach (var node in Nodes) Repeat(seconds: 1, node.Tick);
    }

    /// <summary>Ends a term that has lost its server or its majority, and begins the next one after some seconds.</summary>
    public void Elect()
    {
        var voters = Nodes.Where(node => node.IsReachable).ToList();
        if (Leader is not null && (voters.Count < 2 || !Leader.Host.IsReachable)) Depose();
        if (Leader is not null || voters.Count < 2) return;
        _electionAt ??= Time.Elapsed + TimeSpan.FromSeconds(Random.Next(1, 8));
        if (Time.Elapsed < _electionAt) return;
        _electionAt = null;
        Leader = new Leader(this, voters[Random.Next(voters.Count)]);
        Leader.Start();
    }

    /// <param name="electionSeconds">How long no server leads, or null for the usual time.</param>
    public void Depose(int? electionSeconds = null)
    {
        Leader?.Depose();
        Leader = null;
        if (electionSeconds is { } seconds) _electionAt = Time.Elapsed + TimeSpan.FromSeconds(seconds);
    }
}

/// <param name="Rule">The invariant that does not hold.</param>
internal sealed record Violation(string Rule, string Details);

internal sealed class TraceLogger<T>(World world) : ILogger<T>
{
    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        world.Check(exception is null, "Nothing throws unexpectedly", $"{exception}");
        if (IsEnabled(logLevel)) world.Note($"warning: {formatter(state, exception)}");
    }
}
