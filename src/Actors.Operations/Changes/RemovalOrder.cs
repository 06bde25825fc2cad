using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Contracts.Volumes;
using Actors.Operations.Releases;
using Actors.State;
using Actors.State.Access;
using Actors.State.Jobs;
using Actors.State.Previews;
using Actors.State.Volumes;

namespace Actors.Operations.Changes;

/// <summary>What belongs to the application of a job, and to no other job.</summary>
/// <param name="Images">The names of their repositories.</param>
/// <param name="Hosts">Those with an automatic certificate.</param>
public sealed record AppParts(
    IReadOnlyList<HostVolume> Volumes, IReadOnlyList<SecretValues> Variables, IReadOnlyList<string> Images, IReadOnlyList<string> Hosts);

/// <summary>A removal. Nothing is deleted before the last backup is stored, and the job goes last because it has the change.</summary>
/// <param name="BackedUpIds">The volumes that get a last backup.</param>
public sealed record RemovalOrder(IReadOnlyList<string> VolumeIds, IReadOnlyList<string> BackedUpIds, IReadOnlyList<string> VariablePaths) : ChangeOrder
{
    public static ChangePlan Plan(RegionState state, JobState job, AppParts parts, bool hasBackupTarget, DateTimeOffset now)
    {
        var backedUp = parts.Volumes.Where(volume => hasBackupTarget && CanBackUp(state, volume)).ToList();
        var replaced = parts.Volumes.FirstOrDefault(volume =>
            VolumePrecedence.Decide(volume.Data?.Operation, VolumeOperationKind.Backup, Requester.Change) == Precedence.Refuse);
        if (replaced is not null) return ChangePlan.Refuse(VolumeOperations.Busy(replaced, replaced.Data!.Operation!));
        if (VolumeSteps.WhyNoBackup(state, backedUp, now) is { } obstacle) return ChangePlan.Refuse(obstacle);

        var paths = parts.Variables.Select(values => values.Path).ToList();
        return new ChangePlan(new RemovalOrder([.. parts.Volumes.Select(volume => volume.Id)], [.. backedUp.Select(volume => volume.Id)], paths))
        {
            Rights = [.. RightsFor(job, parts), .. backedUp.Select(_ => Requirement.InNamespace(job.Id.Namespace, Capabilities.HostVolumeCreate))],
            Lines =
            [
                ("Job", $"{job.Id.Id}, in the namespace {job.Id.Namespace}"),
                .. parts.Volumes.Select(volume => ("Volume", $"{volume.Name} on {state.NodeNameOf(volume)}: {FateOf(state, volume, backedUp.Contains(volume))}")),
                .. DescribeDatabases(state, job).Select(text => ("Files", text)),
                .. paths.Select(path => ("Variable", path)),
                .. parts.Images.Select(image => ("Image", $"{image}: the region deletes it within a day")),
                .. parts.Hosts.Select(host => ("Certificate", host)),
            ],
        };
    }

    public static bool CanBackUp(RegionState state, HostVolume volume) =>
        volume.WantsBackups() && state.StatusOf(volume) == HostVolumes.Ready && !state.HoldsPreviews(volume.Namespace);

    /// <summary>The rights for the deletions.</summary>
    public static IEnumerable<Requirement> RightsFor(JobState job, AppParts parts) =>
    [
        Requirement.InNamespace(job.Id.Namespace, Capabilities.SubmitJob, Capabilities.PurgeJob),
        .. parts.Variables.Select(values => Requirement.OfVariable(job.Id.Namespace, values.Path, Capabilities.Destroy)),
        .. parts.Volumes.Select(_ => Requirement.InNamespace(job.Id.Namespace, Capabilities.HostVolumeDelete)),
    ];

    /// <summary>Leaves out what the application has got since the plan. Nobody has confirmed its deletion.</summary>
    public AppParts Limit(AppParts parts) => parts with
    {
        Volumes = [.. parts.Volumes.Where(volume => VolumeIds.Contains(volume.Id))],
        Variables = [.. parts.Variables.Where(values => VariablePaths.Contains(values.Path))],
    };

    internal override AppChange Begin(string id, JobState job) =>
        new() { Id = id, Kind = AppChangeKind.Remove, Phase = AppChangePhase.Stopping, LeavesJobStopped = job.Job.Stop == true };

    internal override NextStep Next(ChangeFacts facts) => facts.Change.Phase switch
    {
        AppChangePhase.Stopping => Stop(facts),
        AppChangePhase.BackingUp => VolumeSteps.BackUp(facts, BackedUpIds) ?? facts.Enter(AppChangePhase.Deleting),
        _ => Delete(facts),
    };

    internal override NextStep Revert(ChangeFacts facts)
    {
        var id = facts.Job.Id;
        var isWhole = VolumeIds.All(volume => facts.State.FindVolume(volume) is not null)
            && VariablePaths.All(path => facts.State.Operator.Variables.Find(id.Namespace, path) is not null);
        return isWhole
            ? facts.RestartAndEndWith("Nothing was deleted")
            : facts.EndWith($"The job is stopped, and some of its parts are deleted. To finish: pbm remove {ShellWord.InNamespace(id.Namespace, id.Id)}");
    }

    private static IEnumerable<string> DescribeDatabases(RegionState state, JobState job) =>
        from database in state.AllocationsOfJob(job.Id).Where(allocation => !allocation.Terminal).SelectMany(ContainerDatabases.Of)
        select $"{database.Path} of {database.Task} is in no volume. For {UnsavedFiles.KeptDays} days, only \"pbm files restore\" brings it back";

    private static string FateOf(RegionState state, HostVolume volume, bool isBackedUp)
    {
        if (state.HoldsPreviews(volume.Namespace)) return "its data is deleted for good";
        var kept = $"its node keeps the files for {UnsavedFiles.KeptDays} days";
        return isBackedUp ? $"it gets a last backup, and {kept}" : kept;
    }

    private NextStep Stop(ChangeFacts facts)
    {
        // Also restored state may have a removal that was cancelled long ago.
        if (facts.IsOverdue) return facts.Abort("The tasks of the job have not ended in time");
        if (!facts.IsStopped) return facts.Do(facts.Send(context => new DeregisterJob(context, facts.Job.Id, Purge: false)));
        var writers = OwnVolumes(facts).SelectMany(volume => facts.State.ClaimsOf(volume));
        if (facts.State.AllocationsOfJob(facts.Job.Id).Concat(writers).Any(allocation => !allocation.ClientTerminal)) return facts.Wait();
        return facts.Enter(BackedUpIds.Count > 0 ? AppChangePhase.BackingUp : AppChangePhase.Deleting);
    }

    private NextStep Delete(ChangeFacts facts)
    {
        var volumes = OwnVolumes(facts).ToList();
        if (volumes.Exists(volume => volume.Data?.Operation is not null || facts.State.ClaimsOf(volume).Any())) return facts.Wait();
        List<ChangeEffect> effects = [new ChangeEffect.RetireParts(this)];
        foreach (var volume in volumes)
            effects.AddRange(new ChangeEffect.DeleteFiles(volume), facts.Send(context => new DeleteHostVolume(context, volume.Id, IsLeft: true)));
        effects.Add(facts.Send(context => new DeregisterJob(context, facts.Job.Id, Purge: true)));
        return facts.Do(effects);
    }

    // Another job may have begun to use one since the plan.
    private IEnumerable<HostVolume> OwnVolumes(ChangeFacts facts) => VolumeIds.Select(facts.State.FindVolume).OfType<HostVolume>()
        .Where(volume => facts.State.UsersOf(volume).All(user => user.Job.Id == facts.Job.Id.Id));
}
