using Actors.Connection.Answers;
using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Databases;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.Deploy.Previews;
using Actors.Deploy.Promoting;
using Actors.Deploy.Verifying;
using Actors.State.Jobs;

namespace Actors.Deploy.Deploying;

/// <summary>Deploys an application from any input. Before the plan is confirmed, the region gets nothing but images and a rehearsal.</summary>
public sealed class Deployment(AppInput input, IDeploymentUser user)
{
    private readonly DeployTarget _target = input.Target;
    private readonly VersionGuard _guard = new(input.Target, input.Target.AddNote);
    private readonly KeyRings _keyRings = new(input.Target.Variables, input.Target.AddNote);
    private readonly RegionReleases _releases = new(input.Target, user);
    private readonly NamespaceConfinement _confinement = new(input.Target, input.Target.AddNote);
    private readonly PreviewDeployment? _preview = input.Target.Options.Preview is { } preview ? new(input.Target, preview, user) : null;
    private readonly Promotion? _promotion = input.Target.Options.Promotion;
    private MajorUpgrade? _upgrade;

    /// <exception cref="DeployException">A step failed.</exception>
    /// <exception cref="ApiException">The region refused a request.</exception>
    public async Task<DeploymentResult> RunAsync()
    {
        _target.Report.ShowNote = user.ShowNote;
        try
        {
            var origin = await FindOriginAsync().ConfigureAwait(false);
            await CheckAsync(origin).ConfigureAwait(false);
            var built = await input.BuildAsync().ConfigureAwait(false);
            _promotion?.CheckBuildEnv(built, _target.Options.Settings);
            var release = await UploadAsync(built).ConfigureAwait(false);
            var plan = await PlanAsync(release, origin).ConfigureAwait(false);
            if (!await user.ConfirmAsync(plan).ConfigureAwait(false))
                return await DeclineAsync(plan).ConfigureAwait(false);
            await PrepareAsync(plan, release).ConfigureAwait(false);
            var registration = await RegisterAsync(plan, origin).ConfigureAwait(false);
            if (_releases.AwaitsEarlierData)
                return new DeploymentResult(RolloutEnd.Succeeded, []) { AwaitsEarlierData = true };
            var result = await VerifyAsync(plan, registration).ConfigureAwait(false);
            if (result.Rollout == RolloutEnd.Succeeded)
                await _confinement.ApplyAsync().ConfigureAwait(false);
            return result;
        }
        catch (HttpRequestException e)
        {
            // Only the image store lets this type through.
            var reason = e.GetBaseException().Message.TrimEnd('.');
            throw new DeployException($"Cannot upload to {_target.Region.Address}: {reason}. Deploy again: layers that have arrived are kept.", e);
        }
    }

    /// <inheritdoc cref="PreviewDeployment.WasRemovedAsync"/>
    public Task<bool> WasPreviewRemovedAsync() => PreviewDeployment.WasRemovedAsync(_target);

    private async Task<SourceOrigin> FindOriginAsync()
    {
        var origin = await SourceOrigin.FindAsync(_target.Options.Folder, _target.Options.Variable, _target.Cancellation).ConfigureAwait(false);
        if (_promotion is null)
            return origin;
        return origin with { Commit = _promotion.CheckCheckout(origin, _target.Options.Forces == true, _target.AddNote) };
    }

    private async Task CheckAsync(SourceOrigin origin)
    {
        await input.CheckRightsAsync().ConfigureAwait(false);
        await ServerRelease.RequireAsync(_target.Region, _target.Cancellation).ConfigureAwait(false);
        if (_preview is not null)
            await _preview.CheckAsync().ConfigureAwait(false);
        await _confinement.CheckAsync().ConfigureAwait(false);
        await _target.RememberJobAsync().ConfigureAwait(false);
        if (_target.JobBefore is { } before && JobRepositories.WhyUnfit(before, WithRepository(before, origin)) is { } takeover)
            throw new DeployException(takeover);
        await _releases.CheckCommitAsync(origin).ConfigureAwait(false);
        await input.CheckAsync().ConfigureAwait(false);
        await _target.Secrets.CheckAsync(input.RequiredVariables).ConfigureAwait(false);
    }

