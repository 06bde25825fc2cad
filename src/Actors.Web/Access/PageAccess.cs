using Actors.Contracts;
using Actors.State;
using Actors.State.Access;
using Actors.Web.Logs;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;

namespace Actors.Web.Access;

/// <summary>What a visitor may see and change. The same rules protect the pages and hide the links and buttons that lead to them.</summary>
public sealed class PageAccess(RegionState state, Rights rights)
{
    /// <summary>The page on which visitors sign in.</summary>
    public const string SignIn = "sign-in";

    /// <summary>Whether the visitor may open a page, or submit a form.</summary>
    /// <param name="address">An address below <c>/ui/</c>.</param>
    /// <param name="changes">It is the address of a form that changes something.</param>
    public bool Allows(string address, bool changes = false)
    {
        if (rights.IsManagement) return true;
        var mark = address.IndexOf('?', StringComparison.Ordinal);
        var path = (mark < 0 ? address : address[..mark]).Split('/', StringSplitOptions.RemoveEmptyEntries).Where(part => part != ".").ToArray();
        return Missing(path, mark < 0 ? [] : SourcesOf(QueryHelpers.ParseQuery(address[mark..])), changes) is null;
    }

    /// <summary>The sources of logs, or the allocation, that a query names.</summary>
    public static IReadOnlyList<LogSource> SourcesOf(IEnumerable<KeyValuePair<string, StringValues>> query) =>
        [.. query.SelectMany(part => part.Key switch { "of" => part.Value.OfType<string>(), "alloc" => part.Value.Select(id => $"alloc:{id}"), _ => [] }).Select(LogSource.Read).OfType<LogSource>()];

    /// <summary>Whether the visitor may see nodes.</summary>
    public bool SeesNodes => NodeRead.IsMetBy(rights);

    /// <summary>Whether the visitor may see how the region is set up.</summary>
    public bool SeesConfiguration => Requirement.Of(AccessKinds.Operator, Capabilities.Read).IsMetBy(rights);

    /// <summary>Whether the visitor may see the host volumes of a namespace.</summary>
    public bool SeesVolumes(string ofNamespace) => Requirement.InNamespace(ofNamespace, Capabilities.HostVolumeRead).IsMetBy(rights);

    public bool SeesCsiVolumes(string ofNamespace) => Requirement.InNamespace(ofNamespace, Capabilities.CsiReaders).IsMetBy(rights);

    /// <summary>Whether the visitor may learn that something has changed.</summary>
    public bool Sees(WatchTarget target) => target.JobIn(state) is { } job ? Sees(job.Namespace) : target.Table != StateTable.Nodes || SeesNodes;

    /// <summary>Whether the visitor may read the logs of a namespace.</summary>
    public bool ReadsLogs(string ofNamespace) => Requirement.InNamespace(ofNamespace, Capabilities.ReadLogs, Capabilities.ReadFs).IsMetBy(rights);

    /// <summary>Whether the visitor may know that a variable exists.</summary>
    public bool SeesVariable(string ofNamespace, string path) => Requirement.OfVariable(ofNamespace, path, Capabilities.List).IsMetBy(rights);

    /// <summary>Whether the visitor may read the items of a variable.</summary>
    public bool ReadsVariable(string ofNamespace, string path) => Requirement.OfVariable(ofNamespace, path, Capabilities.Read).IsMetBy(rights);

    /// <summary>Whether the visitor may see the jobs of a namespace.</summary>
    public bool Sees(string ofNamespace) => Requirement.InNamespace(ofNamespace, Capabilities.ReadJob).IsMetBy(rights);

    /// <summary>The first requirement of a page that the visitor does not meet, or null.</summary>
    /// <param name="path">The segments of the address, still escaped.</param>
    /// <param name="sources">The result of <see cref="SourcesOf"/>.</param>
    /// <param name="changes">A form was submitted.</param>
    public Requirement? Missing(string[] path, IReadOnlyList<LogSource> sources, bool changes) =>
        rights.IsManagement ? null : (changes ? OfChange(path) : OfPage(path, sources)).FirstOrDefault(requirement => !requirement.IsMetBy(rights));

