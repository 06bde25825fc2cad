using System.Diagnostics;
using System.Globalization;
using Actors.Api.Fixtures;
using Actors.Server.Admission;
using Actors.Web.Frame;
using Sample = Actors.Api.Fixtures.Samples;

namespace Actors.Benchmarks.Web;

/// <summary>
/// The web UI of a large region in memory. Tabs run in a second process, so that this one's processor time is the agent's.
/// </summary>
internal sealed class WebBenchmark : IBenchmark
{
    private const int Nodes = 5_000;
    private const int Allocations = 100_000;
    private const int Tabs = 50;
    private const int ChangesPerSecond = 100;
    private const int FirstLoads = 40;

    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(20);
    private static readonly string[] FirstAssets = ["page.css", "page.js", "merge.js", "mark.svg"];

    private readonly List<(ulong Index, long At)> _changes = [];
    private readonly Random _random = new(7);
    private int _number;

    public string Name => "web";

    public string What => $"web UI with {Nodes:N0} nodes and {Allocations:N0} allocations: size and processor time of pages, and of {Tabs} open tabs";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"Web UI, {Nodes:N0} nodes and {Allocations:N0} allocations (processor times of the agent)");
        var admission = new JobAdmission("global");
        var region = new InMemoryRegion(admission, TimeProvider.System);
        LargeRegion.Fill(region, Nodes, Allocations);
        await using var host = await MemoryApi.StartAsync(region, admission, _ => { });
        var address = new Uri(MemoryApi.AddressOf(host), "/ui/");

        await FirstLoadAsync(report, region, address, cancellationToken);

        // The pages are compiled, and the changes have their own price.
        await RunTabsAsync(region, address, Tabs, TimeSpan.FromSeconds(10), cancellationToken);
        var (bare, _) = await RunTabsAsync(region, address, 0, Measured, cancellationToken);
        var (busy, delays) = await RunTabsAsync(region, address, Tabs, Measured, cancellationToken);
        report.AtMost($"{Tabs} tabs at {ChangesPerSecond} changes per second", 100 * (busy - bare), "% of core", 10);
        report.AtMost("change → page with it, p50", delays.Median, "ms", 500);
        report.AtMost("change → page with it, p99", delays.Percentile(0.99), "ms");
    }

    private async Task FirstLoadAsync(Report report, InMemoryRegion region, Uri address, CancellationToken cancellationToken)
    {
        using var http = new HttpClient { BaseAddress = address };
        http.DefaultRequestHeaders.AcceptEncoding.ParseAdd("gzip");
        for (var i = 0; i < FirstLoads; i++) await http.GetByteArrayAsync("", cancellationToken);

        var before = Environment.CpuUsage.TotalTime;
        var size = 0;
        for (var i = 0; i < FirstLoads; i++)
        {
            Change(region);
            size = (await http.GetByteArrayAsync("", cancellationToken)).Length;
        }

        report.AtMost("overview, processor time", (Environment.CpuUsage.TotalTime - before).TotalMilliseconds / FirstLoads, "ms", 20);
        foreach (var asset in FirstAssets) size += (await http.GetByteArrayAsync(SiteAssets.Address(asset), cancellationToken)).Length;
        report.AtMost("first load, compressed", size / 1024.0, "KB", 60);
    }

    /// <summary>Changes the region while tabs are open. Returns the share of a core that this took, and how long changes needed to get onto a page.</summary>
    private async Task<(double Cores, Samples Delays)> RunTabsAsync(InMemoryRegion region, Uri address, int tabs, TimeSpan time, CancellationToken cancellationToken)
    {
        _changes.Clear();
        using var process = tabs > 0 ? WebTabs.Start(address, time, PagesOf(region).Take(tabs)) : null;
        if (process is not null) await process.StandardOutput.ReadLineAsync(cancellationToken);
        var (begun, before) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(1000.0 / ChangesPerSecond));
        while (Stopwatch.GetElapsedTime(begun) < time && await timer.WaitForNextTickAsync(cancellationToken))
        {
            // A busy machine skips ticks.
            while (_changes.Count < Stopwatch.GetElapsedTime(begun).TotalSeconds * ChangesPerSecond) Change(region);
        }

        var cores = (Environment.CpuUsage.TotalTime - before) / Stopwatch.GetElapsedTime(begun);
        return (cores, process is null ? new Samples() : await DelaysAsync(process, cancellationToken));
    }

    // Each line is the index that a page has, and when it was there.
    private async Task<Samples> DelaysAsync(Process process, CancellationToken cancellationToken)
    {
        var delays = new Samples();
        while (await process.StandardOutput.ReadLineAsync(cancellationToken) is { } line)
        {
            var parts = line.Split(' ');
            var (from, to, at) = (ulong.Parse(parts[0], CultureInfo.InvariantCulture), ulong.Parse(parts[1], CultureInfo.InvariantCulture), long.Parse(parts[2], CultureInfo.InvariantCulture));
            if (_changes.Find(c => c.Index > from) is { At: > 0 } first && first.Index <= to) delays.Add(Stopwatch.GetElapsedTime(first.At, at).TotalMilliseconds);
        }

        await process.WaitForExitAsync(cancellationToken);
        return delays;
    }

    private void Change(InMemoryRegion region)
    {
        var node = Sample.NodeId(1 + _random.Next(Nodes));
        if (region.State.AllocationsOfNode(node).FirstOrDefault() is not { } allocation) return;
        var running = Sample.Running(node, allocation.Id);
        region.Append(running with { Reports = [running.Reports[0] with { ClientDescription = $"Change {++_number}" }] });
        _changes.Add((region.State.Index, Stopwatch.GetTimestamp()));
    }

    /// <summary>What people have open: a few pages that all look at, and each their own.</summary>
    private static IReadOnlyList<string> PagesOf(InMemoryRegion region) =>
    [
        .. Enumerable.Repeat("", 10),
        .. Enumerable.Repeat("jobs", 10),
        .. Enumerable.Repeat("clients?view=table", 5),
        .. region.State.Jobs.Take(15).Select(job => $"jobs/{job.Id.Id}"),
        .. region.State.Nodes.Take(10).Select(node => $"clients/{node.Id}"),
    ];
}
