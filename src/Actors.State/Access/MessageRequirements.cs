using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Contracts.Queries;
using Actors.Contracts.Services;
using Actors.Contracts.Variables;
using Actors.Contracts.Volumes;

namespace Actors.State.Access;

/// <summary>What commands and queries need, whoever receives them. All requirements of a message have to be met.</summary>
public static class MessageRequirements
{
    /// <summary>What a command needs.</summary>
    public static IEnumerable<Requirement> Of(IRegionCommand command, RegionState state) => command switch
    {
        ScaleJob or DispatchJob when state.SchedulerConfiguration.RejectJobRegistration => [Requirement.Management],
        RegisterJob register => Register(register),
        DeregisterJob { Purge: var purge } c => [InNamespaceOf(c, purge ? [Capabilities.SubmitJob, Capabilities.PurgeJob] : [Capabilities.SubmitJob, Capabilities.PurgeJob, Capabilities.DeregisterJob])],
        ScaleJob c => [InNamespaceOf(c, Capabilities.ScaleJob, Capabilities.SubmitJob)],
        EvaluateJob c => [InNamespaceOf(c, Capabilities.SubmitJob, Capabilities.EvaluateJob)],
        RevertJob c when state.FindJobVersion(c.JobId, c.Version) is { } earlier =>
            [InNamespaceOf(c, Capabilities.SubmitJob, Capabilities.RevertJob), .. OfCsi(c.JobId.Namespace, earlier)],
        RevertJob c => [InNamespaceOf(c, Capabilities.SubmitJob, Capabilities.RevertJob)],
        SetJobStability c => [InNamespaceOf(c, Capabilities.SubmitJob, Capabilities.StableJob)],
        TagJobVersion or UntagJobVersion => [InNamespaceOf((IJobCommand)command, Capabilities.SubmitJob, Capabilities.TagJobVersion)],
        DispatchJob c => [InNamespaceOf(c, Capabilities.DispatchJob)],
        LaunchJob { Due: null } c => [InNamespaceOf(c, Capabilities.DispatchJob, Capabilities.SubmitJob, Capabilities.ForcePeriodicJob)],
        OperateDeployment c => [InNamespaceOf(c, Capabilities.SubmitJob, CapabilityOf(c.Action))],
        StopAllocation c => [InNamespaceOf(c.AllocationId, state, Capabilities.AllocLifecycle)],
        DeleteService c => [InNamespaceOf(c.AllocationId, state, Capabilities.SubmitJob, Capabilities.DeleteServiceRegistration)],
        SetNodeEligibility or SetNodeDrain or EvaluateNode or PurgeNode => [Requirement.Of(AccessKinds.Node, Capabilities.Write)],
        ApplyNodePool c => [new Requirement(AccessKinds.NodePool, c.Pool.Name, [Capabilities.Write])],
        DeleteNodePool c => [new Requirement(AccessKinds.NodePool, c.Name, [Capabilities.Delete])],
        ConfigureScheduler or ConfigureAutopilot => [Requirement.Of(AccessKinds.Operator, Capabilities.Write)],
        ApplyHostVolume { Volume.Backup: { } backup } c when backup.HasCommands() =>
        [
            InNamespaceOfVolume(c.Volume.Id, c.Volume.Namespace, state, c.IsRegistration ? Capabilities.HostVolumeRegister : Capabilities.HostVolumeCreate),
            InNamespaceOfVolume(c.Volume.Id, c.Volume.Namespace, state, Capabilities.AllocExec),
        ],
        ApplyHostVolume c => [InNamespaceOfVolume(c.Volume.Id, c.Volume.Namespace, state, c.IsRegistration ? Capabilities.HostVolumeRegister : Capabilities.HostVolumeCreate)],
        DeleteHostVolume c => [InNamespaceOfVolume(c.Id, JobId.DefaultNamespace, state, Capabilities.HostVolumeDelete)],

        WriteVariable { Variable: var variable, Sources: null } => [Requirement.OfVariable(variable.Namespace, variable.Path, Capabilities.Write)],
        DeleteVariable c => [Requirement.OfVariable(c.Namespace, c.Path, Capabilities.Destroy)],
        PushImage c => [Requirement.InNamespace(c.Image.Namespace, Capabilities.SubmitJob)],
        ApplyQuota or DeleteQuota => [Requirement.Of(AccessKinds.Quota, Capabilities.Write)],
        AddEncryptionKey => [Requirement.Of(AccessKinds.Operator, "keyring-rotate")],
        DeleteEncryptionKey => [Requirement.Of(AccessKinds.Operator, "keyring-delete")],

        // Namespaces, and everything that callers have no business with.
        _ => [Requirement.Management],
    };

