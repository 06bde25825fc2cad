using System.Text.Json;
using Actors.Client.Dns;
using Actors.Client.Hosting;
using Actors.Client.Services;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Actors.Client.Fixtures;

/// <summary>A whole client on a data folder of its own, against a server's end of the link. It can be dropped and started again as after a crash.</summary>
internal sealed class TestClient : IAsyncDisposable
{
    /// <summary>How long what must come may take, on a machine that is busy with other things.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly TimeProvider _time;
    private ClientService? _service;

    private TestClient(FakeServer server, string data, Func<ClientOptions, ClientOptions> configure, TimeProvider time)
    {
        _time = time;
        Server = server;
        Data = data;
        Options = configure(new ClientOptions
        {
            DataDir = data,
            NodeName = "test-node",
            Servers = [server.Address],
            NetworkIp = "127.0.0.1",
            CloudMetadata = "",
            ShutdownTimeout = Patience,
            DriverAllowList = ["raw_exec"],
            Services = new ServiceOptions { Dns = new DnsOptions { Listen = [] } },
        });
    }

    public FakeServer Server { get; }

    public string Data { get; }

    public ClientOptions Options { get; set; }

    public ClientStatus Status { get; private set; } = new();

    public static async Task<TestClient> StartAsync(Func<ClientOptions, ClientOptions>? configure = null, TimeProvider? time = null)
    {
        var data = Directory.CreateTempSubdirectory("actors-client-").FullName;
        var client = new TestClient(await FakeServer.StartAsync(), data, configure ?? (o => o), time ?? TimeProvider.System);
        await client.StartAgainAsync();
        return client;
    }

    /// <summary>Starts the client on the same data folder.</summary>
    public async Task StartAgainAsync()
    {
        Status = new ClientStatus();
        _service = new ClientService(Options, Status, ClientHosting.NewDrivers(Options, TimeProvider.System), _time, NullLogger<ClientService>.Instance);
        await _service.StartAsync(CancellationToken.None);
    }

    /// <summary>Ends the client's actors and drivers without a word to its tasks.</summary>
    public async Task DropAsync()
    {
        if (_service is { } service) await service.DisposeAsync();
        _service = null;

        // Otherwise a request for the next client could go to the connection of this one.
        await Until(() => Server.Sessions == 0, "the connection to end");
    }

    public async ValueTask DisposeAsync()
    {
        Options = Options with { StopTasksOnShutdown = true };
        if (_service is not null) await DropAsync();
        await StartAgainAsync();
        await ReadyAsync();
        await DropAsync();
        await Server.DisposeAsync();
        Directory.Delete(Data, recursive: true);
    }

    /// <summary>The pid of a task's main process, from its control directory.</summary>
    public int PidOf(AllocationId allocation, string task) =>
        int.Parse(File.ReadAllText(Path.Combine(Data, "alloc", allocation.ToString(), ".control", task, "pid")).Split(' ')[0]);

    public string LogOf(AllocationId allocation, string task, string stream = "stdout")
    {
        var path = Path.Combine(Data, "alloc", allocation.ToString(), "alloc", "logs", $"{task}.{stream}.0");
        return File.Exists(path) ? File.ReadAllText(path) : "";
    }

    /// <summary>Waits until its node is registered.</summary>
    public Task ReadyAsync() => Status.Ready.WaitAsync(Patience);

    /// <summary>Waits until the client has a running task: it can be asked what the task uses.</summary>
    public async Task AttachedAsync(AllocationId allocation, string task)
    {
        var until = DateTime.UtcNow + Patience;
        while (true)
        {
            var (_, _, usage) = await Server.AskAsync(StreamMethods.AllocationStats, new AllocationArguments { AllocationId = allocation });
            if (usage.Length > 0 && JsonDocument.Parse(usage).RootElement.GetProperty("Tasks").TryGetProperty(task, out _)) return;
            if (DateTime.UtcNow > until) Assert.Fail($"waited in vain for task {task} of {allocation} to be attached");
            await Task.Delay(10);
        }
    }

