using Actors.Client.Fingerprints;
using Actors.Client.Hosting;
using Actors.Contracts.Link;
using Actors.Ingress;
using Actors.Machine;

namespace Actors.Client.Usage;

/// <summary>Measures the machine, its tasks and its ingress.</summary>
internal sealed class UsageSampler(ClientContext context, ClientStatus status)
{
    private const double Mebibyte = 1024 * 1024;

    private readonly CoreStatistics _cores = new();

    public async Task<UsageReport> MeasureAsync(CancellationToken cancellationToken)
    {
        var traffic = await MeasureTrafficAsync(cancellationToken).ConfigureAwait(false);
        var running = from allocation in context.Registry.All
                      from task in allocation.Value.Running
                      select new SampledTask(allocation.Key, task.Key, task.Value.StatsAsync);
        var report = UsageFrames.ReportOf(await TaskSampler.MeasureAsync(running, cancellationToken).ConfigureAwait(false));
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
}
