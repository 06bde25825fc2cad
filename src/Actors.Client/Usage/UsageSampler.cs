using System.Collections.Concurrent;
using Actors.Client.Fingerprints;
using Actors.Client.Hosting;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Drivers;
using Actors.Ingress;
using Actors.Machine;

namespace Actors.Client.Usage;

/// <summary>Measures the machine, its tasks and its ingress.</summary>
internal sealed class UsageSampler(ClientContext context, ClientStatus status)
{
    private const double Mebibyte = 1024 * 1024;

    // A container engine that gets hundreds of requests at once answers nothing else.
    private const int TasksAtOnce = 4;

    private static readonly TimeSpan MeasureWithin = TimeSpan.FromSeconds(5);

    private readonly CoreStatistics _cores = new();

    public async Task<UsageReport> MeasureAsync(CancellationToken cancellationToken)
    {
        var traffic = await MeasureTrafficAsync(cancellationToken).ConfigureAwait(false);
        var report = UsageFrames.ReportOf(await MeasureTasksAsync(cancellationToken).ConfigureAwait(false));
        var memory = ThisMachine.Facts.ReadMemory();
        var volumes = status.Node?.HostVolumes.Values.Select(volume => volume.Path) ?? [];
        report.CpuPercent = (float)(_cores.Measure().Average(core => (double?)core.Busy) ?? double.NaN);
        report.MemoryMb = (float)((memory.Total - memory.Available) / Mebibyte);
        report.DiskPercent = (float)(100 * volumes.Append(context.Options.DataDir).Max(path => ThisMachine.Facts.UseOf(path).Space));
        report.Restarted.Add(context.Counters.TakeRestarts().Select(id => id.ToString()));
        report.Services.Add(traffic?.Select(UsageFrames.ReportOf) ?? []);
        report.IsProxySilent = traffic is null;
        return report;
    }

    private async Task<IReadOnlyList<ServiceTraffic>?> MeasureTrafficAsync(CancellationToken cancellationToken)
    {
        if (context.Proxy is not { } proxy) return [];
        try
        {
            return await proxy.AskAsync(new ProxyRequest { Traffic = true }, cancellationToken).ConfigureAwait(false) is { } reply ? reply.Traffic : [];
        }
        catch (IOException)
        {
            return null;
        }
    }

    private async Task<IReadOnlyCollection<MeasuredTask>> MeasureTasksAsync(CancellationToken cancellationToken)
    {
        var measured = new ConcurrentQueue<MeasuredTask>();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(MeasureWithin);
        var running = context.Registry.All.SelectMany(allocation => allocation.Value.Running.Select(task => (Id: allocation.Key, Name: task.Key, task.Value)));
        foreach (var batch in running.Chunk(TasksAtOnce))
            await Task.WhenAll(batch.Select(task => MeasureTaskAsync(task.Id, task.Name, task.Value))).ConfigureAwait(false);
        return measured;

        async Task MeasureTaskAsync(AllocationId allocation, string name, IDriverTask task)
        {
            try
            {
                var usage = await task.StatsAsync(deadline.Token).WaitAsync(deadline.Token).ConfigureAwait(false);
                var memory = Math.Max(usage.MemoryRss, usage.MemoryUsage - usage.MemoryCache);
                measured.Enqueue(new MeasuredTask(allocation, name, usage.CpuPercent, memory / Mebibyte));
            }
            catch (Exception e) when (e is DriverException or OperationCanceledException or IOException or ObjectDisposedException)
            {
                // The task has just ended, or its engine does not answer. The servers notice that the sample is missing.
                return;
            }
        }
    }
}
