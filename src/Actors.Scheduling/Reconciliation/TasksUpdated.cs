using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.State.Jobs;
using Actors.State.Variables;

namespace Actors.Scheduling.Reconciliation;

/// <summary>Whether a running allocation can take a new version of its job as it runs, or must be replaced: Nomad's rules.</summary>
public static class TasksUpdated
{
    /// <summary>The first difference that forces a replacement, for people; null: the new version can be taken in place.</summary>
    /// <param name="before">The version that runs, or null if it is no longer known.</param>
    /// <param name="after">The version wanted.</param>
    /// <param name="groupName">The group; it is in <paramref name="after"/>.</param>
    public static string? Reason(Job? before, Job after, string groupName)
    {
        if (before is null) return "the version it runs is no longer known";
        if (before.GroupNamed(groupName) is not { } old) return "the group is new in this version";
        var @new = after.GroupNamed(groupName)!;
        if (SecretRevisions.FindChanged(before, after, @new).FirstOrDefault() is { } secret) return $"the secret {secret.Key} changed";
        if (ReferenceEquals(old, @new)) return MetaChanged(before, after);

        if (old.Tasks.Count != @new.Tasks.Count) return $"the number of tasks changed from {old.Tasks.Count} to {@new.Tasks.Count}";
        if (old.EphemeralDisk != @new.EphemeralDisk) return "ephemeral_disk changed";
        if (Differ(old.Networks, @new.Networks, InertFields.Remove)) return "the group's network changed";
        if (old.Volumes != @new.Volumes) return "the group's volumes changed";
        if (Differ(old.Consul, @new.Consul, InertFields.Remove)) return "the group's consul block changed";
        if (!Same(before.Affinities.Concat(old.Affinities), after.Affinities.Concat(@new.Affinities))) return "affinities changed";
        if (!Same(before.Spreads.Concat(old.Spreads), after.Spreads.Concat(@new.Spreads))) return "spreads changed";
        if (!Same(Connected(old.Services), Connected(@new.Services))) return "a connect block changed";
        if ((old.RestartPolicy?.RenderTemplates ?? false) != (@new.RestartPolicy?.RenderTemplates ?? false)) return "restart.render_templates changed";
        if (MetaChanged(before, after) is { } job) return job;
        if (GroupMeta.OfTasks(old) != GroupMeta.OfTasks(@new)) return "the group's meta changed";

        // Programs such as nginx look a name up once, and only groups with this key are served the private addresses.
        if (GroupMeta.IsCompose.Read(old.Meta) && !GroupMeta.IsCompose.Read(@new.Meta)) return "the addresses of its host names changed";

        foreach (var task in @new.Tasks)
        {
            if (old.Tasks.FirstOrDefault(t => t.Name == task.Name) is not { } earlier) return $"task {task.Name} is new";
            if (TaskReason(earlier, task) is { } reason) return $"task {task.Name}: {reason} changed";
        }

        return null;
    }

    private static string? MetaChanged(Job before, Job after) =>
        MetaOfTasks(before) != MetaOfTasks(after) ? "the job's meta changed" : null;

    private static EquatableMap<string> MetaOfTasks(Job job) => MetaKeys.WithoutRegistration(job.Meta).Remove(DataGuard.LeftVolumes).Remove(JobMeta.Rebalance);

    private static string? TaskReason(JobTask old, JobTask @new)
    {
        if (ReferenceEquals(old, @new)) return null;
        if (old.Driver != @new.Driver) return "driver";
        if (old.User != @new.User) return "user";
        if (old.Config != @new.Config) return "config";
        if (old.Env != @new.Env) return "env";
        if (old.Artifacts != @new.Artifacts) return "artifacts";
        if (old.Templates != @new.Templates) return "templates";
        if (Differ(old.Vault, @new.Vault, InertFields.Remove)) return "vault";
        if (Differ(old.Consul, @new.Consul, InertFields.Remove)) return "consul";
        if (old.Secrets != @new.Secrets) return "secrets";
        if (old.VolumeMounts != @new.VolumeMounts) return "volume mounts";
        if (old.CsiPluginConfig != @new.CsiPluginConfig) return "csi_plugin";
        if (old.Meta != @new.Meta) return "meta";
        if (old.Identity != @new.Identity || Differ(old.Identities, @new.Identities, InertFields.Remove)) return "identity";
        if ((old.LogConfig?.Disabled ?? false) != (@new.LogConfig?.Disabled ?? false)) return "logs.disabled";
        if ((old.RestartPolicy?.RenderTemplates ?? false) != (@new.RestartPolicy?.RenderTemplates ?? false)) return "restart.render_templates";
        if (old.DispatchPayload != @new.DispatchPayload) return "dispatch_payload";
        if (!Same(Connected(old.Services), Connected(@new.Services))) return "connect";
        return ResourcesReason(old.Resources ?? new Resources(), @new.Resources ?? new Resources());
    }

    private static string? ResourcesReason(Resources old, Resources @new)
    {
        if (old.CpuMhz != @new.CpuMhz) return "resources.cpu";
        if (old.Cores != @new.Cores) return "resources.cores";
        if (old.MemoryMb != @new.MemoryMb) return "resources.memory";
        if (old.MemoryMaxMb != @new.MemoryMaxMb) return "resources.memory_max";
        if (old.SecretsMb != @new.SecretsMb) return "resources.secrets";
        if (old.Devices != @new.Devices) return "resources.device";
        if (old.Numa != @new.Numa) return "resources.numa";
        return Differ(old.Networks, @new.Networks, InertFields.Remove) ? "resources.network" : null;
    }

    private static IEnumerable<(string Name, ConsulConnect Connect)> Connected(IEnumerable<Service> services) =>
        services.Where(s => s.Connect is not null).Select(s => (s.Name, InertFields.Remove(s.Connect!)));

    // This runs for each allocation, so equal values are not copied.
    private static bool Differ<T>(T old, T @new, Func<T, T> removeInert) => !Equals(old, @new) && !Equals(removeInert(old), removeInert(@new));

    private static bool Same<T>(IEnumerable<T> old, IEnumerable<T> @new) => old.SequenceEqual(@new);
}
