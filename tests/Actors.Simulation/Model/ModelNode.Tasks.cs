using Actors.Client.Volumes.Databases;
using Actors.Contracts.Allocations;
using Actors.State.Jobs;

namespace Actors.Simulation;

/// <summary>A task of the shop, which writes one row each second.</summary>
internal sealed class Container(Allocation allocation, DataKey data)
{
    public AllocationId Id => allocation.Id;

    public DataKey Data => data;

    public bool IsDatabase => allocation.TaskGroup == Shop.Database;

    public required ShopVersion Version { get; init; }

    public bool IsRunning { get; set; }

    public bool HasMigrated { get; set; }

    /// <summary>The generation of the standby for which its commits wait, or null.</summary>
    public long? AwaitedStandby { get; set; }
}

internal sealed partial class ModelNode
{
    private static readonly TimeSpan ArchiveTimeout = TimeSpan.FromMinutes(1);

    private readonly List<Container> _containers = [];

    /// <summary>The containers that can acknowledge a write now.</summary>
    public IEnumerable<Container> Writers => _containers.Where(CanWrite);

    private bool CanWrite(Container container)
    {
        if (!container.IsRunning) return false;
        return container.AwaitedStandby is not { } generation || FindConnectedStandby(container.Data with { Generation = generation }) is not null;
    }

    private void SyncAllocations()
    {
        var state = world.State;
        foreach (var unwanted in _containers.FindAll(container => state.FindAllocation(container.Id) is not { Terminal: false }))
        {
            if (unwanted is { IsDatabase: true, IsRunning: true }) CloseSegment(unwanted.Data);
            Kill(unwanted, "as the servers want");
            _containers.Remove(unwanted);
        }

        foreach (var allocation in state.AllocationsOfNode(Id).Where(found => !found.ClientTerminal).OrderBy(found => found.CreateIndex))
        {
            if (allocation.ServerTerminal) Report(allocation, AllocationClientStatus.Complete);
            else if (StartOrder.Blocker(state, allocation) is null) Adopt(allocation);
        }
    }

    private void Adopt(Allocation allocation)
    {
        if (_containers.Find(known => known.Id == allocation.Id) is { } container)
        {
            var isReported = allocation.ClientStatus == AllocationClientStatus.Running && (allocation.Health is not null || allocation.DeploymentId is null);
            if (container.IsRunning && !isReported) Report(allocation, AllocationClientStatus.Running);
            if (Has(Outage.Web) && !container.IsDatabase && allocation.ClientStatus == AllocationClientStatus.Running)
                Report(allocation, AllocationClientStatus.Pending, new TaskState { State = TaskRunState.Pending, Restarts = 1 });
            return;
        }

        var volume = _offered.Values.FirstOrDefault(offered => offered.Name == Shop.VolumeOf(allocation.TaskGroup));
        var version = ShopVersion.Of(world.State.FindJobVersion(allocation.JobId, allocation.JobVersion)!);
        if (volume is { Data: null }) _containers.Add(new Container(allocation, DataKey.Of(volume)) { Version = version });
        else Report(allocation, AllocationClientStatus.Failed);
    }

    public void Report(Allocation allocation, AllocationClientStatus status)
    {
        var task = status == AllocationClientStatus.Running
            ? new TaskState { State = TaskRunState.Running, StartedAt = world.Now.AddSeconds(-1) }
            : new TaskState { State = TaskRunState.Dead, FinishedAt = world.Now, Failed = status == AllocationClientStatus.Failed };
        Report(allocation, status, task);
    }

    private void Report(Allocation allocation, AllocationClientStatus status, TaskState task)
    {
        var health = status == AllocationClientStatus.Running ? new DeploymentHealth(true, world.Now) : null;
        var report = new AllocationReport(allocation.Id, status, "", new Dictionary<string, TaskState> { [allocation.TaskGroup] = task }, health, world.Now);
        world.Log.Execute(new ReportAllocations(world.CreateContext(), Id, [report]));
    }

    private void Run(Container container)
    {
        if (!container.IsRunning) TryStart(container);
        if (!container.IsRunning) return;
        if (container.IsDatabase) RunDatabase(container);
        else RunWeb(container);
    }

