using Actors.Operations.Volumes;

namespace Actors.Simulation;

/// <summary>The setup and the steps that follow from one seed.</summary>
internal sealed record History(int Seed, IReadOnlyList<Step> Script)
{
    /// <summary>Commands that are interesting together. A history has one theme, so that they meet often.</summary>
    private static readonly string[][] Themes =
    [
        ["move", "reboot", "drain"],
        ["move"],
        ["migrate", "undo", "upgrade", "cancel change"],
        ["migrate", "revert", "restore a time"],
        ["restore", "cancel operation", "verify"],
        ["back up", "verify", "open a time", "next day"],
        ["stop", "start", "next day", "toggle standbys"],
    ];

    private static readonly (string Preparation, string Command)[] Interrupted =
        [("deploy", "move"), ("move", "move"), ("next day", "reboot"), ("restore", "restore"), ("migrate", "undo"), ("deploy", "upgrade")];

    private static readonly string[] Interruptions = ["dead machine", "dead machine", "power cut", "partition", "stop agent", "election", "cancel operation"];

    private static readonly Victim[] Victims = [Victim.Primary, Victim.Primary, Victim.Standby, Victim.Leader];
    private static readonly int[] Durations = [3, 12, 28, 45, 90, 200];

    public bool HasStandbys { get; init; } = true;

    /// <summary>The longest time that a backup takes.</summary>
    public int CopySeconds { get; init; } = 8;

    /// <summary>It has only <see cref="Steps.AgentFaults"/>.</summary>
    public bool MustStayAvailable { get; init; }

    /// <summary>A machine that is cut off can still send datagrams.</summary>
    public bool HasOneWayPartitions => Seed % 3 == 0;

    public bool HasPreviews => Provider is null && Seed % 11 is 7 or 10;

    public bool HasSecrets { get; init; }

    /// <summary>The storage provider of a history with CSI volumes, or null.</summary>
    public ProviderKind? Provider { get; init; }

    public static History DrawWithCsi(int seed)
    {
        var random = new Random(seed);
        var provider = new ProviderKind(Attaches: random.Next(3) > 0, IsFenced: random.Next(3) == 0, MaxVolumes: random.Next(3));
        if (seed % 8 is 2 or 5) return new History(seed, DrawCsiRestore(random)) { Provider = provider };
        if (seed % 2 == 1) return new History(seed, DrawCsiInterruption(random)) { Provider = provider };

        var hasOnlyAgentFaults = seed % 8 == 0;
        string[] machineFaults = ["power cut", "blackout", "partition", "partition", "dead machine", "lost messages"];
        string[] choices = hasOnlyAgentFaults ? [.. Steps.AgentFaults.Keys] : [.. Steps.AgentFaults.Keys, .. Steps.CsiFaults.Keys, .. machineFaults];
        string[] names = [.. Steps.CsiCommands.Keys, "run job", "run job", "drain", "drain", .. random.GetItems(choices, 7)];
        var steps = DrawSteps(random, names).ConvertAll(step => step with { Group = Pick(random, CsiSite.Jobs) });
        return new History(seed, steps) { Provider = provider, MustStayAvailable = hasOnlyAgentFaults };
    }

    public static History Draw(int seed)
    {
        var random = new Random(seed);
        if (seed % 8 == 0) return new History(seed, DrawSteps(random, [.. Steps.AgentFaults.Keys, "stop agent"])) { MustStayAvailable = true };
        if (seed % 4 == 2) return new History(seed, DrawInterruption(random));
        if (seed % 32 == 27) return new History(seed, DrawSteps(random, [.. Steps.Takeovers.Keys, Pick(random, Interruptions), "full disk"]));
        if (seed % 32 == 11) return new History(seed, DrawSteps(random, [.. Steps.PartialFaults.Keys, "election", Pick(random, [.. Steps.Commands.Keys])]));
        if (seed % 32 is 9 or 21) return new History(seed, DrawSteps(random, DrawSecretSteps(random))) { HasSecrets = true };

        var commands = Pick(random, Themes).Append(Pick(random, [.. Steps.Commands.Keys]));
        var faults = random.GetItems<string>([.. Steps.Faults.Keys, "dead machine", "partition", "power cut"], random.Next(1, 4));
        var history = new History(seed, DrawSteps(random, [.. commands, .. faults])) { HasStandbys = random.Next(4) > 0 };

        // Skipping a number keeps the histories of the seeds that have found faults.
        random.Next();
        return history with { CopySeconds = Pick(random, [8, 8, 100]) };
    }

    public async Task RunAsync(World world)
    {
        await SetUpAsync(world);
        var previews = new Previews(world);
        List<Task> running = HasPreviews ? [world.TryAsync(previews.RunAsync)] : [];
        foreach (var step in Script) running.Add(await BeginAsync(world, step));
        await Task.WhenAll(running);

        // The faults have ended, except that one machine may stay dead.
        world.Note("the faults end");
        await world.WaitUntilAsync(() => world.Leader is not null, mostSeconds: 300);
        foreach (var node in world.Nodes) await world.TryAsync(() => Steps.ReopenAsync(world, node));
        await world.WaitAsync(40);
        if (world.Csi is { } site)
        {
            await site.CheckEndAsync();
            return;
        }

        await world.WaitUntilAsync(() => world.Invariants.HasRecovered, mostSeconds: 900);
        await world.Invariants.CheckEndAsync();
        if (HasPreviews) await previews.CheckEndAsync();
        if (world.Secrets is { } secrets) await secrets.CheckEndAsync();
    }

    private static T Pick<T>(Random random, T[] choices) => choices[random.Next(choices.Length)];

