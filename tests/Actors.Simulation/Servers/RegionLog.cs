using Actors.Contracts.Csi;
using Actors.Contracts.Log;
using Actors.Contracts.Operators;
using Actors.Server.Admission;
using Actors.State.Nodes;

namespace Actors.Simulation;

/// <summary>The real state and decisions, on a log that never loses an event.</summary>
internal sealed class RegionLog(World world, RegionState firstState)
{
    private readonly Dictionary<string, string> _described = [];

    public JobAdmission Admission { get; } = new("global");

    public RegionState State { get; set; } = firstState;

    public Decision Decide(IRegionCommand command)
    {
        var context = new DecisionContext(world.Now, world.CreateId);
        return command switch
        {
            IJobCommand job => Admission.Decide(State, job.JobId, job, context),
            INodeCommand node => NodeDecisions.Decide(State.FindNodeRecord(node.NodeId), State, node, context),
            _ => OperatorAdmission.Decide(State, (IOperatorCommand)command, context),
        };
    }

    public ICommandReply Execute(IRegionCommand command)
    {
        var decision = Decide(command);
        foreach (var happened in decision.Events) Append(happened);
        return decision.Reply(State.Index);
    }

    public void Append(IRegionEvent happened)
    {
        var before = State;
        var owner = PersistenceIds.OwnerOf(happened);
        State = before.Apply([new LogEntry(before.Index + 1, owner, before.PositionOf(owner).SequenceNr + 1, happened)], out var changes);
        world.Leader?.Follow(changes);
        if (happened is NodeStatusChanged status) world.Note($"{State.FindNode(status.NodeId)!.Name} is {status.Status}");
        if (happened is AppChangeRecorded { Change: var change }) NotePhase("change", $"{change.Kind} {change.Phase} {change.Problem}");
        if (happened is CsiAttachmentChanged { Attachment: var attachment } changed)
            NotePhase($"{changed.Key} on {world.FindNode($"{changed.NodeId}")!.Name}", $"{attachment?.State.ToString() ?? "gone"} {attachment?.Access.Sharing} {attachment?.Problem}");
        foreach (var volume in (happened as VolumeDataChanged)?.Volumes ?? [])
        {
            world.Invariants.CheckChange(before.Operator.HostVolumes[volume.Id], volume);
            NotePhase(volume.Name, Describe(volume));
        }
    }

    private string Describe(HostVolume volume)
    {
        var standby = volume.Data?.Standby is { } known ? $", standby {known.Phase} on {State.StandbyNodeOf(volume)?.Name ?? "no node"}" : "";
        var operation = volume.Data?.Operation is { } running ? $", {running.Kind} {running.CurrentPhase()}" : "";
        return $"on {State.NodeNameOf(volume)}{standby}{operation}";
    }

    private void NotePhase(string subject, string phase)
    {
        if (_described.GetValueOrDefault(subject) == phase) return;
        _described[subject] = phase;
        world.NoteMilestone($"{subject}: {phase}");
    }
}
