using Actors.Agent.Runtime;
using Actors.Benchmarks;
using Actors.Benchmarks.Clusters;
using Actors.Benchmarks.Daily;
using Actors.Benchmarks.Machines;
using Actors.Benchmarks.Drivers;
using Actors.Benchmarks.Scaling;
using Actors.Benchmarks.Volumes;
using Actors.Benchmarks.Web;
using Actors.Server.Hosting;

CollectorSettings.Ensure(typeof(SoakCommand).Assembly);
if (args is [SoakCommand.Name, ..])
    return await SoakCommand.RunAsync(args[1..]);
if (args is [FaultsCommand.Name, ..])
    return await FaultsCommand.RunAsync(args[1..]);
if (args is [CommandsCommand.Name, ..])
    return await CommandsCommand.RunAsync(args[1..]);
if (args is [VolumesCommand.Name, ..])
    return await VolumesCommand.RunAsync(args[1..]);
if (args is [FuzzCommand.Name, ..])
    return await FuzzCommand.RunAsync(args[1..]);
if (args is [UpgradeCommand.Name, ..])
    return await UpgradeCommand.RunAsync(args[1..]);
if (args is [RegionsCommand.Name, ..])
    return await RegionsCommand.RunAsync(args[1..]);
if (args is [AkkaClusterCommand.Name, ..])
    return await AkkaClusterCommand.RunAsync(args[1..]);
if (args is [TutorialCommand.Name, ..])
    return await TutorialCommand.RunAsync(args[1..]);
if (args is [MachinesCommand.Name, ..])
    return await MachinesCommand.RunAsync(args[1..]);
if (args is [OutagesCommand.Name, ..])
    return await OutagesCommand.RunAsync(args[1..]);
if (args is [WebTabs.Name, .. var tabs])
    return await WebTabs.RunAsync(tabs);

var scenarios = args.Intersect(OverloadBenchmark.Scenarios).ToArray();
IBenchmark[] benchmarks =
[
    new AgentBenchmark(), new EndToEndBenchmark(jobs: 100, clients: 500), new EndToEndBenchmark(jobs: 1_000, clients: 5_000),
    new EndToEndBenchmark(jobs: 100, clients: 500, isReplicated: true), new EndToEndBenchmark(jobs: 1_000, clients: 5_000, isReplicated: true),
    new ReplicatedServersBenchmark(), new DriversBenchmark(), new RegionLogBenchmark(StorageKind.Sqlite),
    new RegionLogBenchmark(StorageKind.PostgreSql), new RegionLogBenchmark(StorageKind.Raft), new SchedulingBenchmark(), new GridBenchmark(),
    new PackingBenchmark(), new JobSpecBenchmark(), new TortureBenchmark(), new DailyBenchmark(), new PausesBenchmark(), new IngressBenchmark(),
    new DnsBenchmark(), new ServicesBenchmark(isSmall: true), new ServicesBenchmark(isSmall: false), new WebBenchmark(),
    new OverloadBenchmark(isSmall: true, scenarios), new OverloadBenchmark(isSmall: false, scenarios), new ForwardingBenchmark(),
    new SecurityBenchmark(), new NomadBenchmark(), new IdleBenchmark(), new LoadShapesBenchmark(), new WakeBenchmark(), new UsageCostBenchmark(),
    new SizingCostBenchmark(), new GrowthBenchmark(), new SmallMachinesBenchmark(), new WanBenchmark(regions: 3, serversPerRegion: 2),
    new WanBenchmark(regions: 10, serversPerRegion: 5),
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
    Console.Error.WriteLine($"  {SoakCommand.Name,-16} {SoakCommand.What}");
    Console.Error.WriteLine($"  {FaultsCommand.Name,-16} {FaultsCommand.What}");
    Console.Error.WriteLine($"  {CommandsCommand.Name,-16} {CommandsCommand.What}");
    Console.Error.WriteLine($"  {VolumesCommand.Name,-16} {VolumesCommand.What}");
    Console.Error.WriteLine($"  {FuzzCommand.Name,-16} {FuzzCommand.What}");
    Console.Error.WriteLine($"  {RegionsCommand.Name,-16} {RegionsCommand.What}");
    Console.Error.WriteLine($"  {AkkaClusterCommand.Name,-16} {AkkaClusterCommand.What}");
    Console.Error.WriteLine($"  {MachinesCommand.Name,-16} {MachinesCommand.What}");
    Console.Error.WriteLine($"  {OutagesCommand.Name,-16} {OutagesCommand.What}");
    Console.Error.WriteLine($"  {TutorialCommand.Name,-16} {TutorialCommand.What}");
    Console.Error.WriteLine($"  {UpgradeCommand.Name,-16} {UpgradeCommand.What}");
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
