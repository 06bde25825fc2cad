using System.Runtime.InteropServices;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Usage;

/// <param name="Rounds">How many rounds have used the report already.</param>
internal readonly record struct KeptReport(UsageReport Report, int Rounds);

/// <summary>Adds up the reports of nodes by job, by node and for the region.</summary>
internal sealed class RoundBuilder
{
    /// <summary>A report stands in for the next ones, which may be late.</summary>
    public const int RoundsPerReport = 3;

    // The first sample of a task has no CPU time, and the second one has that of its start.
    private const int StartingRounds = 3;
    private const double Mebibyte = 1024 * 1024;

    private readonly RegionState _state;
    private readonly UsageRound _round;
    private readonly Traffic _traffic = new();
    private readonly Dictionary<Guid, InstanceUse> _instances = [];

    private RoundBuilder(RegionState state, UsageRound round) => (_state, _round) = (state, round);

    /// <param name="previous">Shows which jobs have changed.</param>
    public static UsageRound Build(
        RegionState state, IReadOnlyDictionary<NodeId, KeptReport> reports, UsageRound? previous, DateTimeOffset now, TimeSpan interval)
    {
        var builder = new RoundBuilder(state, new UsageRound(now, interval));
        foreach (var job in state.Jobs.Where(job => job.Job is { Status: not JobStatuses.Dead, ParentId.Length: 0 })) builder.AddJob(job, previous);
        foreach (var node in state.Nodes.Where(node => node.Status == NodeStatus.Ready))
        {
            if (reports.TryGetValue(node.Id, out var kept) && kept.Rounds < RoundsPerReport) builder.AddNode(node, kept);
            else builder.AddSilentNode(node, kept.Report);
        }

        return builder.Finish();
    }

    private void AddJob(JobState job, UsageRound? previous)
    {
        var use = _round.Jobs[job.Id] = new JobUse(job.Job);
        var before = previous?.Jobs.GetValueOrDefault(job.Id)?.Job;
        var isChanged = previous is null ? job.Job.SubmitTime / 1_000_000 > (_round.At - _round.Interval).ToUnixTimeMilliseconds()
            : before?.Version != job.Job.Version;
        if (!isChanged) return;
        var change = before is not null && JobDecisions.DiffersInCountsOnly(before, job.Job) ? UsageMetric.CountChanges : UsageMetric.Deployments;
        use.Values.Add(change, 1);
        _round.Region.Add(change, 1);
    }

    private void AddSilentNode(Node node, UsageReport? last)
    {
        var isNew = _round.At - DateTimeOffset.FromUnixTimeSeconds(node.StatusUpdatedAt) < _round.Interval * RoundsPerReport;
        if (last?.IsProxySilent ?? !isNew) _round.SilentNode = node.Name;
        foreach (var service in last?.Services ?? []) FindTraffic(service)?.SilentNode = node.Name;
    }

    private void AddNode(Node node, KeptReport kept)
    {
        var report = kept.Report;
        var values = _round.Nodes[node.Id] = new UsageValues
        {
            [UsageMetric.CpuMhz] = report.CpuPercent / 100 * node.Resources.CpuMhz,
            [UsageMetric.CpuReservedMhz] = 0,
            [UsageMetric.MemoryMb] = report.MemoryMb,
            [UsageMetric.MemoryReservedMb] = 0,
            [UsageMetric.DiskPercent] = report.DiskPercent,
            [UsageMetric.Instances] = 0,
            [UsageMetric.Restarts] = 0,
        };
        AddTasks(node, report, values);
        AddTraffic(node, report, values);
        if (kept.Rounds == 0) AddRestarts(node, report, values);

        ReadOnlySpan<UsageMetric> summed =
        [
            UsageMetric.CpuMhz, UsageMetric.CpuReservedMhz, UsageMetric.MemoryMb, UsageMetric.MemoryReservedMb, UsageMetric.Instances, UsageMetric.Restarts,
        ];
        foreach (var metric in summed) _round.Region.Add(metric, values[metric]);
        _round.Region[UsageMetric.DiskPercent] = Math.Max(_round.Region[UsageMetric.DiskPercent] ?? 0, values[UsageMetric.DiskPercent] ?? 0);
    }

    private void AddTasks(Node node, UsageReport report, UsageValues values)
    {
        var mhzPerPercent = node.Resources.CpuMhz / (100d * Math.Max(1, node.Resources.CpuCores));
        _instances.Clear();
        foreach (var sample in MemoryMarshal.Cast<byte, TaskSample>(report.Tasks.Span))
        {
            if (!IsAmount(sample.CpuPercent) || !IsAmount(sample.MemoryMb) || (uint)sample.NameIndex >= report.TaskNames.Count) continue;
            if (FindOwn(node, new AllocationId(sample.Allocation)) is not { ClientTerminal: false } allocation) continue;
            var name = report.TaskNames[sample.NameIndex];
            if (FindJob(allocation.JobId) is not { } job || !allocation.Resources.Tasks.TryGetValue(name, out var reserved)) continue;

            var group = GetOrAdd(job.Groups, allocation.TaskGroup);
            var task = GetOrAdd(group.Tasks, name);
            task.CpuMhz.Add(sample.CpuPercent * mhzPerPercent);
            task.MemoryMb.Add(sample.MemoryMb);

            var startedAt = allocation.TaskStates.GetValueOrDefault(name)?.StartedAt ?? _round.At;
            var isSettled = !allocation.ServerTerminal && _round.At - startedAt >= _round.Interval * StartingRounds;
            var sum = _instances.GetValueOrDefault(sample.Allocation, new InstanceUse(job, group));
            _instances[sample.Allocation] = sum.Add(sample, reserved, isSettled);
        }

        foreach (var instance in _instances.Values) AddInstance(instance, instance.CpuPercent * mhzPerPercent, values);
    }