    /// <inheritdoc cref="Requirement.IsView"/>
    public bool IsView(string[] path, IReadOnlyList<LogSource> sources) => OfPage(path, sources).All(requirement => requirement.IsView);

    private static Requirement NodeRead => Requirement.Of(AccessKinds.Node, Capabilities.Read);

    private IEnumerable<Requirement> OfPage(string[] path, IReadOnlyList<LogSource> sources) => path switch
    {
        ["_", ..] or [SignIn] or ["theme"] => [],

        // These pages leave out what the visitor may not see. Each tab is told only that something has changed; it reloads its page then.
        [] or ["live"] or ["settings"] or ["search"] or ["events"] or ["evaluations"] or ["incidents"] or ["variables"] =>
            SeesNodes ? [] : [Requirement.InNamespace(Rights.AllNamespaces)],
        ["deployments"] or ["git"] => [Requirement.InNamespace(Rights.AllNamespaces, Capabilities.ReadJob)],
        ["storage", "volumes"] => [Requirement.InNamespace(Rights.AllNamespaces, Capabilities.HostVolumeRead, Capabilities.CsiReadVolume)],
        ["variables", "var", .. var variable] => [OfVariable(variable)],
        ["jobs"] or ["services"] => [Requirement.InNamespace(Rights.AllNamespaces, Capabilities.ReadJob)],
        ["jobs", "run"] => [Requirement.InNamespace(Rights.AllNamespaces, Capabilities.SubmitJob, Capabilities.RegisterJob)],
        ["jobs", var job, "why"] => [InJob(job, Capabilities.ReadJob), NodeRead],
        ["jobs", var job, "logs"] => [InJob(job, Capabilities.ReadJob), InJob(job, Capabilities.ReadLogs, Capabilities.ReadFs)],
        ["jobs", var job, "data"] => [InJob(job, Capabilities.ReadJob), InJob(job, Capabilities.HostVolumeRead)],

        // As in the API, a plan needs the rights of its change.
        ["jobs", _, "data" or "secrets", _, ..] => OfChange(path),
        ["jobs", var job, ..] => [InJob(job, Capabilities.ReadJob)],
        ["allocations", var allocation, "fs", ..] => [InAllocation(allocation, Capabilities.ReadFs)],
        ["allocations", var allocation, .., "logs"] => [InAllocation(allocation, Capabilities.ReadLogs, Capabilities.ReadFs)],
        ["allocations", var allocation, _, "exec"] => [InAllocation(allocation, Capabilities.AllocExec)],
        ["allocations", var allocation, ..] => [InAllocation(allocation, Capabilities.ReadJob)],
        ["deployments", var deployment, ..] => [InDeployment(deployment, Capabilities.ReadJob)],
        ["exec", ..] => sources.Select(source => InAllocation(source.Of, Capabilities.AllocExec)).DefaultIfEmpty(Requirement.Management),
        ["logs"] or ["logs", "stream"] => sources.SelectMany(OfLog).DefaultIfEmpty(Requirement.InNamespace(Rights.AllNamespaces, Capabilities.ReadLogs, Capabilities.ReadFs)),
        ["servers"] or ["topology"] or ["clients", ..] => [NodeRead],

        _ => [Requirement.Management],
    };

