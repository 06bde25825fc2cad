using Actors.Contracts.Collections;

namespace Actors.Contracts.Jobs;

/// <summary>
/// Removes the values that change nothing here, and that Nomad's servers add or drop. A job from Nomad does not show whether its file
/// had them, so versions are compared without them.
/// </summary>
internal static class InertFields
{
    /// <summary>A task with a <c>vault</c> block has this identity anyway.</summary>
    private static readonly WorkloadIdentity DefaultForVault = new() { Name = "vault_default", Audience = ["vault.io"], Ttl = TimeSpan.FromHours(1) };

    public static Job Remove(Job job) => job with
    {
        Update = job.TaskGroups.Any(group => group.Update is null) ? job.Update : null,
        Migrate = job.TaskGroups.Any(group => group.Migrate is null) ? job.Migrate : null,
        Reschedule = null,
        Meta = MetaKeys.WithoutRegistration(job.Meta),
        Constraints = job.Constraints.Map(Remove),
        TaskGroups = job.TaskGroups.Map(Remove),
    };

    public static Consul? Remove(Consul? consul) => consul is { Namespace: "", Partition: "", Cluster: "" or "default" } ? null : consul;

    public static Vault? Remove(Vault? vault)
    {
        if (vault is null) return null;
        return vault.ChangeMode == "signal" ? vault : vault with { ChangeSignal = "" };
    }

    public static EquatableList<NetworkResource> Remove(EquatableList<NetworkResource> networks) =>
        networks.Map(network => network.MBits == 0 ? network with { MBits = null } : network);

    public static EquatableList<WorkloadIdentity> Remove(EquatableList<WorkloadIdentity> identities) => [.. identities.Where(HasEffect)];

    public static ConsulConnect Remove(ConsulConnect connect) => connect with
    {
        SidecarTask = null,
        SidecarService = connect.SidecarService is { } sidecar ? sidecar with { Proxy = Remove(sidecar.Proxy) } : null,
    };

    public static bool IsForConsul(WorkloadIdentity identity) => identity.Name.StartsWith("consul_", StringComparison.Ordinal);

    private static TaskGroup Remove(TaskGroup group) => group with
    {
        Constraints = group.Constraints.Map(Remove),
        Consul = Remove(group.Consul),
        Networks = Remove(group.Networks),
        Services = group.Services.Map(service => Remove(service, owner: "")),
        Tasks = group.Tasks.Map(Remove),
    };

    private static JobTask Remove(JobTask task) => task with
    {
        Consul = Remove(task.Consul),
        Vault = Remove(task.Vault),
        Identities = Remove(task.Identities),
        Services = task.Services.Map(service => Remove(service, task.Name)),
        Resources = task.Resources is { } resources ? resources with { Networks = Remove(resources.Networks) } : null,
    };

    // The owner is the task that has the service, or "" for the group.
    private static Service Remove(Service service, string owner)
    {
        var task = service.TaskName.Length > 0 ? service.TaskName : owner;
        return service with
        {
            Identity = null,
            Cluster = service.Cluster == "default" ? "" : service.Cluster,
            TaskName = task == owner ? "" : task,
            Connect = service.Connect is null ? null : Remove(service.Connect),

            // Each check has a copy of it.
            CheckRestart = null,
            Checks = service.Checks.Map(check => check.TaskName == task ? check with { TaskName = "" } : check),
        };
    }

    private static ConsulProxy? Remove(ConsulProxy? proxy)
    {
        if (proxy is null) return null;
        var rest = proxy with { Expose = null, Upstreams = proxy.Upstreams.Map(upstream => upstream with { MeshGateway = null }) };
        return rest == new ConsulProxy() ? null : rest;
    }

    private static Constraint Remove(Constraint constraint) =>
        constraint.Operand == Operands.DistinctHosts && constraint.RightTarget == "true" ? constraint with { RightTarget = "" } : constraint;

    private static bool HasEffect(WorkloadIdentity identity) => IsForConsul(identity) ? identity.Env || identity.File : identity != DefaultForVault;
}
