using Actors.Agent.Runtime;
using Actors.Benchmarks;
using Actors.Benchmarks.Daily;
using Actors.Benchmarks.Drivers;
using Actors.Benchmarks.Memory;
using Actors.Benchmarks.Scaling;
using Actors.Benchmarks.Volumes;
using Actors.Benchmarks.Web;
using Actors.Server.Hosting;

CollectorSettings.Ensure(typeof(Report).Assembly);
if (args is [VolumesCommand.Name, ..])
    return await VolumesCommand.RunAsync(args[1..]);
if (args is [WebTabs.Name, .. var tabs])
    return await WebTabs.RunAsync(tabs);

var scenarios = args.Intersect(OverloadBenchmark.Scenarios).ToArray();
IBenchmark[] benchmarks =
[
    new AgentBenchmark(), new EndToEndBenchmark(jobs: 100, clients: 500), new EndToEndBenchmark(jobs: 1_000, clients: 5_000),
    new EndToEndBenchmark(jobs: 100, clients: 500, isReplicated: true), new EndToEndBenchmark(jobs: 1_000, clients: 5_000, isReplicated: true),
    new ReplicatedServersBenchmark(), new DriversBenchmark(), new RegionLogBenchmark(StorageKind.Sqlite),
    new RegionLogBenchmark(StorageKind.PostgreSql), new RegionLogBenchmark(StorageKind.Raft), new SchedulingBenchmark(), new GridBenchmark(),
    new PackingBenchmark(), new JobSpecBenchmark(), new DailyBenchmark(), new PausesBenchmark(), new IngressBenchmark(),
    new DnsBenchmark(), new ServicesBenchmark(isSmall: true), new ServicesBenchmark(isSmall: false), new WebBenchmark(),
    new OverloadBenchmark(isSmall: true, scenarios), new OverloadBenchmark(isSmall: false, scenarios), new ForwardingBenchmark(),
    new SecurityBenchmark(), new NomadBenchmark(), new IdleBenchmark(), new LoadShapesBenchmark(), new WakeBenchmark(), new UsageCostBenchmark(),
    new SizingCostBenchmark(), new GrowthBenchmark(), new SmallMachinesBenchmark(), new WanBenchmark(regions: 3, serversPerRegion: 2),
    new WanBenchmark(regions: 10, serversPerRegion: 5), new DatabasesBenchmark(), new MeshBenchmark(), new AccessLogBenchmark(),
    new StandbyPassBenchmark(), new BatchQueueBenchmark(), new QueueLengthBenchmark(), new RebalancingBenchmark(),
    new CommandsBenchmark(), new RequestsBenchmark(), new MemoryBenchmark(gibibytes: 2), new MemoryBenchmark(gibibytes: 8),
];

using var cancel = new CancellationTokenSource();
Console.CancelKeyPress += (_, e) =>
{
    e.Cancel = true;
    cancel.Cancel();
};

const string All = "all";
var chosen = args is [All] ? benchmarks : [.. benchmarks.Where(b => args.Contains(b.Name))];
var unknown = args.Except(benchmarks.Select(b => b.Name)).Except(OverloadBenchmark.Scenarios).Except([All]).ToArray();
if (unknown.Length > 0 || chosen.Length == 0)
{
    Console.Error.WriteLine(unknown.Length > 0 ? $"no such benchmark: {string.Join(", ", unknown)}. There are:" : "Which benchmark? There are:");
    Console.Error.WriteLine($"  {All,-16} all of these, one after the other (hours)");
    foreach (var benchmark in benchmarks)
        Console.Error.WriteLine($"  {benchmark.Name,-16} {benchmark.What}");
    Console.Error.WriteLine($"  {VolumesCommand.Name,-16} {VolumesCommand.What}");
    return 1;
}

var report = new Report(Console.Out);
Console.WriteLine($"{Environment.ProcessorCount} cores, {GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 30} GiB, {System.Runtime.InteropServices.RuntimeInformation.FrameworkDescription}");
foreach (var benchmark in chosen)
    await benchmark.RunAsync(report, cancel.Token);

if (report.Missed.Count == 0)
    return 0;

Console.WriteLine($"\nmissed their bar: {string.Join("; ", report.Missed)}");
return 2;