    // Job files and AppHosts name their jobs themselves. Other applications may have the name of their folder.
    private Job WithRepository(Job job, SourceOrigin origin) => input.Kind is not null && _target.Options.Forces is { } forces
        ? JobRepositories.With(_guard.Known, job, origin.Repository, takesOver: forces)
        : job;

    private async Task<Release> UploadAsync(IReadOnlyList<LocalService> built)
    {
        var uploaded = new List<BuiltService>();
        foreach (var service in built)
        {
            var tag = service.Program is null ? _target.Options.Tag : $"{_target.Options.Tag}-program";
            var push = service.Stored is { } promoted
                ? _promotion!.CopyAsync(promoted, _target, input.RepositoryOf(service), tag)
                : _target.Images.PushAsync(input.RepositoryOf(service), tag, service.Image, _target.Cancellation);
            var image = await user.FollowUploadAsync(service.Name, push).ConfigureAwait(false);
            uploaded.Add(new BuiltService(service.Name, service.Source, image, service.Program, service.Port, service.IsAspNet) { Dotnet = service.Dotnet });
        }

        if (uploaded.Count > 0)
            user.ShowUploads(uploaded);
        var release = await input.CreateReleaseAsync(uploaded).ConfigureAwait(false);
        _target.Report.Include(release.Report);
        _promotion?.CheckPrebuiltImages(release.Document.Job, _target.AddNote);
        _promotion?.CheckNothingStops(_target.JobBefore, release.Document.Job, _target.Options.Folder);
        if (_target.Options.IsPromotable)
            BuildRecords.AddServices(_target, built.Zip(uploaded), release.Document.Job);
        release = _preview?.Reduce(release) ?? release;
        release = await new AppTelemetry(_target, user).AddAsync(release, uploaded).ConfigureAwait(false);
        var job = AddressAccess.Restrict(release.Document.Job with { Application = input.Kind }, _target.Options.Settings);
        job = StandbyCheck.WithoutInherited(job, _target.Options.Settings);
        return release with { Document = release.Document with { Job = SchemaMeta.AddTo(job, uploaded) } };
    }