    /// <summary>What a query needs.</summary>
    public static Requirement Of(RegionQuery query, RegionState state) => query switch
    {
        FindJob q => Requirement.InNamespace(q.JobId.Namespace, Capabilities.ReadJob),
        ListJobs q => Requirement.InNamespace(q.Namespace, Capabilities.ListJobs),
        ListAllocations q => Requirement.InNamespace(q.JobId.Namespace, Capabilities.ReadJob),
        FindEvaluation q => InFound(state.FindEvaluation(q.EvaluationId)?.JobId, Capabilities.ReadJob),
        ListNodes => Requirement.Of(AccessKinds.Node, Capabilities.Read),
        ParseJob => Requirement.InNamespace(Rights.AllNamespaces, Capabilities.ParseJob, Capabilities.SubmitJob),

        ListServers => Requirement.InNamespace(Rights.AllNamespaces),
        _ => Requirement.Management,
    };

    /// <summary>What a job needs for the images of other namespaces that it names.</summary>
    public static IEnumerable<Requirement> OfImages(JobId id, Job job) =>
        RegionImage.NamespacesOf(job).Where(home => home != id.Namespace).Select(home => Requirement.InNamespace(home, Capabilities.ReadJob));

    /// <summary>The capability for an action on a deployment.</summary>
    public static string CapabilityOf(DeploymentAction action) => action switch
    {
        DeploymentAction.Fail => Capabilities.FailDeployment,
        DeploymentAction.Promote => Capabilities.PromoteDeployment,
        DeploymentAction.SetHealth => Capabilities.SetAllocHealthDeployment,
        _ => Capabilities.PauseDeployment,
    };

    // The job may name another namespace than the message, run images of others, mount volumes, and be a storage plugin.
    private static IEnumerable<Requirement> Register(RegisterJob command)
    {
        yield return InNamespaceOf(command, Capabilities.SubmitJob, Capabilities.RegisterJob);
        if (command.Job is not { } job) yield break;
        if (job.Namespace is { Length: > 0 } other && other != command.JobId.Namespace) yield return Requirement.InNamespace(other, Capabilities.SubmitJob, Capabilities.RegisterJob);
        foreach (var requirement in OfImages(command.JobId, job).Concat(OfVolumes(job)).Concat(OfCsi(command.JobId.Namespace, job)))
            yield return requirement;
    }

    /// <summary>What it takes to mount the host volumes of a job.</summary>
    public static IEnumerable<Requirement> OfVolumes(Job job)
    {
        foreach (var volume in job.TaskGroups.SelectMany(group => group.Volumes.Values).Where(volume => volume.IsHost()))
        {
            string[] anyOf = volume.ReadOnly ? [Capabilities.MountReadOnly, Capabilities.MountReadWrite] : [Capabilities.MountReadWrite];
            yield return new Requirement(AccessKinds.HostVolume, volume.Source, anyOf) { IsPerAllocation = volume.PerAlloc };
        }
    }

    /// <summary>What it takes to mount the CSI volumes of a job, and to run its storage plugins.</summary>
    public static IEnumerable<Requirement> OfCsi(string jobNamespace, Job job)
    {
        if (job.TaskGroups.SelectMany(group => group.Volumes.Values).Any(volume => volume.IsCsi()))
        {
            yield return Requirement.InNamespace(jobNamespace, Capabilities.CsiMountVolume);
            yield return Requirement.Of(AccessKinds.Plugin, Capabilities.Read);
        }

        if (job.TaskGroups.SelectMany(group => group.Tasks).Any(task => task.CsiPluginConfig is not null))
            yield return Requirement.InNamespace(jobNamespace, Capabilities.CsiRegisterPlugin);
    }

    private static Requirement InNamespaceOf(IJobCommand command, params IReadOnlyList<string> anyOf) => Requirement.InNamespace(command.JobId.Namespace, anyOf);

    private static Requirement InNamespaceOf(AllocationId allocation, RegionState state, params IReadOnlyList<string> anyOf) =>
        InFound(state.FindAllocation(allocation)?.JobId, anyOf);

    private static Requirement InNamespaceOfVolume(string id, string homeOfNew, RegionState state, string capability) => state.Operator.HostVolumes.GetValueOrDefault(id) is { } known
        ? Requirement.InNamespace(known.Namespace, capability) with { IsUnnamed = true }
        : Requirement.InNamespace(homeOfNew, capability);

    // The message names an ID, and its sender may not know whose it is.
    private static Requirement InFound(JobId? job, params IReadOnlyList<string> anyOf) =>
        Requirement.InNamespace(job?.Namespace ?? JobId.DefaultNamespace, anyOf) with { IsUnnamed = true };
}
