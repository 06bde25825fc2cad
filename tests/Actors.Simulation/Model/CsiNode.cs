using System.Text.Json;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Server.Csi;
using Actors.State.Jobs;

namespace Actors.Simulation;

/// <summary>A task and its CSI volume. The node remembers it through restarts.</summary>
internal sealed class CsiUse(CsiMount mount)
{
    public CsiMount Mount { get; set; } = mount;

    /// <summary>The provider's ID of the volume while it is mounted, or null.</summary>
    public string? Mounted { get; set; }

    public bool IsRunning { get; set; }

    public bool IsAsking { get; set; }

    /// <summary>When the last question that got a grant was sent.</summary>
    public TimeSpan GrantedAt { get; set; }
}

/// <summary>What a client does with CSI volumes. It runs a monolithic plugin.</summary>
internal sealed class CsiNode(World world, ModelNode node, CsiProvider provider)
{
    private readonly List<CsiUse> _uses = [];
    private readonly Dictionary<string, Task> _queues = [];
    private long _term;

    public IReadOnlyList<CsiUse> Uses => _uses;

    public EquatableList<CsiMount>? Mounts => _uses.Count == 0 ? null : [.. _uses.Select(use => use.Mount)];

    public EquatableList<CsiPluginInfo> Plugins =>
    [
        new CsiPluginInfo
        {
            PluginId = CsiSite.Plugin,
            AllocationId = new AllocationId(node.Id.Value),
            IsHealthy = HasPlugin,
            RequiresController = true,
            Node = new CsiNodeInfo(node.Name, provider.Kind.MaxVolumes, EquatableMap<string>.Empty, CsiNodeFeatures.Stage),
            Controller = CsiControllerFeatures.CreateDelete | (provider.Kind.Attaches ? CsiControllerFeatures.AttachDetach : 0),
        },
    ];

    private bool HasPlugin => !node.Has(Outage.Plugin);

    /// <summary>Whether a task's reads and writes reach the provider.</summary>
    public bool Works(CsiUse use) => use.IsRunning && provider.Admits(use.Mounted!, node.Name);

    public void ForgetTerm() => _term = 0;

    public void LosePower()
    {
        foreach (var use in _uses) (use.IsRunning, use.Mounted) = (false, null);
    }

    /// <summary>The fence needs no agent.</summary>
    public void Tick()
    {
        foreach (var use in _uses.Where(use => use.IsRunning && HasLapsed(use))) Stop(use, "without a lease");
    }

    public void Sync(Leader leader)
    {
        var state = world.State;
        foreach (var use in _uses.ToList())
        {
            if (use.Mount.State == CsiMountState.Releasing) Unmount(use);
            else if (state.FindAllocation(use.Mount.AllocationId) is not { Terminal: false }) Release(use);
            else if (!use.IsAsking && NeedsGrant(use)) _ = world.TryAsync(() => AskAsync(leader, use));
        }

        foreach (var allocation in state.AllocationsOfNode(node.Id).Where(found => !found.ClientTerminal).OrderBy(found => found.CreateIndex))
        {
            var use = _uses.Find(known => known.Mount.AllocationId == allocation.Id);
            var isReported = allocation.ClientStatus == AllocationClientStatus.Running && (allocation.Health is not null || allocation.DeploymentId is null);
            if (allocation.ServerTerminal) node.Report(allocation, AllocationClientStatus.Complete);
            else if (use is null && StartOrder.Blocker(state, allocation) is null) Request(allocation);
            else if (use is { IsRunning: true } && !isReported) node.Report(allocation, AllocationClientStatus.Running);
        }
    }

    public async Task<byte[]> AnswerAsync(string method, ReadOnlyMemory<byte> arguments)
    {
        var call = JsonSerializer.Deserialize(arguments.Span, StreamJson.Default.CsiCall)!;
        if (!HasPlugin || call.Term < _term) throw new ClientCallException(CsiStatus.Unavailable, "The plugin does not take the call");
        _term = call.Term;
        var running = RunInTurnAsync(_queues.GetValueOrDefault(call.Volume!.Key, Task.CompletedTask), method, call, node.Link);
        _queues[call.Volume.Key] = running;
        return JsonSerializer.SerializeToUtf8Bytes(await running.WaitAsync(node.Link), StreamJson.Default.CsiResult);
    }