    private async Task<DeploymentPlan> PlanAsync(Release release, SourceOrigin origin)
    {
        await _guard.CheckAsync().ConfigureAwait(false);
        await _releases.CheckStandbysAsync(release.Document.Job).ConfigureAwait(false);
        var volumes = await _target.Volumes.PlanAsync(release.Document.Job, release.CreatesVolume).ConfigureAwait(false);
        var secrets = await _target.Secrets.PlanAsync(release.Secrets, volumes).ConfigureAwait(false);
        foreach (var note in await _target.Secrets.ReviewAsync(release, _target.JobBefore).ConfigureAwait(false))
            _target.AddNote(note);
        Ci.WithdrawnSecrets.Report(_target, input.RequiredVariables, secrets.Kept);
        var created = volumes.SelectMany(set => set.Missing).Select(volume => volume.Name);
        foreach (var note in InitScripts.DescribeIgnored(release.Document.Job, _target.JobBefore, created.Contains))
            _target.AddNote(note);
        var backups = SqlServerRules.PlanBackups(release.Document.Job, release.Backups, created.Contains, _target.AddNote);
        var job = await _keyRings.PlanAsync(release.Document.Job, _guard.Known, TimeProvider.System.GetUtcNow()).ConfigureAwait(false);
        job = await _releases.PlanArchivesAsync(job, release.Backups).ConfigureAwait(false);
        job = await _target.Volumes.GuardDataAsync(job, _guard.Known).ConfigureAwait(false);
        job = await _releases.ChooseDataAsync(WithRepository(job, origin), _guard.Known).ConfigureAwait(false);
        job = _confinement.Complete(MajorUpgrade.KeepEarlier(job, _target.JobBefore));
        if (_promotion is not null)
            job = await _promotion.MatchAsync(_target, job, PlanChangesAsync).ConfigureAwait(false);
        var changes = await PlanChangesAsync(job).ConfigureAwait(false);
        var databases = new ProgramDatabases(_target);
        if (await databases.FindInContainersAsync(changes).ConfigureAwait(false))
            changes = await PlanChangesAsync(job).ConfigureAwait(false);
        await databases.RefuseAsync(changes).ConfigureAwait(false);
        var sources = changes.UnsavedFiles.SelectMany(files => files.Volumes.Select(name => new NodeVolume(name, files.NodeId, files.NodeName, "")));
        volumes = VolumePlan.NearFiles(volumes, [.. sources]);
        _upgrade = await new VersionCheck(_target, user).RunAsync(job, changes).ConfigureAwait(false);
        job = _upgrade?.ToJob() ?? job;
        return new DeploymentPlan(release.Document with { Job = job }, changes, volumes, secrets, backups)
        {
            Migrations = _target.JobBefore is { } before ? JobSchema.Pending(before, job) : [],
            Preview = _preview?.Describe(job),
            Replaced = _promotion is null ? null : await _promotion.DescribeReplacedAsync(_target).ConfigureAwait(false),
            LostVariables = TaskVariables.FindLost(job, _guard.Known),
            Details = [.. _target.Report.Details],
            NewAddresses = PublicPorts.ListNew(job, _target.JobBefore),
            PublicDatabases = [.. PublicPorts.FindDatabases(job, _target.Namespace).Select(_target.Report.Describe)],
            Upgrade = _upgrade is null ? null : await _upgrade.RehearseAsync().ConfigureAwait(false),
        };
    }

    private Task<ApiPlan> PlanChangesAsync(Job job) => _target.Region.Jobs.PlanAsync(job, _target.Namespace, _target.Cancellation);

    private async Task<DeploymentResult> DeclineAsync(DeploymentPlan plan)
    {
        await input.CompleteAsync(plan.Document).ConfigureAwait(false);
        return new DeploymentResult(RolloutEnd.Succeeded, []);
    }

    // No volume may lack its password. Other secrets come last, because the version that runs reads them too.
    private async Task PrepareAsync(DeploymentPlan plan, Release release)
    {
        // The question may have been open for long.
        await _guard.CheckAsync().ConfigureAwait(false);
        await _confinement.BeginAsync().ConfigureAwait(false);
        await _releases.BeginAsync(plan).ConfigureAwait(false);
        var isPassword = plan.Secrets.Changes.ToLookup(secret => secret.Volume is not null);
        await _target.Secrets.StoreAsync(isPassword[true], user.ShowStoredSecrets).ConfigureAwait(false);
        await _target.Volumes.CreateAsync(plan.Volumes, user).ConfigureAwait(false);
        await _target.Volumes.ConfigureAsync(plan.Backups, user).ConfigureAwait(false);
        await _target.Secrets.StoreAsync(isPassword[false], user.ShowStoredSecrets).ConfigureAwait(false);
        await _target.Secrets.StoreRecordAsync(release, _target.AddNote).ConfigureAwait(false);
        await _keyRings.StoreAsync().ConfigureAwait(false);
    }

    private async Task<Registration> RegisterAsync(DeploymentPlan plan, SourceOrigin origin)
    {
        var document = await input.CompleteAsync(plan.Document).ConfigureAwait(false);
        document = document with { Job = document.Job with { Application = input.Kind } };
        await BuildRecords.StoreAsync(_target, document.Job).ConfigureAwait(false);
        document = document with { Submission = document.Submission with { PromotedFrom = _promotion?.Environment } };
        var request = document.ToRequest(origin);
        var registering = _preview is { NeedsData: true } ? _preview.RegisterWithDataAsync(request, _guard) : _guard.RegisterAsync(request, _upgrade);
        var change = await registering.ConfigureAwait(false);
        return new Registration(document, change) { IsFirst = plan.IsNewJob || await HasNeverWorkedAsync().ConfigureAwait(false) };
    }