    private IEnumerable<Requirement> OfChange(string[] path) => path switch
    {
        [SignIn] or ["sign-out"] or ["theme"] => [],
        ["jobs", "run"] or ["jobs", "plan"] => [Requirement.InNamespace(Rights.AllNamespaces, Capabilities.SubmitJob, Capabilities.RegisterJob, Capabilities.PlanJob)],
        ["jobs", var job, "scale"] => [InJob(job, Capabilities.ScaleJob, Capabilities.SubmitJob)],
        ["jobs", var job, "stop"] => [InJob(job, Capabilities.SubmitJob, Capabilities.PurgeJob, Capabilities.DeregisterJob)],
        ["jobs", var job, "purge"] => [InJob(job, Capabilities.SubmitJob, Capabilities.PurgeJob)],
        ["jobs", var job, "start" or "revert" or "undo" or "cancel-change"] => [InJob(job, Capabilities.SubmitJob, Capabilities.RevertJob)],
        ["jobs", var job, "rerun"] => [InJob(job, Capabilities.SubmitJob, Capabilities.EvaluateJob)],
        ["jobs", var job, "restart"] => [InJob(job, Capabilities.AllocLifecycle)],
        ["jobs", var job, "launch"] => [InJob(job, Capabilities.DispatchJob, Capabilities.SubmitJob, Capabilities.ForcePeriodicJob)],
        ["jobs", var job, "data", "files", _, "restore" or "discard"] => [InJob(job, Capabilities.ReadJob), InJob(job, Capabilities.AllocExec)],
        ["jobs", var job, "data", _, "backup"] => [InJob(job, Capabilities.ReadJob), InJob(job, Capabilities.HostVolumeCreate)],
        ["jobs", var job, "data", _, "restore" or "merge" or "failover"] => [InJob(job, Capabilities.ReadJob), InJob(job, Capabilities.HostVolumeWrite)],
        ["jobs", var job, "secrets", .. var variable] =>
            [InJob(job, Capabilities.ReadJob), OfSecret(job, variable, Capabilities.Read), OfSecret(job, variable, Capabilities.Write)],
        ["allocations", var allocation, _] => [InAllocation(allocation, Capabilities.AllocLifecycle)],
        ["deployments", var deployment, "promote"] => [InDeployment(deployment, Capabilities.SubmitJob, Capabilities.PromoteDeployment)],
        ["deployments", var deployment, "fail"] => [InDeployment(deployment, Capabilities.SubmitJob, Capabilities.FailDeployment)],
        ["deployments", var deployment, _] => [InDeployment(deployment, Capabilities.SubmitJob, Capabilities.PauseDeployment)],
        ["clients", _, _] => [Requirement.Of(AccessKinds.Node, Capabilities.Write)],
        _ => [Requirement.Management],
    };

    private IEnumerable<Requirement> Everywhere(params IReadOnlyList<string> anyOf) => state.Operator.AllNamespaces.Select(home => Requirement.InNamespace(home.Name, anyOf));

    private IEnumerable<Requirement> OfLog(LogSource source) => source.Kind switch
    {
        "job" => [Requirement.InNamespace(LogSource.JobOf(source.Of).Namespace, Capabilities.ReadLogs, Capabilities.ReadFs)],
        "alloc" => [InAllocation(source.Of, Capabilities.ReadLogs, Capabilities.ReadFs)],
        _ => Everywhere(Capabilities.ReadLogs, Capabilities.ReadFs),
    };

    private static Requirement OfVariable(string[] segments)
    {
        var (home, path) = Links.VariableOf(segments);
        return Requirement.OfVariable(home, path, Capabilities.List);
    }

    private static Requirement OfSecret(string job, string[] segments, string capability) =>
        Requirement.OfVariable(Links.JobOf(job).Namespace, string.Join('/', segments), capability);

    private static Requirement InJob(string part, params IReadOnlyList<string> anyOf) => Requirement.InNamespace(Links.JobOf(part).Namespace, anyOf);

    // What does not exist is nobody's business but that of those who see everything.
    private Requirement InAllocation(string part, params IReadOnlyList<string> anyOf) => InNamespaceOf(state.Allocations.WithPrefix(part).FirstOrDefault()?.JobId, anyOf);

    private Requirement InDeployment(string part, params IReadOnlyList<string> anyOf) => InNamespaceOf(state.Deployments.WithPrefix(part).FirstOrDefault()?.JobId, anyOf);

    private Requirement InNamespaceOf(JobId? job, IReadOnlyList<string> anyOf) => job is { Namespace: var home }
        ? Requirement.InNamespace(home, anyOf) with { IsUnnamed = !rights.AllowsAny(AccessKinds.Namespace, home) }
        : Requirement.Management;
}
