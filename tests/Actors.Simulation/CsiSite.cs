using System.Text.Json;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Serialization;
using Actors.Server.Csi;
using Actors.Server.Problems;
using Actors.State.Csi;

namespace Actors.Simulation;

/// <summary>Jobs that compete for two CSI volumes, what their owner does, and what must hold for them.</summary>
internal sealed class CsiSite
{
    public const string Plugin = "disks";
    public const string Secret = "the-secret-of-the-provider";

    private const string Home = JobId.DefaultNamespace;

    private static readonly CsiAccess Alone = new(CsiModes.SingleNodeWriter, VolumeModes.FileSystem, IsReadOnly: false);
    private static readonly CsiAccess Writer = Alone with { AccessMode = CsiModes.MultiNodeSingleWriter };

    private static readonly Dictionary<string, Workload> Workloads = new()
    {
        ["db"] = new("disk", Alone, Count: 1),
        ["rival"] = new("disk", Alone, Count: 1),
        ["writer"] = new("share", Writer, Count: 1),
        ["readers"] = new("share", Writer with { IsReadOnly = true }, Count: 2),
    };

    private readonly World _world;
    private readonly Dictionary<ModelNode, CsiNode> _nodes;
    private int _builds;
    private RegionState? _saved;
    private bool _wasRestored;

    public CsiSite(World world, ProviderKind kind)
    {
        _world = world;
        Provider = new CsiProvider(world, kind);
        _nodes = world.Nodes.ToDictionary(node => node, node => new CsiNode(world, node, Provider));
    }

    public static string[] Jobs { get; } = ["db", "db", "rival", "writer", "readers"];

    public CsiProvider Provider { get; }

    private IEnumerable<CsiVolume> Volumes => _world.State.Operator.CsiVolumes.Values;

    private IEnumerable<CsiUse> Working => _nodes.Values.SelectMany(node => node.Uses.Where(node.Works));

    private Leader Leader => _world.Leader ?? throw new RegionUnavailableException("No server leads");

    private CsiVolumeService Service => Leader.Get<CsiVolumeService>();

    public CsiNode NodeOf(ModelNode node) => _nodes[node];

    /// <summary>The node that has the volume of a step's job, or that of the controller. Null leaves the choice to the caller.</summary>
    public ModelNode? ChooseNode(Step step) => _world.FindNode(step.Victim switch
    {
        Victim.Primary => _world.State.FindCsiVolume(Home, Workloads[step.Group].Volume)?.Attachments.FirstOrDefault()?.NodeId.ToString(),
        Victim.Standby => _world.State.CsiPluginOf(Plugin).Controller?.Node.Id.ToString(),
        _ => null,
    });

    public async Task CreateAsync()
    {
        _world.Repeat(seconds: 1, CheckUsers);
        foreach (var job in (string[])["db", "writer", "readers"])
        {
            await CreateVolumeAsync(job);
            await RunJobAsync(job);
        }

        await _world.WaitUntilAsync(() => Working.Count() == 4, mostSeconds: 60);
        _world.Check(Working.Count() == 4, "The jobs start");
    }

    public Task CreateVolumeAsync(string job)
    {
        var (id, access, _) = Workloads[job];
        var volume = new CsiVolume { Namespace = Home, Id = id, PluginId = Plugin, Capabilities = [access.Capability] };
        return Service.CreateAsync(volume, new CsiSecrets { Values = EquatableMap.Of(("key", Secret)) }, default);
    }

    public Task DeleteVolumeAsync(string job) => Service.DeleteAsync(Home, Workloads[job].Volume, EquatableMap<string>.Empty, default);

