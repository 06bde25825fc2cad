using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;

namespace Actors.JobSpec.Validation;

/// <summary>Settings that Nomad has and this product does not carry out: the job runs without them, and its author is told once for each.</summary>
internal static class IgnoredSettings
{
    // Without Envoy, such a check would ask the node for a port that only the allocation has.
    private const string ExposeAdvice = "replace it with address_mode = \"alloc\", and let the task listen on all addresses";

    /// <summary>Keys of drivers' configurations; a dot leads into a block.</summary>
    private static readonly Dictionary<string, string[]> DriverKeys = new(StringComparer.Ordinal)
    {
        ["docker"] = ["advertise_ipv6_address", "isolation", "auth.email"],
        ["podman"] = ["auth.tls_verify"],
    };

    public static void Check(TaskGroup group, string path, string who, Findings found)
    {
        for (var i = 0; i < group.Services.Count; i++) Service(group.Services[i], $"{path}.Services[{i}]", who, found);
        for (var t = 0; t < group.Tasks.Count; t++)
        {
            var (task, at) = (group.Tasks[t], $"{path}.Tasks[{t}]");
            var owner = $"task \"{task.Name}\"";
            for (var i = 0; i < task.Services.Count; i++) Service(task.Services[i], $"{at}.Services[{i}]", owner, found);
            Task(task, at, owner, found);
        }
    }

    private static void Task(JobTask task, string at, string who, Findings found)
    {
        Warn(task.CsiPluginConfig is not null, $"{at}.CSIPluginConfig", $"{who}: csi_plugin", "use host volumes");
        Warn(task.VolumeMounts.Any(m => m.SeLinuxLabel.Length > 0), $"{at}.VolumeMounts", $"{who}: selinux_label of a volume_mount");
        foreach (var key in DriverKeys.GetValueOrDefault(task.Driver, []).Where(key => Has(task.Config, key.Split('.'))))
            Warn(true, $"{at}.Config.{key.Split('.')[0]}", $"{who}: config.{key}");

        void Warn(bool isSet, string path, string what, string? suggestion = null) => IgnoredSettings.Warn(isSet, path, what, suggestion, found);
    }

    private static void Service(Service service, string at, string owner, Findings found)
    {
        var who = $"{owner}: service \"{service.Name}\"";
        Warn(service.EnableTagOverride, "EnableTagOverride", "enable_tag_override");
        Warn(!service.TaggedAddresses.IsEmpty, "TaggedAddresses", "tagged_addresses");
        Warn(service.Checks.Any(c => c.FailuresBeforeWarning > 0), "Checks", "failures_before_warning of a check");
        Warn(service.Checks.Any(c => c.Expose), "Checks", "expose of a check", ExposeAdvice);

        void Warn(bool isSet, string key, string what, string? suggestion = null) => IgnoredSettings.Warn(isSet, $"{at}.{key}", $"{who}: {what}", suggestion, found);
    }

    private static void Warn(bool isSet, string path, string what, string? suggestion, Findings found)
    {
        if (isSet) found.Warning(DiagnosticCodes.Ignored, path, $"{what} has no effect", suggestion ?? "remove it, unless Nomad runs the job too");
    }

    private static bool Has(EquatableMap<ConfigValue> config, string[] key)
    {
        if (!config.TryGetValue(key[0], out var value) || value.Kind == ConfigValueKind.Null) return false;
        return key.Length == 1 || (value.Kind == ConfigValueKind.List ? value.AsList() : [value]).Any(block => Has(block.AsMap(), key[1..]));
    }
}
