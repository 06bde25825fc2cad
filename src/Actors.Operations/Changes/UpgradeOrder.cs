using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Serialization;
using Actors.Contracts.Volumes;
using Actors.Operations.Volumes;
using Actors.State;
using Actors.State.Access;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Operations.Changes;

/// <summary>A major upgrade of PostgreSQL. The node converts a copy, and the volume switches to it when the version with the new image is registered.</summary>
/// <param name="Registration">The JSON of the <see cref="RegisterJob"/> for that version.</param>
public sealed record UpgradeOrder(string VolumeId, DatabaseUpgrade Upgrade, string Registration) : ChangeOrder
{
    /// <param name="volumeName">The volume whose database has one more migration in the new version.</param>
    /// <param name="decide">Decides a registration as the job's actor would.</param>
    public static ChangePlan Plan(
        RegionState state, JobState job, string volumeName, RegisterJob registration, Func<RegisterJob, Decision> decide, DateTimeOffset now)
    {
        if (decide(registration).Reply(state.Index) is CommandRefused refused) return ChangePlan.Refuse(refused.Message);
        var volume = state.Operator.HostVolumes.Values.FirstOrDefault(candidate =>
            candidate.Namespace == job.Id.Namespace && candidate.Name == volumeName && state.ServerOf(candidate)?.Job.Id == job.Id.Id);
        var server = PostgresServer.Of(registration.Job).FirstOrDefault(candidate => candidate.Volume == volumeName);
        if (volume is null || server is null) return ChangePlan.Refuse($"Both versions of the job must run PostgreSQL on volume {volumeName}");
        if (JobSchema.Migrations.Read(server.Task.Meta).Intersect(JobSchema.Added(job.Job, registration.Job)).LastOrDefault() is not { } migration)
            return ChangePlan.Refuse($"Task {server.Task.Name} has no new migration that stands for the upgrade");

        var upgrade = UpgradeRules.Describe(registration.Job, volumeName) with { Migration = migration.Id };
        if (UpgradeRules.WhyInvalid(upgrade) is { } invalid) return ChangePlan.Refuse(invalid);
        var (planned, problem) = VolumeSteps.Rehearse(new VolumeOrder(VolumeOperationKind.Upgrade) { Upgrade = upgrade }, state, volume, now);
        if (planned.Count == 0) return ChangePlan.Refuse(problem);

        // The change excludes other deployments from now on, but not scaling, which changes the index too.
        var json = JsonSerializer.Serialize(registration with { EnforceIndex = null }, ContractsJson.Default.RegisterJob);
        return new ChangePlan(new UpgradeOrder(volume.Id, upgrade, json))
        {
            Lines = [("Upgrade", $"{server.Task.Name}: {upgrade.Image}")],
            Rights =
            [
                .. MessageRequirements.Of(registration, state),
                Requirement.InNamespace(job.Id.Namespace, Capabilities.SubmitJob),
                Requirement.InNamespace(job.Id.Namespace, Capabilities.HostVolumeWrite),
            ],
        };
    }

    internal override AppChange Begin(string id, JobState job) =>
        new() { Id = id, Kind = AppChangeKind.Upgrade, Phase = AppChangePhase.Staging, KeptVersion = job.Job.Version };

    internal override NextStep Next(ChangeFacts facts)
    {
        if (facts.State.FindVolume(VolumeId) is not { } volume) return facts.Abort("The volume was deleted");
        if (FindEnded(facts) is { Problem: { } problem }) return facts.Abort(problem);
        return facts.Change.Phase switch
        {
            AppChangePhase.Staging => Convert(facts, volume),
            AppChangePhase.Registering => facts.Enter(AppChangePhase.Switching, IsRegistered(facts) ? [] : [facts.Register(Registration)]),
            _ => Finish(facts, volume),
        };
    }

    internal override NextStep Revert(ChangeFacts facts)
    {
        if (FindEnded(facts) is { Problem: null }) return facts.EndWith("The database has the converted files and the new image");
        var revert = facts.Send(context => new RevertJob(context, facts.Job.Id, facts.Change.KeptVersion!.Value));
        return facts.EndWith("The database has its earlier version and all its rows", IsRegistered(facts) ? [revert] : []);
    }

    private NextStep Convert(ChangeFacts facts, HostVolume volume)
    {
        if (volume.OperationFor(facts.Change)?.CurrentPhase() == VolumeOperationPhase.Staged) return facts.Enter(AppChangePhase.Registering);
        if (!volume.Admits(VolumeOperationKind.Upgrade, Requester.Change)) return facts.Wait();
        var order = new VolumeOrder(VolumeOperationKind.Upgrade) { Upgrade = Upgrade, ChangeId = facts.Change.Id };
        var (planned, problem) = order.Plan(facts.State, volume, facts.NewId(), facts.Now);
        return planned.Count > 0 ? VolumeSteps.Store(facts, planned) : facts.Abort(problem);
    }

    // The evaluation of the registration has found the volume closed.
    private NextStep Finish(ChangeFacts facts, HostVolume volume) => FindEnded(facts) is null || facts.State.StatusOf(volume) == HostVolumes.Pending
        ? facts.Wait()
        : facts.Enter(AppChangePhase.Done, facts.Send(context => new EvaluateJob(context, facts.Job.Id, ForceReschedule: false)));

    private VolumeOperation? FindEnded(ChangeFacts facts) =>
        facts.State.FindVolume(VolumeId)?.Last(VolumeOperationKind.Upgrade) is { } ended && ended.ChangeId == facts.Change.Id ? ended : null;

    private bool IsRegistered(ChangeFacts facts) => JobSchema.Of(facts.Job.Job).Any(migration => migration.Id == Upgrade.Migration);
}