    private async Task<CsiResult> RunInTurnAsync(Task earlier, string method, CsiCall call, CancellationToken link)
    {
        var sentAt = world.Time.Elapsed;
        await Task.WhenAny(earlier);
        var isGivenUp = link.IsCancellationRequested || world.Time.Elapsed - sentAt > TimeSpan.FromSeconds(30);
        if (isGivenUp || call.Term < _term) throw new ClientCallException(CsiStatus.Unavailable, "The call has waited too long");
        return await provider.RunAsync(method, call);
    }

    private bool HasLapsed(CsiUse use) => world.Time.Elapsed > use.GrantedAt + use.Mount.StopsAfter;

    private bool NeedsGrant(CsiUse use) => !use.IsRunning || world.Time.Elapsed > use.GrantedAt + (use.Mount.StopsAfter / 4);

    private void Request(Allocation allocation)
    {
        var group = world.State.FindJobVersion(allocation.JobId, allocation.JobVersion)!.TaskGroups[0];
        var request = group.Volumes.Values.Single();
        var mount = new CsiMount(allocation.JobId.Namespace, request.Source, CsiSite.Plugin, allocation.Id, CsiAccess.Of(request));
        _uses.Add(new CsiUse(mount with { StopsAfter = group.Disconnect?.StopOnClientAfter }));
        node.ReportChange();
    }

    private async Task AskAsync(Leader leader, CsiUse use)
    {
        var sentAt = world.Time.Elapsed;
        var isRenewal = use.IsRunning && !HasLapsed(use);
        use.IsAsking = true;
        try
        {
            var answer = await leader.Get<CsiClaims>().AnswerAsync(use.Mount.AllocationId, use.Mount.VolumeId, isRenewal, node.Link);

            // The answer can arrive when the servers have long changed their minds.
            await world.WaitAsync(world.Random.NextDouble() * (world.Random.Next(10) == 0 ? 20 : 1));
            if (!node.HasAgent || use.Mount.State == CsiMountState.Releasing) return;
            if (answer.Refusal.Length > 0 && node.IsReachable && world.Leader is not null) Fail(use);
            if (answer.GrantJson.IsEmpty) return;
            use.GrantedAt = sentAt;
            if (!isRenewal) Start(use, JsonSerializer.Deserialize(answer.GrantJson.Span, StreamJson.Default.CsiGrant)!);
        }
        finally
        {
            use.IsAsking = false;
        }
    }

    private void Start(CsiUse use, CsiGrant grant)
    {
        Enter(use, CsiMountState.Granted);
        if (use.IsRunning || HasLapsed(use) || !HasPlugin || !provider.Admits(grant.Volume.ExternalId, node.Name)) return;
        (use.Mounted, use.IsRunning) = (grant.Volume.ExternalId, true);
        world.NoteMilestone($"{node.Name} starts {use.Mount.AllocationId.Short} on {use.Mount.VolumeId} as {use.Mount.Access.Sharing}");
        world.Csi!.CheckUsers();
    }

    private void Fail(CsiUse use)
    {
        Release(use);
        if (world.State.FindAllocation(use.Mount.AllocationId) is { ClientTerminal: false } allocation) node.Report(allocation, AllocationClientStatus.Failed);
    }

    private void Release(CsiUse use)
    {
        Stop(use, "as the servers want");
        Enter(use, CsiMountState.Releasing);
    }

    private void Stop(CsiUse use, string reason)
    {
        if (use.IsRunning) world.Note($"{node.Name} stops {use.Mount.AllocationId.Short} {reason}");
        use.IsRunning = false;
    }

    private void Unmount(CsiUse use)
    {
        if ((use.Mounted is not null && !HasPlugin) || world.Random.Next(3) > 0) return;
        _uses.Remove(use);
        node.ReportChange();
    }

    private void Enter(CsiUse use, CsiMountState state)
    {
        if (use.Mount.State == state) return;
        use.Mount = use.Mount with { State = state };
        node.ReportChange();
    }
}
