using Actors.Contracts.Allocations;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Text;
using Actors.State;

namespace Actors.Operations.Health;

/// <summary>
/// Faults with which a database still passes its checks while its users fail. They count only when a group of the job fails: a large disk has room
/// at 99 %, and anybody can try a wrong password.
/// </summary>
internal static class HiddenCauses
{
    public static HealthCause? Find(RegionState state, Job job, GroupHealth health, IEnumerable<Allocation> allocations)
    {
        var hasData = job.TaskGroups.First(group => group.Name == health.Group).Volumes.Values.Any(volume => !volume.ReadOnly);
        var current = allocations.Where(allocation => !allocation.ServerTerminal).ToList();
        var nodes = hasData || health.IsFailing ? current.Select(allocation => state.FindNode(allocation.NodeId)) : [];
        if (nodes.FirstOrDefault(IsFull) is { } node)
        {
            var summary = $"The disk of node {node.Name} is full";
            var text = $"{summary}. Free some space in the data directory of its agent, or enlarge the disk";
            return new HealthCause(CauseKind.Disk, text) { Origin = new CauseOrigin(summary, node.Name) };
        }

        var refusing = current.Find(allocation => !allocation.Terminal && allocation.TaskStates.Values.Any(PostgresTasks.RefusesPassword));
        if (refusing is null) return null;
        var command = $"pbm db password {ShellWord.InNamespace(job.Namespace, job.Id)}";
        return new HealthCause(CauseKind.Password, $"The database refuses logins with a wrong password. Give it and its users a new one ({command})")
        {
            Allocation = refusing,
            Origin = new CauseOrigin($"Database {health.Group} refuses the password", Node: null),
        };
    }

    private static bool IsFull(Node? node) => node is { Status: NodeStatus.Ready } && NodeKeys.DiskFill.Read(node.Attributes) >= NodeKeys.FullDisk;
}
