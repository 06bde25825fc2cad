using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.State;

namespace Actors.Server.Problems;

/// <summary>Devices that have failed or cannot be used, with the jobs that hold them.</summary>
internal static class DeviceProblems
{
    private const string ToolkitAdvice = "Docker cannot pass its NVIDIA GPUs to containers. Install the package nvidia-container-toolkit, and restart Docker.";

    /// <summary>Long enough to plug a device in again.</summary>
    private static readonly TimeSpan AlertDelay = TimeSpan.FromSeconds(45);

    public static IEnumerable<Problem> Find(RegionState state) => state.Nodes
        .Where(node => node.Status == NodeStatus.Ready)
        .SelectMany(node => OfDetection(node).Concat(OfFailed(state, node)).Concat(OfToolkit(state, node)));

    private static IEnumerable<Problem> OfDetection(Node node) => DeviceKeys.Problems.Read(node.Attributes)
        .Select(cause => OfNode(node, Severity.Warning, $"Node {node.Name} cannot find a device", cause));

    private static IEnumerable<Problem> OfFailed(RegionState state, Node node)
    {
        foreach (var device in node.Resources.Devices ?? [])
        {
            foreach (var instance in device.Instances.Where(instance => !instance.Healthy))
            {
                var key = DeviceKey.Of(device, instance.Id);
                var cause = $"{instance.HealthDescription?.TrimEnd('.') ?? "No reason is known"}.";
                var advice = $"{cause} It is used again as soon as it works. If it is gone for good, restart the agent when no task holds it.";
                var alert = AlertPolicy.Lasting($"device {node.Name} {instance.Id}") with { Delay = AlertDelay, Settle = AlertDelay };
                yield return OfNode(node, Severity.Error, $"Device {key} of node {node.Name} is unhealthy", advice) with { Alert = alert };

                foreach (var job in JobsThatHold(state, node, held => held == key))
                {
                    var title = $"Job {job.Name()} holds the unhealthy device {key} of node {node.Name}";
                    yield return OfJob(job, node, title, $"{cause} Its task moves as soon as another device fits.");
                }
            }
        }
    }

    // A machine may have a GPU that no job needs, so this is only a warning.
    private static IEnumerable<Problem> OfToolkit(RegionState state, Node node)
    {
        if (!DeviceKeys.LacksNvidiaToolkit.Read(node.Attributes) || node.Drivers.GetValueOrDefault("docker") is not { Detected: true }) yield break;
        yield return OfNode(node, Severity.Warning, $"Node {node.Name} has no NVIDIA Container Toolkit", ToolkitAdvice);

        foreach (var job in JobsThatHold(state, node, held => held.Vendor == GpuMeta.Nvidia).Where(UsesDocker))
            yield return OfJob(job, node, $"Job {job.Name()} needs the NVIDIA Container Toolkit on node {node.Name}", ToolkitAdvice);

        bool UsesDocker(JobId id) => state.FindJob(id)?.Job.TaskGroups.SelectMany(group => group.Tasks)
            .Any(task => task is { Driver: "docker", Resources.Devices.Count: > 0 }) == true;
    }

    private static IEnumerable<JobId> JobsThatHold(RegionState state, Node node, Func<DeviceKey, bool> isMeant) => state.AllocationsOfNode(node.Id)
        .Where(allocation => !allocation.Terminal && DeviceHold.Of(allocation).Any(hold => isMeant(hold.Key)))
        .Select(allocation => allocation.JobId)
        .Distinct();

    private static Problem OfNode(Node node, Severity severity, string title, string reason) =>
        new(ProblemKind.NodeUnhealthy, severity, node.Name, title, reason) { Details = $"pbm node status {node.Id.Short}" };

    private static Problem OfJob(JobId job, Node node, string title, string reason) =>
        Problem.OfJob(job, ProblemKind.NodeUnhealthy, Severity.Warning, title, reason) with { Machine = node.Name };
}
