using Actors.Api.Explaining;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Text;
using Actors.State;
using Actors.Web.Events;
using Actors.Web.Overview;
using Actors.Web.Parts;

namespace Actors.Web.Allocations;

/// <summary>An allocation with the reason of its status or placement, its tasks and their events.</summary>
/// <param name="Question">The question that <paramref name="Answer"/> answers.</param>
/// <param name="More">Additional lines for the answer.</param>
/// <param name="Output">The last lines of the failing task's stderr.</param>
/// <param name="Scores">The best nodes at the time of the placement, if still known.</param>
public sealed record AllocationModel(AllocationRow Row, IReadOnlyList<ActionButton> ActionButtons, string Question, string Answer, IReadOnlyList<string> More, IReadOnlyList<string> Output, IReadOnlyList<NodeScoreRow> Scores, IReadOnlyList<TaskRow> Tasks, IReadOnlyList<PortRow> Ports, IReadOnlyList<TimelineEvent> Events, DateTimeOffset Now)
{
    public static AllocationModel Of(RegionState state, Allocation allocation, ClientAnswers client, DateTimeOffset now)
    {
        var row = AllocationRow.Of(allocation);
        var placement = Placements.Of(state, allocation);
        var cause = RootCause.Of(allocation);
        var next = allocation.NextAllocation is { } id ? state.FindAllocation(id) : null;
        List<string> more = [];
        if (cause is not null && !allocation.Terminal) more.Add("Its restart policy determines the number of retries.");
        if (placement.Replaces is { } replaced) more.Add($"It replaced {replaced.AllocId[..8]} of version {replaced.JobVersion}: {replaced.Reason}.");
        if (placement.PreemptedAllocations.Count > 0) more.Add($"It preempted {Format.Count(placement.PreemptedAllocations.Count, "allocation")} of a lower priority.");
        if (next is not null) more.Add($"{next.Id.Short} on {next.NodeName} replaced it.");
        if (allocation.FollowupEvaluation is { } later && state.FindEvaluation(later) is { Terminal: false, WaitUntil: { } at }) more.Add($"It is rescheduled in {Format.Duration(at - now)}.");

        var job = state.FindJobVersion(allocation.JobId, allocation.JobVersion);
        var drivers = job?.TaskGroups.FirstOrDefault(g => g.Name == allocation.TaskGroup)?.Tasks.ToDictionary(t => t.Name, t => t.Driver) ?? [];
        var (question, answer) = cause is not null ? ("Why does it fail?", $"{cause}.")
            : allocation.ServerTerminal ? ("Why was it stopped?", $"{Format.Sentence(allocation.DesiredDescription.Length > 0 ? allocation.DesiredDescription : "its job no longer needs it")}.")
            : allocation.ClientStatus is AllocationClientStatus.Unknown or AllocationClientStatus.Lost ? ("Why is it lost?", $"Node {allocation.NodeName} is not responding.")
            : ("Why is it here?", $"{(placement.Choice.StartsWith(allocation.NodeName, StringComparison.Ordinal) ? placement.Choice : Format.Sentence(placement.Choice))}.");
        return new AllocationModel(
            row,
            allocation.Terminal ? [] : [new ActionButton("Restart", Links.Allocation(allocation.Id, "restart"), true), new ActionButton("Stop", Links.Allocation(allocation.Id, "stop"))],
            question,
            answer,
            more,
            client.LastLines,
            [.. placement.Scores.Select(s => new NodeScoreRow(NodeId.Parse(s.NodeId), s.NodeName, s.NormScore, string.Join(", ", s.Scores.Where(p => p.Value != 0).Select(p => $"{p.Key} {Format.Score(p.Value)}"))))],
            [.. allocation.Resources.Tasks.Select(t => TaskRow.Of(t.Key, drivers.GetValueOrDefault(t.Key, ""), t.Value, allocation.TaskStates.GetValueOrDefault(t.Key), client.Use.TryGetValue(t.Key, out var use) ? use : null))],
            [.. allocation.Resources.Ports.Select(p => new PortRow(p.Label, HostText.WithPort(p.HostIp, p.Value)))],
            History.OfAllocation(allocation),
            now);
    }
}

/// <param name="Parts">The components of the score.</param>
public sealed record NodeScoreRow(NodeId Id, string Name, double Score, string Parts);

/// <param name="Cpu">Used and requested CPU.</param>
/// <param name="Memory">Used and requested memory.</param>
/// <param name="Last">The latest event.</param>
public sealed record TaskRow(string Name, string Driver, string State, Tone Tone, int Restarts, string Cpu, string Memory, string Last, bool CanExec)
{
    internal static TaskRow Of(string name, string driver, AllocatedTaskResources resources, TaskState? task, TaskUse? use)
    {
        var (word, tone) = task switch
        {
            null => ("Waiting", Tone.Wait),
            { Failed: true } => ("Failed", Tone.Bad),
            { State: TaskRunState.Running } => ("Running", Tone.Ok),
            { State: TaskRunState.Dead } => ("Complete", Tone.Done),
            { Restarts: > 0 } => ("Restarting", Tone.Bad),
            _ => ("Starting", Tone.Wait),
        };
        return new TaskRow(name, driver, word, tone, task?.Restarts ?? 0, use is { } cpu ? Format.Part(Format.Cpu(cpu.Cpu), Format.Cpu(resources.CpuMhz)) : Format.Cpu(resources.CpuMhz), use is { } memory ? Format.Part(Format.Memory(memory.Memory), Format.Memory(resources.MemoryMb)) : Format.Memory(resources.MemoryMb), task?.Events is [.., var last] ? last.DisplayMessage : "", task?.State == TaskRunState.Running);
    }
}

public sealed record PortRow(string Label, string Address);