    private async Task<bool> HasNeverWorkedAsync()
    {
        if (input.Kind is null || _target.JobBefore is null or { Stable: true })
            return false;
        var history = await _target.Region.Jobs.FindVersionsAsync(_target.JobId, _target.Namespace, _target.Cancellation).ConfigureAwait(false);
        return history?.Versions.All(version => version.ToJob().Stable != true) == true;
    }

    private async Task<DeploymentResult> VerifyAsync(DeploymentPlan plan, Registration registration)
    {
        var job = registration.Document.Job;
        var end = await user.FollowRolloutAsync(registration).ConfigureAwait(false);
        if (_target.Options.Detaches || job.Stop == true)
            return new DeploymentResult(end, []);
        if (job.Multiregion is null)
            await _guard.CheckLatestAsync((ulong)registration.Change.JobModifyIndex).ConfigureAwait(false);

        var result = end == RolloutEnd.Succeeded
            ? new DeploymentResult(end, await ObserveAsync(plan, job).ConfigureAwait(false))
            : await ReadRemainsAsync(plan, registration, end).ConfigureAwait(false);
        return result with
        {
            Advice = end == RolloutEnd.Failed ? await AdviseAsync(registration).ConfigureAwait(false) : [],
            Fixes = [.. _target.Report.Fixable.SelectMany(finding => finding.Fixes).Distinct()],
            SchemaNote = await _releases.ReadSchemaNoteAsync().ConfigureAwait(false),
        };
    }

    // A doubt from before the start may be the reason, and has long scrolled away.
    private async Task<List<string>> AdviseAsync(Registration registration)
    {
        var report = _target.Report;
        var failures = await new StartFailures(_target, report).FindAsync(registration.Change.JobModifyIndex).ConfigureAwait(false);
        var earlier = report.Fixable.Where(doubt => !failures.Exists(failure => failure.Fixes == doubt.Fixes)).ToList();
        report.ShowNote = null;
        report.Add(failures);
        return [.. earlier.Concat(failures).Select(report.Describe)];
    }

    private async Task<List<GroupVerdict>> ObserveAsync(DeploymentPlan plan, Job job)
    {
        // A program may create its database with the first request.
        var verdicts = await new JobVerification(_target, job).VerifyAsync().ConfigureAwait(false);
        _target.Report.Add(await new DataObservation(_target, job, _target.Report).FindAsync(plan).ConfigureAwait(false));
        var failing = verdicts.Where(verdict => verdict is { Reach: Reach.Fails, HasHealthyInstance: true }).Select(verdict => verdict.Name);
        _target.Report.Add(await new StartFailures(_target, _target.Report).FindInRequestsAsync([.. failing]).ConfigureAwait(false));
        return [.. verdicts.Select(_target.Report.Review)];
    }

    // After a rollback, the earlier version may still be starting.
    private async Task<DeploymentResult> ReadRemainsAsync(DeploymentPlan plan, Registration registration, RolloutEnd end)
    {
        var isFailedUpdate = end == RolloutEnd.Failed && !plan.IsNewJob;
        var running = isFailedUpdate ? await _target.FindJobAsync(_target.JobId).ConfigureAwait(false) : null;
        var reverted = running?.JobModifyIndex > (ulong)registration.Change.JobModifyIndex ? running : null;
        var remains = reverted is not null
            ? await new JobVerification(_target, reverted).WaitForRemainsAsync().ConfigureAwait(false)
            : await new JobVerification(_target, registration.Document.Job).ReadRemainsAsync().ConfigureAwait(false);
        var isRunning = remains.Count > 0 && remains.All(group => group.HasHealthyInstance || group.Reach is null);
        return new DeploymentResult(end, remains) { IsPreviousRunning = isFailedUpdate && isRunning };
    }
}