    public Task RunJobAsync(string id)
    {
        var (volume, access, count) = Workloads[id];
        var disconnect = Provider.Kind.IsFenced && !access.IsReadOnly ? """ "Disconnect": {"StopOnClientAfter": 40000000000}, """ : "";
        var json = $$"""
            {"ID": "{{id}}", "Namespace": "default", "Type": "service", "TaskGroups": [{"Name": "app", "Count": {{count}}, {{disconnect}}
             "Volumes": {"data": {"Name": "data", "Type": "csi", "Source": "{{volume}}", "ReadOnly": {{(access.IsReadOnly ? "true" : "false")}},
               "AccessMode": "{{access.AccessMode}}", "AttachmentMode": "{{access.AttachmentMode}}"} },
             "Tasks": [{"Name": "app", "Driver": "docker", "Config": {"image": "app:{{++_builds}}"} }]}]}
            """;
        var job = JsonSerializer.Deserialize(json, ContractsJson.Default.Job)!;
        return _world.Shop.SendAsync(context => new RegisterJob(context, new JobId(Home, id), job));
    }

    public Task StopJobAsync(string id, bool purge) => _world.Shop.SendAsync(context => new DeregisterJob(context, new JobId(Home, id), purge));

    /// <summary>A person who has seen that a machine is off follows the advice of the problems.</summary>
    public async Task DetachFromDeadMachinesAsync()
    {
        foreach (var volume in Volumes)
        {
            var advised = volume.Attachments.Where(attachment => ListProblems().Contains(CsiTexts.DetachCommand(volume, attachment)));
            foreach (var attachment in advised.Where(IsBelievedOff)) await Service.DetachAsync(Home, volume.Id, attachment.NodeId.Short, force: false, default);
        }

        // Where only agents fail, the person is careless, and the servers must refuse.
        bool IsBelievedOff(CsiAttachment attachment) => _world.History.MustStayAvailable || _world.FindNode($"{attachment.NodeId}")!.Has(Outage.Power);
    }

    /// <summary>What <c>pbm system gc</c> does to the nodes that are down.</summary>
    public async Task ForgetNodesAsync()
    {
        foreach (var node in _world.State.Nodes.Where(node => node.Status == NodeStatus.Down))
            await _world.Shop.SendAsync(context => new PurgeNode(context, node.Id));
    }

    public void SaveState() => _saved = _world.State;

    /// <summary>The servers start from a snapshot file. All agents restart, one of them late, and their tasks keep running.</summary>
    public async Task RestoreStateAsync(ModelNode late, int lateSeconds)
    {
        if (_saved is not { } saved) return;
        foreach (var node in _world.Nodes) node.Begin(Outage.Agent);
        await _world.WaitAsync(AttachmentRules.LongestCall.TotalSeconds);
        _world.Note("the log returns to an older state");
        _world.Log.State = saved.WithUnconfirmedVolumes();
        _wasRestored = true;
        foreach (var node in _nodes.Values) node.ForgetTerm();
        foreach (var node in _world.Nodes.Where(node => node != late)) node.End(Outage.Agent);
        for (var waited = 0; waited < lateSeconds; waited += 10)
        {
            await _world.WaitAsync(10);
            await _world.TryAsync(ConfirmAsync);
        }

        late.End(Outage.Agent);
    }

    public void CheckUsers()
    {
        var working = Working.ToList();
        foreach (var use in working)
        {
            var rival = working.Find(other => other != use && other.Mounted == use.Mounted && other.Mount.Access.ConflictsWith(use.Mount.Access));
            _world.Check(rival is null, "A volume never has two users that its access mode forbids", $"{use.Mount} and {rival?.Mount}");
        }

        // Restored servers have records of attachments that have ended.
        if (_wasRestored) return;
        var most = Volumes.SelectMany(volume => volume.Attachments).CountBy(attachment => attachment.NodeId).Select(node => node.Value).DefaultIfEmpty().Max();
        _world.Check(Provider.Kind.MaxVolumes == 0 || most <= Provider.Kind.MaxVolumes, "No node has more volumes than its limit");
    }

    public void CheckDeletion(string volume, IReadOnlySet<string> attachedTo)
    {
        _world.Check(!Working.Any(use => use.Mounted == volume), "A volume in use is never deleted", volume);
        _world.Check(attachedTo.Count == 0, "An attached volume is never deleted", volume);
    }

