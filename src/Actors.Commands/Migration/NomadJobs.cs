using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.State.Variables;
using Actors.Templates;

namespace Actors.Commands.Migration;

/// <summary>Rules about jobs in the form that Nomad's API returns.</summary>
internal static class NomadJobs
{
    public static string NameOf(Job job) => job.Namespace == JobId.DefaultNamespace ? job.Id : $"{job.Id} in namespace {job.Namespace}";

    public static bool MayReadKeys(Job job) => TemplatesOf(job).Any(template => template.Source.Length > 0) || Calls(job, TaskFunctions.OfKeys);

    /// <summary>Whether a job reads a variable of its namespace, or may compute its path.</summary>
    public static bool MayRead(Job job, string path) => $"{path}/".StartsWith($"nomad/jobs/{job.Id}/", StringComparison.Ordinal)
        || job.TaskGroups.SelectMany(group => group.Tasks).SelectMany(task => task.Secrets).Any(secret => secret.Path == path)
        || TemplatesOf(job).Any(template => template.Source.Length > 0)
        || CallsOf(job).Any(call => call.Function == "nomadVar" && (call.Literal is null || call.Literal.Split('@')[0] == path));

    /// <summary>The variables that its tasks name, and that access control lets them read only with a policy.</summary>
    public static IEnumerable<string> FindForeignVariables(Job job) =>
        from taskGroup in job.TaskGroups
        from task in taskGroup.Tasks
        let own = $"nomad/jobs/{job.Id}/{taskGroup.Name}/{task.Name}/"
        from path in SecretReaders.PathsIn(task)
        where !path.StartsWith("nomad/jobs", StringComparison.Ordinal) || !own.StartsWith($"{path}/", StringComparison.Ordinal)
        select path;

    public static bool UsesConsulCatalog(Job job) => ServicesOf(job).Any(service => service.Provider != "nomad") || Calls(job, ["service", "services"]);

    public static IEnumerable<string> WrittenVolumes(Job job) => job.TaskGroups
        .SelectMany(group => group.Volumes.Values)
        .Where(volume => !volume.IsCsi() && !volume.ReadOnly)
        .Select(volume => volume.Source);

    public static IEnumerable<string> FindNotes(Job job)
    {
        var hasStaticPort = job.TaskGroups.SelectMany(group => group.Networks).Any(network => !network.ReservedPorts.IsEmpty);
        if (job.Stop == true) yield return "It is stopped in Nomad.";
        else if (job.Periodic is not null) yield return "It is periodic: stop it in Nomad first.";
        else if (job.TaskGroups.All(group => group.Count == 0)) yield return "It is scaled to zero.";
        else if (job.Status == JobStatuses.Dead) yield return "It has finished in Nomad. Starting it runs it again.";
        else if (hasStaticPort) yield return "It has a static port: on a shared machine, stop it in Nomad first.";

        if (job.TaskGroups.SelectMany(group => group.Tasks).Any(task => task.CsiPluginConfig is not null))
            yield return "It is a storage plugin: start it here first, and stop it in Nomad only after Nomad has unmounted all its volumes.";
        if (job.Type == JobTypes.Service && job.TaskGroups.Any(StopsWithoutDelay))
            yield return "It has a service without a shutdown_delay, so a load balancer may lose requests when you stop it.";
        if (ServicesOf(job).Any(service => service.Provider == "nomad") || Calls(job, ["nomadService", "nomadServices"]))
            yield return "Services with provider \"nomad\" are visible in one cluster only: move them together with their clients.";
        if (ServicesOf(job).Any(service => service.Connect?.SidecarService is not null))
            yield return "Connect upstreams work in one cluster only, and Consul's intentions do not apply: move both ends together.";
        foreach (var template in TemplatesOf(job).Where(template => template.Source.Length > 0))
            yield return $"The template \"{template.Destination}\" comes from a file, and was not checked.";
    }

    public static IEnumerable<string> FindData(Job job)
    {
        foreach (var volume in WrittenVolumes(job)) yield return $"host volume \"{volume}\"";
        foreach (var group in job.TaskGroups)
        {
            foreach (var volume in group.Volumes.Values.Where(volume => volume.IsCsi())) yield return $"CSI volume \"{volume.Source}\"";
            if (group.EphemeralDisk?.Sticky == true || group.EphemeralDisk?.Migrate == true)
                yield return $"sticky disk of group \"{group.Name}\" (it is not copied)";
            foreach (var source in group.Tasks.SelectMany(FindWritableMounts)) yield return $"mount \"{source}\"";
        }
    }

    // Load balancers find their routes in tags.
    private static bool StopsWithoutDelay(TaskGroup group) =>
        group.Services.Concat(group.Tasks.SelectMany(task => task.Services)).Any(service => !service.Tags.IsEmpty)
        && !(group.ShutdownDelay > TimeSpan.Zero)
        && !group.Tasks.Any(task => task.ShutdownDelay > TimeSpan.Zero);

    private static IEnumerable<string> FindWritableMounts(JobTask task)
    {
        foreach (var parts in ItemsOf("volumes").Select(volume => (volume.ToText() ?? "").Split(':')))
        {
            var isReadOnly = parts[^1].Split(',').Contains("ro");
            if (!isReadOnly && (IsOnHost(parts[0]) || task.Config.ContainsKey("volume_driver"))) yield return parts[0];
        }

        foreach (var mount in ItemsOf("mount").Concat(ItemsOf("mounts")).Select(block => block.AsMap()))
        {
            var source = mount.GetValueOrDefault("source")?.ToText();
            if (source is null || mount.GetValueOrDefault("readonly")?.AsBool() == true) continue;
            if (IsOnHost(source) || mount.GetValueOrDefault("type")?.ToText() is null or "volume") yield return source;
        }

        IEnumerable<ConfigValue> ItemsOf(string key) => task.Config.GetValueOrDefault(key)?.AsList() ?? [];

        static bool IsOnHost(string source) => source.StartsWith('/') || source.StartsWith("${meta.", StringComparison.Ordinal);
    }

    public static IEnumerable<Service> ServicesOf(Job job) =>
        job.TaskGroups.SelectMany(group => group.Services.Concat(group.Tasks.SelectMany(task => task.Services)));

    public static IEnumerable<TemplateCall> CallsOf(Job job) =>
        TemplatesOf(job).SelectMany(template => TaskFunctions.FindCalls(template.Data, template.LeftDelimiter, template.RightDelimiter));

    private static IEnumerable<Template> TemplatesOf(Job job) => job.TaskGroups.SelectMany(group => group.Tasks).SelectMany(task => task.Templates);

    private static bool Calls(Job job, IReadOnlyList<string> functions) => CallsOf(job).Any(call => functions.Contains(call.Function));
}
