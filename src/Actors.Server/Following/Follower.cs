using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Server.Access;
using Actors.Server.Admission;
using Actors.Server.Variables;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Following;

/// <summary>Follows one source with one version of its settings: reads the repository, and carries out what <see cref="FollowRules"/> decide.</summary>
internal sealed class Follower(FollowSource settings, GitRepository repository, IRegion region, RegionRecords records, JobAdmission admission, AuditLog audit, TimeProvider time, ILogger log)
{
    private GitSnapshot? _snapshot;
    private FollowCheck? _check;
    private long _checkedAt;
    private ulong? _settledIndex;
    private CommitStatus? _reported;
    private string? _reportProblem;

    public async Task StepAsync(CancellationToken cancellationToken)
    {
        if (Followed.Find(records, region.State, settings.Name) is not { } followed || !HasSettings(followed.Source)) return;
        if (_check is null || followed.Source.Requests != _check.Request || time.GetElapsedTime(_checkedAt) >= settings.Interval)
        {
            _check = await CheckAsync(followed, cancellationToken).ConfigureAwait(false);
            (_checkedAt, _settledIndex) = (time.GetTimestamp(), null);
            if (_reportProblem is not null) _reported = null;
        }

        var state = region.State;
        if (state.Index == _settledIndex || Followed.Find(records, state, settings.Name) is not { } before || !HasSettings(before.Source)) return;
        var step = FollowRules.Next(before, _check, state, FollowRules.TakenByOthers(Followed.All(records, state), settings.Name));
        var status = step.Status;
        if (step.Register is { } file)
        {
            var reply = await SendAsync(Registration(file, status.Commit!, state.FindJob(file.Id)?.Job), "REGISTER", status.Commit!, cancellationToken).ConfigureAwait(false);
            status = FollowRules.Registered(status, file, reply, region.State);
        }
        else if (step.Stop is { } gone && await SendAsync(new DeregisterJob(records.NewCommand(), gone, Purge: false), "STOP", status.Commit!, cancellationToken).ConfigureAwait(false) is JobChanged)
        {
            status = status with { Jobs = [.. status.Jobs.Where(job => job.Id != gone)] };
        }

        var after = before with { Status = status with { ReportProblem = _reportProblem ?? "" } };
        if (!await StatusRecords.TryWriteAsync(records, state, settings.Name, after.Status, cancellationToken).ConfigureAwait(false)) return;
        _settledIndex = step is { Register: null, Stop: null } ? state.Index : null;
        if (after.State is FollowState.Failed or FollowState.Invalid or FollowState.Unreachable or FollowState.Drifted && after.Reason != before.Reason)
            log.LogWarning("GitOps folder {Name} needs attention: {Reason}", settings.Name, ForeignText.Line(after.Reason));
        await ReportAsync(after, cancellationToken).ConfigureAwait(false);
    }

    public bool HasSettings(FollowSource source) => source.Id == settings.Id && source.SettingsRequest == settings.SettingsRequest;

    private async Task<FollowCheck> CheckAsync(Followed followed, CancellationToken cancellationToken)
    {
        var request = followed.Source.Requests;
        try
        {
            _snapshot = await repository.ReadAsync(_snapshot, cancellationToken).ConfigureAwait(false);
        }
        catch (GitException e)
        {
            return new FollowCheck(request, _check?.Plan, e.Message);
        }

        // An invalid commit is checked again: its image may have been pushed since. So is one with a job that another source took at the same moment.
        var state = region.State;
        var taken = FollowRules.TakenByOthers(Followed.All(records, state), settings.Name);
        return _check is { Plan: { Problem: "" } plan } && plan.Commit == _snapshot.Commit && !plan.Jobs.Any(job => taken.Contains(job.Id))
            ? new FollowCheck(request, plan)
            : new FollowCheck(request, FollowPlan.Of(followed, _snapshot, state, admission, taken, time, cancellationToken));
    }

    private RegisterJob Registration(PlannedJob file, GitCommit commit, Job? current)
    {
        var submission = new JobSubmission
        {
            Source = file.File.Text,
            Format = file.File.Path.EndsWith(".json", StringComparison.Ordinal) ? "json" : "hcl2",
            VariableFlags = settings.Variables.Where(variable => file.File.Text.Contains(variable.Key, StringComparison.Ordinal)).ToEquatableMap(),
            Commit = commit.ToString(),
            SubmittedBy = $"{commit.Author} (follow {settings.Name})",
        };
        return new RegisterJob(records.NewCommand(), file.Id, FollowRules.WithScaledCounts(file.Job, current), current?.JobModifyIndex ?? 0, Submission: submission);
    }

    private async Task<ICommandReply> SendAsync(IJobCommand command, string action, GitCommit commit, CancellationToken cancellationToken)
    {
        var reply = await region.SendAsync(command, cancellationToken).ConfigureAwait(false);
        if (reply is CommandRefused) return reply;
        log.LogInformation("GitOps folder {Name} at commit {Commit}: {Action} job {JobId}", settings.Name, commit.Short, action.ToLowerInvariant(), command.JobId);
        audit.Write(new AuditEntry(time.GetUtcNow(), $"follow {settings.Name}", commit.Author, commit.Id, action, command.JobId.Id, command.JobId.Namespace, 200, null));
        return reply;
    }

    private async Task ReportAsync(Followed followed, CancellationToken cancellationToken)
    {
        if (settings.CommitStatus.Length == 0 || CommitStatuses.Of(followed) is not { } status || status == _reported) return;
        _reportProblem = await CommitStatuses.SendAsync(settings, region.Name, status, cancellationToken).ConfigureAwait(false);
        (_reported, _settledIndex) = (status, null);
    }
}
