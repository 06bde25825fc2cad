using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Operators;
using Actors.Contracts.Volumes;
using Actors.Ingress;
using Actors.JobSpec;
using Actors.Server.Admission;
using Actors.Server.Problems;
using Actors.State;
using Actors.State.Csi;
using Actors.State.Jobs;
using Actors.State.Previews;
using Actors.State.Volumes;

namespace Actors.Server.Previews;

/// <summary>Keeps previews from taking the hosts, ports, volumes and capacity of other jobs. Whoever can push a branch can write any job.</summary>
internal static class PreviewAdmission
{
    private const int LowestPriority = 1;

    public static Job Complete(RegionState state, Job job) => state.HoldsPreviews(job.Namespace) ? job with { Priority = LowestPriority } : job;

    public static HostVolume Complete(RegionState state, HostVolume volume) =>
        state.HoldsPreviews(volume.Namespace) ? volume with { Backup = new BackupSettings { Disabled = true } } : volume;

    public static IEnumerable<Diagnostic> Check(RegionState state, Job job) => state.PreviewPolicyOf(job.Namespace) is { } policy
        ? FindProblems(state, job, policy).Select(problem => new Diagnostic(DiagnosticSeverity.Error, DiagnosticCodes.NotAllowed, problem))
        : [];

    /// <summary>Says how to resolve a conflict with a preview, which is rarely worth another address or port.</summary>
    /// <param name="holder">The job that has the address or port.</param>
    public static Diagnostic AddRemoval(RegionState state, JobId holder, Diagnostic conflict) =>
        state.PreviewPolicyOf(holder.Namespace)?.NameOf(holder.Id) is { } name
            ? conflict with { Message = $"{conflict.Message} Or remove the preview {name}, which has it: {holder.Command("remove")}" }
            : conflict;

    /// <summary>A node has one volume of a name for all namespaces, so a namesake would block the failover of another job's volume.</summary>
    public static string? FindProblem(RegionState state, HostVolume volume)
    {
        if (state.PreviewPolicyOf(volume.Namespace) is not { } policy) return null;
        if (volume.HostPath.Length > 0) return "A preview cannot register a folder of a node as a volume";
        var prefix = $"{volume.Namespace}--{policy.Application}-";
        return volume.Name.StartsWith(prefix, StringComparison.Ordinal) ? null : $"The name of a preview's volume must begin with {prefix}";
    }

    private static IEnumerable<string> FindProblems(RegionState state, Job job, PreviewPolicy policy)
    {
        if (policy.NameOf(job.Id) is not { } name)
            return [$"Namespace \"{job.Namespace}\" holds only previews, with job IDs such as {policy.Application}-pr-12"];
        var existing = state.JobsOfNamespace(job.Namespace).Select(other => other.Id.Id).ToList();
        if (existing.Count >= policy.Max && !existing.Contains(job.Id))
            return [PreviewNamespaces.DescribeLimit(policy.Max, existing)];
        var ofServices = JobNames.ServicesOf(job).SelectMany(offer => FindProblems(state, offer.Service, policy, name));
        return FindProblemsOfResources(job).Concat(ofServices).Select(problem => $"A preview cannot {problem}");
    }

    private static IEnumerable<string> FindProblemsOfResources(Job job)
    {
        if (job.Type != JobTypes.Service || !JobDecisions.IsEvaluated(job)) yield return "be anything but a service job";
        if (Standbys.IsAskedFor(job)) yield return "have a standby";
        if (job.TaskGroups.SelectMany(group => group.Tasks).Any(task => task.Resources?.Networks.Count > 0)) yield return "have a network in a task";
        if (job.TaskGroups.Any(group => group.HasCsiVolumes())) yield return "use a CSI volume";
        if (job.TaskGroups.SelectMany(group => group.Tasks).Any(task => task.CsiPluginConfig is not null)) yield return "be a storage plugin";
        foreach (var port in AddressRules.StaticPorts(job)) yield return $"have the static port {port}";
        foreach (var problem in PreviewNamespaces.FindSharedVolumes(new JobId(job.Namespace, job.Id), job)) yield return problem;
    }

    private static IEnumerable<string> FindProblems(RegionState state, Service service, PreviewPolicy policy, string name)
    {
        if (MayHideAddress(service)) yield return $"give service \"{service.Name}\" tags, canary_meta, or an address that only the node can resolve";
        var rule = RuleReader.Read(service.Meta);
        if (rule.StablePort > 0 && !StablePorts.IsAutomatic(rule.StablePort)) yield return $"have the local port {rule.StablePort}";
        foreach (var address in rule.ClaimedAddresses)
        {
            if (!PreviewAddresses.Allows(policy, name, address))
                yield return $"have the address {address}. Its namespace allows: {string.Join(", ", policy.Addresses.DefaultIfEmpty("none"))}";
            else if (IsTaken(state, address.Host))
                yield return $"have the host {address.Host}, which another job serves. Choose another name or domain";
        }
    }

    private static bool MayHideAddress(Service service)
    {
        var ofIngress = service.Meta.Where(entry => entry.Key.StartsWith(RuleReader.AddressKey, StringComparison.Ordinal)).Select(entry => entry.Value);
        var hasReference = ofIngress.Concat(service.Meta.Keys).Any(text => text.Contains("${", StringComparison.Ordinal));
        return hasReference || service.Tags.Count + service.CanaryTags.Count + service.CanaryMeta.Count > 0;
    }

    // A longer path, or a host below a wildcard, would win some of that job's requests.
    private static bool IsTaken(RegionState state, string host) => state.Jobs
        .Where(other => !state.HoldsPreviews(other.Id.Namespace))
        .SelectMany(other => AddressCheck.AddressesOf(other.Job with { Stop = false }))
        .Any(address => address.Host == host || address.Host == HostNames.WildcardOf(host));
}