    private static void AddInstance(InstanceUse instance, double cpuMhz, UsageValues node)
    {
        var (job, group) = (instance.Job.Values, instance.Group);
        job.Add(UsageMetric.CpuMhz, cpuMhz);
        job.Add(UsageMetric.MemoryMb, instance.MemoryMb);
        foreach (var values in (ReadOnlySpan<UsageValues>)[job, node])
        {
            values.Add(UsageMetric.CpuReservedMhz, instance.ReservedMhz);
            values.Add(UsageMetric.MemoryReservedMb, instance.ReservedMb);
            values.Add(UsageMetric.Instances, 1);
        }

        node[UsageMetric.Deployments] ??= job[UsageMetric.Deployments];
        node[UsageMetric.CountChanges] ??= job[UsageMetric.CountChanges];
        if (!instance.IsSettled) return;
        group.CpuPercent.Add(instance.CpuPercent);
        group.CpuPercentOfReserved.Add(100 * cpuMhz / Math.Max(1, instance.ReservedMhz));
        group.MemoryBytes.Add(instance.MemoryMb * Mebibyte);
        group.MemoryPercentOfReserved.Add(100 * instance.MemoryMb / Math.Max(1, instance.ReservedMb));
    }

    private void AddTraffic(Node node, UsageReport report, UsageValues values)
    {
        if (report.IsProxySilent)
        {
            _round.SilentNode = node.Name;
            return;
        }

        var ofNode = new Traffic();
        foreach (var service in report.Services.Where(s => IsAmount(s.Requests) && IsAmount(s.Errors) && s.Open >= 0 && s.Latencies.All(IsAmount)))
        {
            FindTraffic(service)?.Add(service);
            ofNode.Add(service);
            _traffic.Add(service);
        }

        ofNode.WriteTo(values);
    }

    private void AddRestarts(Node node, UsageReport report, UsageValues values)
    {
        foreach (var text in report.Restarted)
        {
            if (!AllocationId.TryParse(text, out var id) || FindOwn(node, id) is not { } allocation) continue;
            FindJob(allocation.JobId)?.Values.Add(UsageMetric.Restarts, 1);
            values.Add(UsageMetric.Restarts, 1);
        }
    }

    private UsageRound Finish()
    {
        if (_round.Nodes.Count == 0) return _round;
        _traffic.WriteTo(_round.Region);
        foreach (var (id, job) in _round.Jobs)
        {
            Traffic.Sum(job.Services.Values).WriteTo(job.Values);
            job.Values.Add(UsageMetric.Restarts, 0);

            // A job without instances uses nothing. A job whose nodes do not report has a gap.
            if (job.Groups.Count > 0 || _state.AllocationsOfJob(id).Any(a => a.ClientStatus == AllocationClientStatus.Running)) continue;
            job.Values[UsageMetric.CpuMhz] = job.Values[UsageMetric.MemoryMb] = job.Values[UsageMetric.Instances] = 0;
            job.Values[UsageMetric.CpuReservedMhz] = job.Values[UsageMetric.MemoryReservedMb] = 0;
        }

        return _round;
    }

    private Allocation? FindOwn(Node node, AllocationId id) => _state.FindAllocation(id) is { } allocation && allocation.NodeId == node.Id ? allocation : null;

    private JobUse? FindJob(JobId id) => _round.Jobs.GetValueOrDefault(id)
        ?? (_state.FindJob(id)?.Job.ParentId is { Length: > 0 } parent ? _round.Jobs.GetValueOrDefault(new JobId(id.Namespace, parent)) : null);

    private Traffic? FindTraffic(ServiceReport report) =>
        report.Service is { } service && FindJob(new JobId(service.Namespace, service.JobId)) is { } job ? GetOrAdd(job.Services, service.Name) : null;

    private static bool IsAmount(float value) => value is >= 0 and < 1e12f;

    private static T GetOrAdd<T>(Dictionary<string, T> items, string name) where T : class, new() =>
        CollectionsMarshal.GetValueRefOrAddDefault(items, name, out _) ??= new T();

    private readonly record struct InstanceUse(
        JobUse Job, GroupUse Group, double CpuPercent = 0, double MemoryMb = 0, long ReservedMhz = 0, long ReservedMb = 0, bool IsSettled = true)
    {
        public InstanceUse Add(TaskSample sample, AllocatedTaskResources reserved, bool isSettled) => this with
        {
            CpuPercent = CpuPercent + sample.CpuPercent,
            MemoryMb = MemoryMb + sample.MemoryMb,
            ReservedMhz = ReservedMhz + reserved.CpuMhz,
            ReservedMb = ReservedMb + reserved.MemoryMb,
            IsSettled = IsSettled && isSettled,
        };
    }
}
