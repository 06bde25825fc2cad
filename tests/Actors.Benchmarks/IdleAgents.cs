using System.Text.Json.Nodes;
using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>The agents of one program that <see cref="IdleBenchmark"/> measures: three regions.</summary>
internal sealed class IdleAgents(string program) : IAsyncDisposable
{
    public const int Tasks = 50;

    private const string Job = "quiet";

    private static readonly TimeSpan TasksWithin = TimeSpan.FromMinutes(2);

    private readonly List<ComparedAgent> _all = [];
    private AgentApi? _withTasks;

    public string Name => ComparedAgent.NameOf(program);

    public IReadOnlyList<ComparedAgent> All => _all;

    /// <summary>A region of one server without clients.</summary>
    public ComparedAgent Server => _all[0];

    /// <summary>Server and client in dev mode.</summary>
    public ComparedAgent Both => _all[1];

    public IReadOnlyList<ComparedAgent> ThreeServers => _all[2..5];

    /// <summary>The client of <see cref="ThreeServers"/>, which runs the tasks.</summary>
    public ComparedAgent Client => _all[5];

    public async Task StartAsync()
    {
        await Add("-server", "-bootstrap-expect", "1").ReadyAsync(nodes: 0);
        await Add("-dev").ReadyAsync(nodes: 1);
        var first = Add("-server", "-bootstrap-expect", "3");
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => await first.Api.GetAsync("/v1/agent/self") is not null, $"the first of three servers of {Name} answers", TimeSpan.FromMinutes(1));
        for (var i = 1; i < 3; i++)
            Add("-server", "-bootstrap-expect", "3", "-join", first.ClusterAddress);
        foreach (var server in ThreeServers)
            await server.ReadyAsync(nodes: 0);
        Add("-client", "-servers", string.Join(',', ThreeServers.Select(server => server.RpcAddress)));
        await first.ReadyAsync(nodes: 1);
    }

    public async Task RunTasksAsync()
    {
        _withTasks = ThreeServers[0].Api;
        var job = await _withTasks.ParseAsync(AgentBenchmark.RawExec(Job));
        job["TaskGroups"]![0]!["Count"] = Tasks;
        await _withTasks.PutAsync("/v1/jobs", new JsonObject { ["Job"] = job });
        await _withTasks.RunningAsync(Job, Tasks, TasksWithin);
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            // Tasks outlive their client.
            if (_withTasks is not { } api) return;
            await api.DeleteAsync($"/v1/job/{Job}");
            await Eventually.DespiteHttpErrors.IsSoAsync(
                async () => (await api.AllocationsAsync(Job)).All(a => (string?)a["ClientStatus"] is not ("running" or "pending")),
                $"the tasks of {Name} have ended",
                TasksWithin);
        }
        finally
        {
            await Task.WhenAll(_all.Select(agent => agent.DisposeAsync().AsTask()));
        }
    }

    private ComparedAgent Add(params string[] arguments)
    {
        _all.Add(new ComparedAgent(program, arguments));
        return _all[^1];
    }
}