    private bool CanRun(Container container) => CanWriteToDisk && !Has(container.IsDatabase ? Outage.Database : Outage.Web);

    private void TryStart(Container container)
    {
        if (!CanRun(container) || !HasAgent || Has(Outage.Engine)) return;
        if (PrimaryOf(container.Data).IsFenced || LeaseOf(container.Data).HasLapsed) return;
        if (!container.IsDatabase && !TryReadSecrets(container)) return;
        var opensFiles = !container.IsDatabase || _directories[container.Data].Last.Major == container.Version.Major;
        world.Invariants.CheckCodeFitsData(opensFiles);
        container.IsRunning = opensFiles;
        if (opensFiles) world.Note($"{Name} starts {_offered[container.Data.VolumeId].Name}");
    }

    private bool TryReadSecrets(Container container)
    {
        if (world.Secrets is not { } secrets) return true;
        if (!IsReachable || world.Leader is null || world.State.FindAllocation(container.Id) is not { Terminal: false } allocation) return false;
        if (secrets.Start(allocation, this)) return true;
        Report(allocation, AllocationClientStatus.Failed);
        return false;
    }

    private void Kill(Container container, string reason)
    {
        if (container.IsRunning) world.Note($"{Name} stops {_offered[container.Data.VolumeId].Name} {reason}");
        container.IsRunning = false;
        _primaries.GetValueOrDefault(container.Data)?.NoteExit();
    }

    // After a boot, tasks wait for the servers.
    private void KillContainers()
    {
        foreach (var container in _containers) container.IsRunning = false;
        foreach (var follower in _followers.Values) follower.Source = null;
        if (Has(Outage.Power)) _containers.Clear();
    }

    private void RunWeb(Container web)
    {
        if (Clock.ReadUptime() > LeaseFileOf(web.Data).Read().Until)
        {
            Kill(web, "without a lease");
            return;
        }

        web.HasMigrated = web.HasMigrated || world.Nodes.Where(Reaches).Any(node => node.TryMigrate(web.Version.Schema));
        Write(web);
    }

    private bool TryMigrate(int schema)
    {
        if (Writers.FirstOrDefault(writer => writer.IsDatabase) is not { } database) return false;
        var applied = _directories[database.Data].Last.Schema;
        world.Invariants.CheckCodeFitsData(applied <= schema);
        Write(database, Math.Max(schema, applied));
        return true;
    }

    private void RunDatabase(Container database)
    {
        var key = database.Data;
        Replicate(key);
        if (HasAgent && database.Version.HasStandbys) Supervise(database, PrimaryOf(key));
        if (!CanWrite(database)) return;
        Write(database);
        var isSegmentYoung = world.Now - _directories[key].Segments.LastOrDefault()?.ClosedAt < ArchiveTimeout;
        if (!isSegmentYoung) CloseSegment(key);
    }

    private void Supervise(Container database, Primary primary)
    {
        database.AwaitedStandby = primary.Mode.Awaited;
        var generation = primary.Mode.Awaited ?? primary.Order?.Standby.Place?.Generation ?? 0;
        var isStreaming = FindConnectedStandby(database.Data with { Generation = generation }) is not null;
        var isSynchronous = isStreaming && primary.Mode.Awaited is not null;
        primary.Layout = new DatabaseLayout(".", 999, 999, "x86_64");
        primary.See(new PrimarySight(primary.Mode.Epoch) { IsCaughtUp = isStreaming, IsSynchronous = isSynchronous, IsConfirmed = isSynchronous });
        if (primary.MissingFor < Primary.FenceAfter) return;
        primary.Fence();
        Kill(database, "without its standby");
    }

    private void Write(Container writer, int? schema = null)
    {
        var files = _directories[writer.Data];
        var row = new Row(files.Last, world.Now, world.Time.Elapsed) { Schema = schema ?? files.Last.Schema };
        _directories[writer.Data] = files with { Last = row };
        if (writer.AwaitedStandby is not null) Replicate(writer.Data);
        world.Ledger.Acknowledge(writer.Data, row);
    }
}