    public void CheckDetachment(string volume, string node)
    {
        var isUsed = _nodes.First(found => found.Key.Name == node).Value.Uses.Any(use => use.IsRunning && use.Mounted == volume);
        _world.Check(!(isUsed && _world.History.MustStayAvailable), "A stopped agent does not cost a task its volume", volume);
    }

    public async Task CheckEndAsync()
    {
        await RepeatAsync(ConfirmAsync, () => !_world.State.HasUnconfirmedVolumes());
        await RepeatAsync(() => StopJobAsync("rival", purge: true), () => _world.State.FindJob(new JobId(Home, "rival")) is null);
        await RepeatAsync(FinishDeletionsAsync, () => !Volumes.Any(volume => volume.IsDeleting));
        await RepeatAsync(() => CreateVolumeAsync("db"), () => _world.State.FindCsiVolume(Home, "disk") is not null);
        foreach (var job in (string[])["writer", "readers", "db"]) await _world.TryAsync(() => job == "db" ? RunJobAsync(job) : StopJobAsync(job, purge: false));
        await RepeatAsync(DetachFromDeadMachinesAsync, () => Working.Any(use => use.Mount.VolumeId == "disk"));
        _world.Check(Working.Any(use => use.Mount.VolumeId == "disk"), "The job gets its volume, by itself or as a problem advises", ListProblems());

        await StopJobAsync("db", purge: false);
        await RepeatAsync(DetachFromDeadMachinesAsync, () => Volumes.All(volume => volume.Attachments.IsEmpty));
        _world.Check(Volumes.All(volume => volume.Attachments.IsEmpty), "Nothing stays claimed", ListProblems());
        await _world.WaitAsync(AttachmentRules.LongestCall.TotalSeconds);
        if (_wasRestored) await RepeatAsync(DetachUnrecordedAsync, () => !Provider.Attachments.Any());
        _world.Check(!Provider.Attachments.Any(), "The provider keeps no attachment", string.Join(", ", Provider.Attachments));

        var stored = Volumes.Select(volume => JsonSerializer.Serialize(volume, ContractsJson.Default.CsiVolume));
        _world.Check(!stored.Concat(_world.Trace).Any(text => text.Contains(Secret)), "Secrets are neither stored nor logged");
    }

    /// <summary>The person looks only for what the servers cannot see, and is careless about a known machine whose agent is stopped.</summary>
    private async Task ConfirmAsync()
    {
        foreach (var volume in Volumes)
        {
            if (_world.Nodes.All(CanBeSeen)) await Leader.Get<CsiConfirmation>().ConfirmAsync(Home, volume.Id, force: false, default);
        }

        bool CanBeSeen(ModelNode node)
        {
            if (node.Has(Outage.Power)) return true;
            if (node.Has(Outage.Network)) return false;
            return node.HasAgent ? node.IsRegistered : _world.State.FindNode(node.Id) is not null;
        }
    }

    /// <summary>A node that was off, or had just unmounted a volume, cannot show its attachment to restored servers.</summary>
    private async Task DetachUnrecordedAsync()
    {
        foreach (var volume in Volumes)
        {
            var unrecorded = _world.Nodes.Where(node => Provider.Admits(volume.ExternalId, node.Name) && volume.AttachmentTo(node.Id) is null);
            foreach (var node in unrecorded) await Service.DetachAsync(Home, volume.Id, node.Name, force: true, default);
        }
    }

    private async Task FinishDeletionsAsync()
    {
        foreach (var volume in Volumes.Where(volume => volume.IsDeleting)) await Service.DeleteAsync(Home, volume.Id, EquatableMap<string>.Empty, default);
    }

    private async Task RepeatAsync(Func<Task> work, Func<bool> isDone)
    {
        for (var attempt = 0; attempt < 60 && !isDone(); attempt++)
        {
            await _world.TryAsync(work);
            await _world.WaitAsync(10);
        }
    }

    private string ListProblems() =>
        string.Join('\n', ProblemRules.List(new ProblemFacts(_world.State, _world.Now, _world.Invariants)).Select(problem => problem.Line));

    private sealed record Workload(string Volume, CsiAccess Access, int Count);
}
