using System.Diagnostics.Metrics;
using Actors.Api.Endpoints;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Server;
using Actors.State.Jobs;

namespace Actors.Api.Telemetry;

/// <summary>The region in numbers under Nomad's names, so that dashboards and alerts that were made for Nomad work. Read from the replica when metrics are collected.</summary>
internal sealed class RegionMetrics : IDisposable
{
    private readonly Meter _meter = new("Actors.Api.Region");
    private readonly IRegion _region;

    public RegionMetrics(IRegion region)
    {
        _region = region;
        _meter.CreateObservableGauge("nomad.nomad.heartbeat.active", () => region.State.Nodes.Count(node => node.Status != NodeStatus.Down), description: "Nodes that are not down.");
        foreach (var status in (string[])[JobStatuses.Pending, JobStatuses.Running, JobStatuses.Dead])
            _meter.CreateObservableGauge($"nomad.nomad.job_status.{status}", () => region.State.Jobs.Count(job => job.Job.Status == status));
        Summarize("queued", group => group.Queued);
        Summarize("starting", group => group.Starting);
        Summarize("running", group => group.Running);
        Summarize("complete", group => group.Complete);
        Summarize("failed", group => group.Failed);
        Summarize("lost", group => group.Lost);
        Summarize("unknown", group => group.Unknown);
        _meter.CreateObservableGauge("nomad.raft.appliedIndex", () => (long)region.State.Index, description: "The index of the last event that this server has.");
        _meter.CreateObservableGauge("nomad.raft.lastIndex", () => (long)region.State.Index);
        _meter.CreateObservableGauge("nomad.raft.peers", () => region.Members.Count, description: "The region's servers.");
        _meter.CreateObservableGauge("nomad.nomad.autopilot.healthy", () => ServerHealthEndpoints.HealthOf(region).Healthy ? 1 : 0, description: "1 if all servers are healthy and a leader exists, otherwise 0.");
        _meter.CreateObservableGauge("nomad.nomad.autopilot.failure_tolerance", () => ServerHealthEndpoints.HealthOf(region).FailureTolerance, description: "Number of servers that can fail without an interruption.");
        _meter.CreateObservableGauge("nomad.nomad.blocked_evals.job.cpu", () => Wanted(resources => resources.CpuMhz), description: "Resources of allocations that cannot be placed yet.");
        _meter.CreateObservableGauge("nomad.nomad.blocked_evals.job.memory", () => Wanted(resources => resources.MemoryMb), description: "Resources of allocations that cannot be placed yet.");
        _meter.CreateObservableGauge("nomad.nomad.blocked_evals.cpu", () => Wanted(resources => resources.CpuMhz).Sum(job => job.Value), description: "Resources of all allocations that cannot be placed yet.");
        _meter.CreateObservableGauge("nomad.nomad.blocked_evals.memory", () => Wanted(resources => resources.MemoryMb).Sum(job => job.Value), description: "Resources of all allocations that cannot be placed yet.");
        _meter.CreateObservableGauge("nomad.runtime.alloc_bytes", () => GC.GetTotalMemory(forceFullCollection: false), description: "Memory of the agent's objects.");
        _meter.CreateObservableGauge("nomad.runtime.sys_bytes", () => Environment.WorkingSet, description: "Resident memory of the agent.");
        _meter.CreateObservableGauge("nomad.runtime.total_gc_runs", () => GC.CollectionCount(0), description: "Garbage collections since the agent's start.");
        _meter.CreateObservableGauge("nomad.runtime.total_gc_pause_ns", () => GC.GetTotalPauseDuration().TotalNanoseconds, description: "Time that garbage collections paused the agent since its start, in nanoseconds.");
        _meter.CreateObservableGauge("actors.servers.missing", CountMissingServers, "{server}", "Servers that belong to the region and do not run.");
        _meter.CreateObservableGauge("actors.leader.term", () => region.State.Term, description: "Grows with every change of the leader.");
        _meter.CreateObservableGauge("actors.log.skipped_events", () => region.State.SkippedEvents.Count, "{event}", "Events of the region's log that could not be applied, during the last week.");
    }

    public void Dispose() => _meter.Dispose();

    /// <summary>Akka's cluster forgets a dead member within seconds. A server that has not run since this one started is only among the voters of the log.</summary>
    private int CountMissingServers()
    {
        var members = _region.Members;
        var source = _region.Leader ?? members.FirstOrDefault(member => member.Name == _region.ServerName);
        var unlisted = source?.Log?.FindUnlistedVoters(members).Count ?? 0;
        return members.Count(member => member.Status is "failed" or "stopped") + unlisted + _region.UnknownServers;
    }

    private void Summarize(string name, Func<GroupSummary, int> count) => _meter.CreateObservableGauge($"nomad.nomad.job_summary.{name}", () => Count(count));

    private IEnumerable<Measurement<long>> Wanted(Func<Resources, int?> amount)
    {
        var state = _region.State;
        foreach (var job in state.Jobs)
        {
            if (state.SummaryOf(job.Id) is not { } summary || summary.Groups.All(group => group.Value.Queued == 0)) continue;
            var wanted = job.Job.TaskGroups.Sum(group => (long)(summary.Groups.TryGetValue(group.Name, out var counts) ? counts.Queued : 0) * group.Tasks.Sum(task => task.Resources is { } resources ? amount(resources) ?? 0 : 0));
            if (wanted > 0) yield return new Measurement<long>(wanted, new("job", job.Id.Id), new("namespace", job.Id.Namespace));
        }
    }

    private IEnumerable<Measurement<int>> Count(Func<GroupSummary, int> count)
    {
        var state = _region.State;
        foreach (var job in state.Jobs)
        {
            foreach (var (name, group) in state.SummaryOf(job.Id)?.Groups ?? EquatableMap<GroupSummary>.Empty)
                yield return new Measurement<int>(count(group), new("job", job.Id.Id), new("namespace", job.Id.Namespace), new("task_group", name));
        }
    }
}
