using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Ingress;
using Actors.JobSpec;
using Actors.State.Jobs;

namespace Actors.Deploy.Previews;

/// <summary>Reduces the job of any input to a preview: one instance of each service, without published ports, cron jobs or standbys.</summary>
internal static partial class PreviewJob
{
    private static readonly ScaleSettings OnDemand = new(Min: 0, Max: 1, Cpu: null, Requests: null, Cooldown: null);

    /// <param name="settings">Those of the preview.</param>
    public static Job Of(Job job, DeploySettings settings) => job with { TaskGroups = job.TaskGroups.Map(group => Reduce(group, settings)) };

    /// <summary>The memory that a job reserves, in MiB, with all instances and with only those that never scale to zero.</summary>
    public static (int Running, int Idle) MemoryOf(Job job)
    {
        return (job.TaskGroups.Sum(OfGroup), job.TaskGroups.Where(group => !ScaledCounts.MaySleep(group)).Sum(OfGroup));

        static int OfGroup(TaskGroup group)
        {
            // A task that has ended leaves its memory to the main tasks.
            var runsOnce = group.Tasks.ToLookup(task => task.Lifecycle is { Sidecar: false });
            return (group.Count ?? 1) * Math.Max(runsOnce[true].Sum(OfTask), runsOnce[false].Sum(OfTask));
        }

        static int OfTask(JobTask task) => task.Resources?.MemoryMb ?? 0;
    }

    /// <summary>The inherited settings that name other hosts, each as <c>NAME (host)</c>.</summary>
    public static IEnumerable<string> FindExternalHosts(Job job, PreviewEnvironment preview) => (
        from task in job.TaskGroups.SelectMany(part => part.Tasks)
        let own = preview.Block.Services.GetValueOrDefault(task.Name) ?? new ServiceSettings()
        let ofBuild = preview.File.Services.GetValueOrDefault(task.Name)?.BuildEnv ?? EquatableMap<string>.Empty
        where task.Lifecycle is null
        from setting in task.Env.Concat(ofBuild)
        where !own.Env.ContainsKey(setting.Key) && !own.BuildEnv.ContainsKey(setting.Key)
        from match in Host().Matches($"{setting.Key}={setting.Value}")
        select $"{setting.Key} ({match.Groups["host"].Value})").Distinct();

    private static TaskGroup Reduce(TaskGroup group, DeploySettings settings)
    {
        var own = settings.Services.GetValueOrDefault(group.Name) ?? new ServiceSettings();
        var services = group.Services.Map(service => Reduce(service, settings));
        var sleeps = own.Count is null && group.Count != 0 && services.Any(service => IngressMeta.Address.Read(service.Meta) is not null);
        return group with
        {
            Count = own.Count ?? Math.Min(group.Count ?? 1, 1),
            Scaling = (sleeps ? OnDemand : own.Scale)?.ToPolicy(),
            Update = group.Update is { } update ? Reduce(update) : null,
            Services = services,
            Tasks = group.Tasks.Map(task => new StandbySetting(GetsCommits: false).ApplyTo(ScheduledCommand.RemoveFrom(task))),
        };
    }

    // A reviewer must not take an earlier commit for the one that failed.
    private static UpdateStrategy Reduce(UpdateStrategy update) =>
        update with { AutoRevert = false, MaxParallel = 1, Canary = update.Canary > 1 ? 1 : update.Canary };

    private static Service Reduce(Service service, DeploySettings settings)
    {
        var meta = service.Meta;
        if (IngressMeta.IsPortOfJob.Read(meta))
            meta = meta.Remove(IngressMeta.IsPortOfJob).Remove(IngressMeta.StablePort);
        var isInherited = IngressMeta.Address.Read(meta) is { } address && settings.Services.Values.All(own => own.Address != address);
        if (isInherited)
            meta = meta.Where(entry => !entry.Key.StartsWith(RuleReader.AddressKey, StringComparison.Ordinal)).ToEquatableMap();
        return service with { Meta = meta, Tags = [] };
    }

    [GeneratedRegex(@"(://([^/@\s]*@)?|(host|hostname|server|source)\s*=\s*(tcp:)?)(?!127\.|0\.0\.0\.0)(?<host>[\w-]+(\.[\w-]+)+)", RegexOptions.IgnoreCase)]
    private static partial Regex Host();
}