    private static string[] DrawSecretSteps(Random random)
    {
        var commands = random.GetItems<string>(["deploy", "deploy", "undo", "revert", "stop", "start", "move"], 2);
        var faults = random.GetItems<string>(["election", "slow election", "stop agent", "power cut", "dead machine", "lost messages"], 2);
        return [.. Steps.SecretChanges.Keys, "bad value", .. commands, .. faults];
    }

    private static List<Step> DrawSteps(Random random, string[] names)
    {
        string[] groups = Pick<string[]>(random, [[Shop.Database], [Shop.Web], [Shop.Database, Shop.Web]]);
        return [.. random.GetItems(names, random.Next(4, 13)).Select(Draw)];

        Step Draw(string name) => new(name, Pick(random, groups), Pick(random, Victims), Pick(random, Durations))
        {
            DelaySeconds = random.Next(1, 60),
            Milestones = random.Next(2) == 0 ? 0 : random.Next(1, 8),
        };
    }

    /// <summary>A command on a healthy shop, a fault between two of its writes, and perhaps a second fault right after.</summary>
    private static List<Step> DrawInterruption(Random random)
    {
        var (preparation, name) = Pick(random, Interrupted);
        var command = new Step(name, Pick(random, [Shop.Database, Shop.Web]), Victim.Primary, Pick(random, Durations)) { DelaySeconds = 25 };
        var fault = command with { Name = Pick(random, Interruptions), Victim = Pick(random, Victims), Milestones = random.Next(2, 8) };
        var second = fault with { Name = Pick(random, ["election", .. Interruptions]), Victim = Pick(random, Victims), DelaySeconds = 0 };
        List<Step> steps = [command with { Name = preparation, DelaySeconds = 0 }, command, fault, second];
        return steps[..random.Next(3, 5)];
    }

    /// <summary>A volume that changes its node, and a long fault of that node or of the controller in the middle of it.</summary>
    private static List<Step> DrawCsiInterruption(Random random)
    {
        var command = new Step(Pick(random, ["drain", "stop job", "run job"]), Pick(random, ["db", "writer"]), Victim.Primary, Pick(random, Durations));
        var weather = command with { Name = Pick(random, ["slow provider", "slow provider", "failing provider", "lost messages"]), Seconds = 200 };
        var fault = command with
        {
            Name = Pick(random, ["partition", "partition", "stop agent", "power cut", "dead machine", "broken plugin"]),
            Victim = Pick(random, Victims),
            Seconds = Pick(random, [45, 90, 200]),
            DelaySeconds = 20,
            Milestones = random.Next(1, 4),
        };
        var next = command with { Name = Pick(random, ["run job", "stop job", "delete volume", "election", "forget nodes"]), DelaySeconds = random.Next(60) };
        return [weather, command, fault, next];
    }

    /// <summary>A snapshot among commands and faults that move the volumes, and later the return to it.</summary>
    private static List<Step> DrawCsiRestore(Random random)
    {
        string[] faults = ["partition", "stop agent", "power cut", "dead machine", "slow provider", "failing provider", "election"];
        var steps = DrawSteps(random, ["drain", "drain", "drain", "run job", "stop job", "detach by hand", .. random.GetItems(faults, 2)]);
        steps.Insert(random.Next(3), steps[^1] with { Name = "save state" });
        steps.Add(steps[0] with { Name = "restore state", Victim = Victim.Primary });
        steps.Add(steps[1] with { Name = Pick(random, ["stop agent", "power cut", "election"]), DelaySeconds = random.Next(150, 250), Milestones = 0 });
        return steps.ConvertAll(step => step with { Group = Pick(random, CsiSite.Jobs) });
    }

    private static async Task SetUpAsync(World world)
    {
        world.Start();
        await world.WaitUntilAsync(() => world.State.Nodes.Count() == world.Nodes.Count, mostSeconds: 30);
        if (world.Csi is { } site)
        {
            await site.CreateAsync();
            return;
        }

        if (world.Secrets is { } secrets) await secrets.CreateAsync();
        await world.Shop.CreateAsync();
        await world.WaitAsync(10);
        await world.Shop.OrderAsync(Shop.Web, new VolumeOrder(VolumeOperationKind.Backup));
        await world.WaitUntilAsync(() => world.Invariants.HasRecovered, mostSeconds: 200);
        world.Check(world.Invariants.HasRecovered, "The shop starts");
    }

    /// <returns>The running step, as soon as it has begun.</returns>
    private static async Task<Task> BeginAsync(World world, Step step)
    {
        var begun = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        var milestones = 0;
        world.OnMilestone = () =>
        {
            if (++milestones == step.Milestones) Begin();
        };
        await Task.WhenAny(begun.Task, world.WaitAsync(step.DelaySeconds));
        if (!begun.Task.IsCompleted) Begin();
        return await begun.Task;

        void Begin()
        {
            world.OnMilestone = null;
            world.Note($"STEP {step}");
            foreach (var phase in ListPhases(world)) world.Coverage.Add((phase, step.Name));
            begun.SetResult(Steps.RunAsync(world, step));
        }
    }

    private static IEnumerable<string> ListPhases(World world)
    {
        if (world.Shop.Job?.RunningChange is { } change) yield return $"change {change.Kind} {change.Phase}";
        foreach (var attachment in world.State.Operator.CsiVolumes.Values.SelectMany(volume => volume.Attachments))
            yield return $"attachment {attachment.State}{(attachment.IsForced ? " by force" : "")}";
        foreach (var volume in world.Shop.Volumes)
        {
            if (volume.Data?.Operation is { } operation) yield return $"operation {operation.Kind} {operation.CurrentPhase()}";
            if (volume.Data?.Standby is { } standby) yield return $"standby {standby.Phase}";
        }
    }
}
