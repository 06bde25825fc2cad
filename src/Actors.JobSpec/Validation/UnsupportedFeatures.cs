using Actors.Contracts.Jobs;
using Actors.Templates;

namespace Actors.JobSpec.Validation;

/// <summary>Warns about what keeps a valid Nomad job from running. These are no errors, because earlier releases have accepted such jobs.</summary>
internal static class UnsupportedFeatures
{
    public static void Check(Job job, Findings found)
    {
        CheckConstraints(job.Constraints, "Constraints", found);
        foreach (var (g, group) in job.TaskGroups.Index())
        {
            var path = $"TaskGroups[{g}]";
            CheckConstraints(group.Constraints, $"{path}.Constraints", found);
            CheckServices(group.Services, path, found);
            foreach (var (t, task) in group.Tasks.Index()) CheckTask(task, $"{path}.Tasks[{t}]", found);
        }
    }

    private static void CheckTask(JobTask task, string path, Findings found)
    {
        CheckConstraints(task.Constraints, $"{path}.Constraints", found);
        CheckServices(task.Services, path, found);
        foreach (var (index, template) in task.Templates.Index())
        {
            foreach (var problem in TaskFunctions.FindProblems(template.Data, template.LeftDelimiter, template.RightDelimiter, task.Vault is not null))
                Warn($"Templates[{index}].EmbeddedTmpl", $"\"{template.Destination}\", {problem}", null);
        }

        if (task.Vault?.Policies.Count > 0 && task.Vault.Role.Length == 0)
            Warn("Vault.Policies", "vault policies have no effect, because tasks log in with their identity", "set role to a JWT role with these policies");
        if (task.Resources?.Devices.Count > 0)
            Warn("Resources.Devices[0]", "GPUs and other devices are not supported, so no node will match", "pass the device in the driver's config");

        void Warn(string key, string message, string? suggestion) =>
            found.Warning(DiagnosticCodes.NotSupported, $"{path}.{key}", $"task \"{task.Name}\": {message}", suggestion);
    }

    private static void CheckServices(IEnumerable<Service> services, string path, Findings found)
    {
        foreach (var (index, service) in services.Index())
        {
            if (FindConnectFeature(service.Connect) is not { } feature) continue;
            var message = $"service \"{service.Name}\": {feature} are not supported, so no node will match";
            found.Warning(DiagnosticCodes.NotSupported, $"{path}.Services[{index}].Connect", message, "use the ingress, or a sidecar_service with upstreams");
        }
    }

    private static string? FindConnectFeature(ConsulConnect? connect)
    {
        if (connect?.Gateway is not null) return "Connect gateways";
        if (connect?.Native == true) return "Connect-native services";
        return connect?.SidecarService?.Proxy?.TransparentProxy is null ? null : "transparent proxies";
    }

    private static void CheckConstraints(IEnumerable<Constraint> constraints, string path, Findings found)
    {
        foreach (var (index, constraint) in constraints.Index())
        {
            if (constraint.LeftTarget != "${attr.consul.version}") continue;
            found.Warning(DiagnosticCodes.NotSupported, $"{path}[{index}]", "no node has the attribute consul.version", "remove the constraint");
        }
    }
}
