using Actors.Operations.Volumes;

namespace Actors.Simulation;

/// <summary>A command or a fault, with the random choices that were made for it.</summary>
/// <param name="Group">The service whose volume or machine it concerns.</param>
/// <param name="Seconds">How long a fault lasts.</param>
internal sealed record Step(string Name, string Group, Victim Victim, int Seconds)
{
    /// <summary>How long after the step before it begins at the latest.</summary>
    public int DelaySeconds { get; init; }

    /// <summary>It begins at once after this many milestones, which puts it between two particular writes. 0 waits for the whole delay.</summary>
    public int Milestones { get; init; }

    public override string ToString() =>
        $"{Name} ({Group}, {Victim}, {Seconds} s) after {DelaySeconds} s{(Milestones > 0 ? $" or {Milestones} milestones" : "")}";
}

internal enum Victim
{
    Primary,
    Standby,
    Leader,
}

/// <summary>All that people and faults do. To add a step, add a line to one of the lists.</summary>
internal static class Steps
{
    public static Dictionary<string, Func<World, Step, Task>> Commands { get; } = new()
    {
        ["deploy"] = (world, _) => world.Shop.DeployAsync(version => version),
        ["migrate"] = (world, _) => world.Shop.DeployAsync(version => version with { Schema = version.Schema + 1 }),
        ["toggle standbys"] = (world, _) => world.Shop.DeployAsync(version => version with { HasStandbys = !version.HasStandbys }),
        ["rename"] = (world, _) => RenameAsync(world),
        ["revert"] = (world, _) => world.Shop.RevertAsync(),
        ["undo"] = (world, _) => world.Shop.UndoAsync(),
        ["upgrade"] = (world, _) => world.Shop.UpgradeAsync(),
        ["remove"] = (world, _) => world.Shop.RemoveAsync(),
        ["stop"] = (world, _) => world.Shop.SendAsync(context => new DeregisterJob(context, Shop.Id, Purge: false)),
        ["start"] = (world, _) => world.Shop.StartAsync(),
        ["back up"] = Order(VolumeOperationKind.Backup),
        ["verify"] = Order(VolumeOperationKind.Verify),
        ["restore"] = Order(VolumeOperationKind.Restore),
        ["move"] = Order(VolumeOperationKind.Move),
        ["restore a time"] = (world, _) => world.Shop.OrderTimeAsync(VolumeOperationKind.Restore),
        ["open a time"] = (world, _) => world.Shop.OrderTimeAsync(VolumeOperationKind.Open),
        ["cancel operation"] = (world, step) => world.Shop.CancelOperationAsync(step.Group),
        ["cancel change"] = (world, _) => world.Shop.CancelChangeAsync(),
        ["drain"] = DrainAsync,
        ["reboot"] = RebootAsync,
        ["next day"] = (world, _) => SkipDayAsync(world),
    };

    /// <summary>Faults that leave all machines, containers and networks running. They must not cost a single write.</summary>
    public static Dictionary<string, Func<World, Step, Task>> AgentFaults { get; } = new()
    {
        ["stop agent"] = Cut(Outage.Agent),
        ["stop all agents"] = (world, step) => CutAllAsync(world, Outage.Agent, step),
        ["election"] = Do((world, _) => world.Depose()),
        ["slow election"] = Do((world, step) => world.Depose(step.Seconds)),
    };

    /// <summary>Faults of a machine that keeps answering.</summary>
    public static Dictionary<string, Func<World, Step, Task>> PartialFaults { get; } = new()
    {
        ["full disk"] = Cut(Outage.FullDisk),
        ["read-only disk"] = Cut(Outage.ReadOnlyDisk),
        ["broken database"] = Cut(Outage.Database),
        ["database broken everywhere"] = (world, step) => CutAllAsync(world, Outage.Database, step),
    };

    /// <summary>What makes a standby take over although its primary's node looks well.</summary>
    public static Dictionary<string, Func<World, Step, Task>> Takeovers { get; } = new()
    {
        ["switch over"] = (world, step) => world.Shop.FailOverAsync(step.Group, isForced: false),
        ["force failover"] = (world, step) => world.Shop.FailOverAsync(step.Group, isForced: true),
        ["broken web"] = Cut(Outage.Web),
    };

    public static Dictionary<string, Func<World, Step, Task>> SecretChanges { get; } = new()
    {
        ["good value"] = (world, step) => world.Secrets!.SetAsync(step, isBad: false),
        ["bad value"] = (world, step) => world.Secrets!.SetAsync(step, isBad: true),
        ["same value"] = (world, step) => world.Secrets!.SetAgainAsync(step),
    };

    public static Dictionary<string, Func<World, Step, Task>> Faults { get; } = new(AgentFaults)
    {
        ["power cut"] = Cut(Outage.Power),
        ["blackout"] = (world, step) => CutAllAsync(world, Outage.Power, step),
        ["partition"] = Cut(Outage.Network),
        ["stop engine"] = Cut(Outage.Engine),
        ["dead machine"] = Do(KillMachine),
        ["lost messages"] = (world, step) => DuringAsync(world, step.Seconds, isOn => world.LossRate = isOn ? 0.1 : 0),
        ["absent target"] = (world, step) => DuringAsync(world, step.Seconds, isOn => world.Target.IsAbsent = isOn),
        ["damaged backup"] = Do((world, _) => world.Target.DamageSnapshot()),
        ["lost backup"] = Do((world, _) => world.Target.LoseFile("/snapshots/")),
        ["lost segment"] = Do((world, _) => world.Target.LoseFile("/wal/")),
        ["older state"] = RestoreStateAsync,
    };

