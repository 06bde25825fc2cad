using Actors.Contracts.Collections;
using Actors.Contracts.Nodes;

namespace Actors.Contracts.Jobs;

/// <summary>What the jobs of a confined namespace must be like. Servers check the text of a job, and nodes what it means after interpolation.</summary>
internal static class ConfinedJobs
{
    private static readonly Constraint OnConfiningNodes = new() { LeftTarget = $"${{attr.{NodeKeys.Confines.Name}}}", Operand = "=", RightTarget = "1" };

    /// <summary>Gives each group that names no network mode a network of its own, and keeps the job from nodes that cannot confine it.</summary>
    public static Job Complete(Job job) => job with
    {
        Constraints = job.Constraints.Contains(OnConfiningNodes) ? job.Constraints : [.. job.Constraints, OnConfiningNodes],
        TaskGroups = job.TaskGroups.Map(WithBridge),
    };

    /// <summary>Each problem is a clause that begins with its place, such as <c>group "web" has network mode "host"</c>.</summary>
    public static IEnumerable<string> FindProblems(Job job) =>
        from part in job.TaskGroups
        let ofTasks = part.Tasks.SelectMany(task => FindProblems(task, task.Config))
        from problem in FindProblems(job.Namespace, part).Concat(ofTasks)
        select problem;

    public static IEnumerable<string> FindProblems(string jobNamespace, TaskGroup group)
    {
        var mode = group.Networks.FirstOrDefault()?.Mode is { Length: > 0 } named ? named : "host";
        if (mode is not ("bridge" or "none")) yield return $"group \"{group.Name}\" has network mode \"{mode}\", not \"bridge\"";

        // The node connects to these addresses, and no rule of the group's network sees that.
        foreach (var service in group.Services.Concat(group.Tasks.SelectMany(task => task.Services)))
        {
            if (service.Address.Length > 0 || service.AddressMode is not ("" or "auto" or "host") || IsNumber(service.PortLabel))
                yield return $"service \"{service.Name}\" chooses its own address, instead of naming a port of its group";
            if (service.Checks.Any(check => IsNumber(check.PortLabel) && check.AddressMode is "" or "host"))
                yield return $"a check of service \"{service.Name}\" has a port of the node, instead of a port of its group";
            var upstreams = service.Connect?.SidecarService?.Proxy?.Upstreams ?? [];
            foreach (var upstream in upstreams.Where(upstream => upstream.DestinationNamespace is { Length: > 0 } other && other != jobNamespace))
                yield return $"service \"{service.Name}\" has an upstream in namespace \"{upstream.DestinationNamespace}\"";
        }
    }

    /// <param name="task">The task.</param>
    /// <param name="config">Its <c>config</c>, as written or after interpolation.</param>
    public static IEnumerable<string> FindProblems(JobTask task, EquatableMap<ConfigValue> config)
    {
        if (task.Driver is not ("docker" or "podman" or "exec" or "java"))
            yield return $"task \"{task.Name}\" has driver \"{task.Driver}\", not docker, podman, exec or java";
        foreach (var key in ContainerRights.FindWaysOut(task.Driver, config))
            yield return $"task \"{task.Name}\" leaves its container with config.{key}";
        if (task.CsiPluginConfig is not null) yield return $"task \"{task.Name}\" is a storage plugin, which sees the node's devices and other jobs' volumes";
        if (TaskMeta.Standby.Read(task.Meta))
            yield return $"task \"{task.Name}\" has a standby, which would run in the network of its node (set standby = false for it)";
    }

    public static string Refusal(string jobNamespace, IEnumerable<string> problems) =>
        $"Namespace \"{jobNamespace}\" is confined, but {string.Join("; ", problems)}";

    private static bool IsNumber(string label) => label.Contains('$') || (label.Length > 0 && label.All(char.IsAsciiDigit));

    public static TaskGroup WithBridge(TaskGroup group)
    {
        var network = group.Networks.FirstOrDefault() ?? new NetworkResource();
        return string.IsNullOrEmpty(network.Mode) ? group with { Networks = [network with { Mode = "bridge" }, .. group.Networks.Skip(1)] } : group;
    }
}
