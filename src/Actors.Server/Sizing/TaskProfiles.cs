using System.Collections.Concurrent;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Operations.Sizing;
using Actors.Server.Hosting;
using Actors.Server.Usage;
using Actors.State;
using Actors.State.Jobs;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Sizing;

/// <summary>What the tasks of the region have used. Every server keeps its own, outside the log.</summary>
internal sealed class TaskProfiles(ServerOptions options, ILogger<TaskProfiles> log) : IUsageObserver
{
    public const int MaxTasks = 10_000;

    private static readonly TimeSpan SaveInterval = TimeSpan.FromMinutes(10);

    private readonly string _path = Path.Combine(options.DataDir, "sizing.bin");

    // Changes hold both locks. Actors ask for advice and must not wait for the disk, so saving holds only the first, and reading the second.
    private readonly Lock _changing = new();
    private readonly Lock _reading = new();
    private Dictionary<ulong, TaskProfile> _profiles = [];
    private DateTimeOffset? _savedAt;
    private bool _isChanged;
    private ulong _index;

    /// <summary>The jobs with a policy that have run out of memory, with the index at which that was seen. The leader removes them.</summary>
    public ConcurrentDictionary<JobId, ulong> Failed { get; } = new();

    /// <param name="registered">The job whose tasks were observed.</param>
    /// <param name="version">The version whose sizes are judged.</param>
    public List<SizeAdvice> Advise(Job registered, Job version)
    {
        List<SizeAdvice> all = [];
        foreach (var (group, task, resource) in Resizing.ResourcesOf(version))
        {
            lock (_reading)
            {
                if (_profiles.TryGetValue(KeyOf(registered, group.Name, task.Name), out var profile)
                    && SizingRules.Advise(version, group, task, resource, profile, options.SizingHistory) is { } advice)
                    all.Add(advice);
            }
        }

        return all;
    }

    public void Observe(UsageRound round, RegionState state)
    {
        lock (_changing)
        {
            foreach (var job in round.Jobs.Values) AddSamples(job, round);
            if (state.Index != _index) FollowChanges(state, round.At);
            _savedAt ??= round.At;
            if ((round.At - _savedAt.Value).Duration() < SaveInterval) return;

            _savedAt = round.At;
            Forget(state, round.At);
            Save();
        }
    }

    public void Load()
    {
        try
        {
            _profiles = ProfileFile.Read(_path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            log.LogWarning("Cannot read {Path}: {Problem}. Right-sizing starts without a history on this server", _path, e.Message.TrimEnd('.'));
        }
    }

    public void Save()
    {
        lock (_changing)
        {
            try
            {
                if (_isChanged) ProfileFile.Write(_path, _profiles);
                _isChanged = false;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                log.LogWarning("Cannot write {Path}: {Problem}. A restart would lose the recent history for right-sizing", _path, e.Message.TrimEnd('.'));
            }
        }
    }

    // FNV-1a. A job that was purged and registered again has another index, and so starts without a history.
    private static ulong KeyOf(Job job, string group, string task)
    {
        const ulong Basis = 14695981039346656037, Prime = 1099511628211;
        var hash = (Basis ^ job.CreateIndex) * Prime;
        foreach (var name in (ReadOnlySpan<string>)[job.Namespace, job.Id, group, task])
        {
            foreach (var character in name) hash = (hash ^ character) * Prime;
            hash *= Prime;
        }

        return hash;
    }

    private TaskProfile? Open(ulong key, DateTimeOffset now)
    {
        _isChanged = true;
        return _profiles.GetValueOrDefault(key) ?? (_profiles.Count < MaxTasks ? _profiles[key] = new TaskProfile(now) : null);
    }

    private void AddSamples(JobUse job, UsageRound round)
    {
        foreach (var (group, tasks) in job.Groups)
        {
            foreach (var (task, use) in tasks.Tasks)
            {
                lock (_reading)
                    Open(KeyOf(job.Job, group, task), round.At)?.Add(round.At, round.Interval, use.CpuMhz.Count, use.CpuMhz.Sum, use.CpuMhz.Max, use.MemoryMb.Max);
            }
        }
    }

    private void FollowChanges(RegionState state, DateTimeOffset now)
    {
        foreach (var job in state.Jobs)
        {
            if (state.IndexOf(WatchTarget.AllocationsOf(job.Id)) > _index) AddFailures(state, job, now);
            if (_index == 0 || job.Job.JobModifyIndex <= _index || !SizedResource.HasPolicies(job.Job)) continue;
            if (job.Earlier.FirstOrDefault(version => version.JobModifyIndex <= _index) is not { } before) continue;
            foreach (var change in Resizing.Describe(job.Job).Except(Resizing.Describe(before))) log.LogInformation("Job {Job}: {Decision}", job.Id, change);
        }

        _index = state.Index;
    }

    private void AddFailures(RegionState state, JobState job, DateTimeOffset now)
    {
        var owner = job.Job.ParentId.Length > 0 ? state.FindJob(new JobId(job.Id.Namespace, job.Job.ParentId)) ?? job : job;
        foreach (var allocation in state.AllocationsOfJob(job.Id).Where(a => a.ModifyIndex > _index && a.CreateIndex >= owner.Job.CreateIndex))
        {
            foreach (var (task, taskState) in allocation.TaskStates)
            {
                if (SizingRules.FindFailure(allocation, task, taskState) is not { } failure) continue;
                lock (_reading) Open(KeyOf(owner.Job, allocation.TaskGroup, task), now)?.Add(now, failure);
                if (SizedResource.HasPolicies(owner.Job)) Failed[owner.Id] = state.Index;
            }
        }
    }

    private void Forget(RegionState state, DateTimeOffset now)
    {
        var registered = from job in state.Jobs from @group in job.Job.TaskGroups from task in @group.Tasks select KeyOf(job.Job, @group.Name, task.Name);
        var stale = _profiles.Where(profile => now - profile.Value.LastSeen > TimeSpan.FromDays(TaskProfile.Days)).Select(profile => profile.Key);
        foreach (var key in _profiles.Keys.Except(registered).Union(stale).ToList())
        {
            lock (_reading) _isChanged |= _profiles.Remove(key);
        }

        foreach (var job in Failed.Keys.Where(job => state.FindJob(job) is null)) Failed.TryRemove(job, out _);
    }
}