    /// <summary>The group of these steps is a job of <see cref="CsiSite"/>.</summary>
    public static Dictionary<string, Func<World, Step, Task>> CsiCommands { get; } = new()
    {
        ["run job"] = (world, step) => world.Csi!.RunJobAsync(step.Group),
        ["stop job"] = (world, step) => world.Csi!.StopJobAsync(step.Group, purge: step.Seconds > 40),
        ["create volume"] = (world, step) => world.Csi!.CreateVolumeAsync(step.Group),
        ["delete volume"] = (world, step) => world.Csi!.DeleteVolumeAsync(step.Group),
        ["forget nodes"] = (world, _) => world.Csi!.ForgetNodesAsync(),
        ["detach by hand"] = (world, _) => world.Csi!.DetachFromDeadMachinesAsync(),
    };

    public static Dictionary<string, Func<World, Step, Task>> CsiFaults { get; } = new()
    {
        ["broken plugin"] = Cut(Outage.Plugin),
        ["slow provider"] = (world, step) => DuringAsync(world, step.Seconds, isOn => world.Csi!.Provider.IsSlow = isOn),
        ["failing provider"] = (world, step) => DuringAsync(world, step.Seconds, isOn => world.Csi!.Provider.IsFailing = isOn),
    };

    public static Dictionary<string, Func<World, Step, Task>> CsiSnapshots { get; } = new()
    {
        ["save state"] = Do((world, _) => world.Csi!.SaveState()),
        ["restore state"] = (world, step) => world.Csi!.RestoreStateAsync(ChooseNode(world, step), step.Seconds),
    };

    public static Task RunAsync(World world, Step step)
    {
        var lists = new[] { Commands, PartialFaults, Takeovers, SecretChanges, Faults, CsiCommands, CsiFaults, CsiSnapshots };
        var run = lists.First(steps => steps.ContainsKey(step.Name))[step.Name];
        return world.TryAsync(() => run(world, step));
    }

    private static Func<World, Step, Task> Order(VolumeOperationKind kind) => (world, step) => world.Shop.OrderAsync(step.Group, new VolumeOrder(kind));

    private static Func<World, Step, Task> Cut(Outage outage) => (world, step) => CutAsync(world, ChooseNode(world, step), outage, step.Seconds);

    private static Func<World, Step, Task> Do(Action<World, Step> action) => (world, step) =>
    {
        action(world, step);
        return Task.CompletedTask;
    };

    private static ModelNode ChooseNode(World world, Step step)
    {
        if (world.Csi?.ChooseNode(step) is { } holder) return holder;
        var volume = world.Shop.FindVolume(step.Group);
        var chosen = step.Victim switch
        {
            Victim.Primary => world.FindNode(volume?.NodeId),
            Victim.Standby => world.FindNode(volume?.Data?.Standby?.Place?.NodeId),
            _ => world.Leader?.Host,
        };
        return chosen ?? world.Nodes[step.Seconds % world.Nodes.Count];
    }

    private static async Task DuringAsync(World world, int seconds, Action<bool> turn)
    {
        turn(true);
        await world.WaitAsync(seconds);
        turn(false);
    }

    private static async Task CutAsync(World world, ModelNode node, Outage outage, int seconds)
    {
        node.Begin(outage);
        await world.WaitAsync(seconds);
        node.End(outage);
    }

    private static Task CutAllAsync(World world, Outage outage, Step step) =>
        Task.WhenAll(world.Nodes.Select(node => CutAsync(world, node, outage, step.Seconds + world.Random.Next(40))));

    private static void KillMachine(World world, Step step)
    {
        if (!world.Nodes.Any(node => node.Has(Outage.Power))) ChooseNode(world, step).Begin(Outage.Power);
    }

    private static async Task RenameAsync(World world)
    {
        await world.Shop.DeployAsync(version => version with { DatabaseVolume = "shop--renamed" });
        world.Check(world.Shop.FindVolume(Shop.Database) is null, "A deployment that leaves its data behind is refused");
    }

    private static async Task DrainAsync(World world, Step step)
    {
        var node = ChooseNode(world, step);
        await world.Shop.SendAsync(context => new SetNodeDrain(context, node.Id, new DrainStrategy(null, false, world.Now), MarkEligible: false));
        await world.WaitAsync(step.Seconds);
        await ReopenAsync(world, node);
    }

    private static async Task RebootAsync(World world, Step step)
    {
        var node = ChooseNode(world, step);
        await world.Shop.SendAsync(context => new SetNodeEligibility(context, node.Id, NodeEligibility.Ineligible));
        await world.WaitUntilAsync(() => world.State.VolumesOn(node.Id).All(volume => volume.SyncedStandby() is null), mostSeconds: 120);
        await CutAsync(world, node, Outage.Power, step.Seconds);
        await ReopenAsync(world, node);
    }

    public static Task ReopenAsync(World world, ModelNode node) =>
        world.Shop.SendAsync(context => new SetNodeDrain(context, node.Id, Drain: null, MarkEligible: true));

    private static async Task SkipDayAsync(World world)
    {
        await world.WaitUntilAsync(() => world.Invariants.IsQuiet, mostSeconds: 120);
        if (world.Invariants.IsQuiet) world.Time.Jump(TimeSpan.FromHours(25));
    }

    // The servers start again from the disks that they had when this step began.
    private static async Task RestoreStateAsync(World world, Step step)
    {
        var earlier = world.State;
        await world.WaitAsync(step.Seconds);
        if (!world.Nodes.All(node => node.IsHealthy)) return;
        var restart = Task.WhenAll(world.Nodes.Select(node => CutAsync(world, node, Outage.Agent, seconds: 15)));
        world.Note("the log returns to an older state");
        world.Log.State = earlier;
        world.Shop.MayMismatch = true;
        world.Invariants.HasOlderState = true;
        await restart;
    }
}