    /// <summary>Waits until the client has processed the acknowledgements of all reports that the server has now.</summary>
    public async Task AcknowledgedAsync()
    {
        // A client sends its next report only when it has the acknowledgement of the last.
        var job = Given.Batch(Given.Shell("main", "true")) with { Id = "later" };
        var later = Given.Allocation(job);
        var count = Status.Allocations;
        Server.Want(later, job);
        await Until(later.Id, AllocationClientStatus.Complete);
        Server.Forget(later.Id, tell: true);
        await Until(() => Status.Allocations == count, "the later allocation to go");
    }

    /// <summary>Waits until the node has the fingerprints of these drivers. A node registers without those that take more than 5 s.</summary>
    public Task<Node> NodeWithAsync(params string[] drivers) =>
        Until(() => Server.Registered.FirstOrDefault(node => drivers.All(name => node.Drivers.ContainsKey(name))), "the node with its drivers");

    /// <summary>Waits for a report. Reports lag behind logs and files: after a wait for those, the latest report may still be an earlier one.</summary>
    public Task<AllocationReport> UntilReport(AllocationId allocation, Func<AllocationReport, bool> condition, string what) =>
        Until(
            () => Server.Latest.TryGetValue(allocation, out var report) && condition(report) ? report : null,
            what,
            () => Server.Latest.GetValueOrDefault(allocation));

    public Task<AllocationReport> Until(AllocationId allocation, AllocationClientStatus status) =>
        UntilReport(allocation, report => report.ClientStatus == status, $"allocation to be {status}");

    public static async Task<T> Until<T>(Func<T?> condition, string what, Func<object?>? found = null)
        where T : class
    {
        var until = DateTime.UtcNow + Patience;
        while (true)
        {
            if (condition() is { } value) return value;
            if (DateTime.UtcNow > until) Assert.Fail($"waited in vain for {what}; found {Describe(found?.Invoke())}");
            await Task.Delay(10);
        }
    }

    public static Task Until(Func<bool> condition, string what) => Until(() => condition() ? "" : null, what);

    private static string Describe(object? found) => found is AllocationReport report
        ? $"{report.ClientStatus}: {string.Join("; ", report.TaskStates.SelectMany(t => t.Value.Events.Select(e => $"{t.Key}: {e.Type}: {e.DisplayMessage}")))}"
        : found?.ToString() ?? "nothing";
}

/// <summary>Jobs for tests.</summary>
internal static class Given
{
    public static JobTask Shell(string name, string script) => new()
    {
        Name = name,
        Driver = "raw_exec",
        Config = EquatableMap.Of(("command", ConfigValue.Of("/bin/sh")), ("args", ConfigValue.Of([ConfigValue.Of("-c"), ConfigValue.Of(script)]))),
        KillTimeout = TimeSpan.FromSeconds(30),
        KillSignal = "SIGTERM",
    };

    public static Job Job(params JobTask[] tasks) => new()
    {
        Id = "job",
        Name = "job",
        Type = JobTypes.Service,
        Namespace = "default",
        TaskGroups = new[]
        {
            new TaskGroup
            {
                Name = "group",
                Count = 1,
                Tasks = tasks.ToEquatableList(),
                RestartPolicy = new RestartPolicy { Attempts = 2, Interval = TimeSpan.FromMinutes(10), Delay = TimeSpan.FromMilliseconds(50), Mode = "fail" },
            },
        }.ToEquatableList(),
    };

    public static Job Batch(params JobTask[] tasks) => Job(tasks) with { Type = JobTypes.Batch };

    public static Job With(this Job job, Func<TaskGroup, TaskGroup> change) => job with { TaskGroups = job.TaskGroups.Map(change) };

    public static Allocation Allocation(Job job, params AllocatedPort[] ports) => new()
    {
        Id = AllocationId.From(Guid.NewGuid()),
        JobId = new JobId("default", job.Id),
        JobVersion = job.Version,
        TaskGroup = "group",
        NameIndex = 0,
        NodeId = NodeId.From(Guid.NewGuid()),
        EvaluationId = EvaluationId.From(Guid.NewGuid()),
        Resources = new AllocatedResources(job.TaskGroups[0].Tasks.ToDictionary(t => t.Name, _ => new AllocatedTaskResources(100, 64)), 100, ports),
    };
}
