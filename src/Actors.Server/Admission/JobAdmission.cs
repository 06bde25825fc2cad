using Actors.AkkaSupport;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.JobSpec;
using Actors.JobSpec.Canonical;
using Actors.Operations.Releases;
using Actors.Operations.Sizing;
using Actors.Server.Previews;
using Actors.Server.Scaling;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Operators;

namespace Actors.Server.Admission;

/// <summary>
/// Decides which jobs a region takes. The job's actor asks it for every registration, whoever sent it, with the state that the
/// decision is made on; so HTTP, .NET services and the CLI get the same defaults, errors and warnings. For any thread.
/// </summary>
/// <param name="region">The region's name.</param>
/// <param name="driverConfig">Checks the <c>config</c> of tasks; null: it isn't checked.</param>
public sealed class JobAdmission(string region, DriverConfigCheck? driverConfig = null)
{
    private readonly DriverRules _drivers = new(driverConfig);

    /// <summary>The answer to a registration without a job.</summary>
    public static CommandRefused NoJob { get; } = new(RefusalKind.Invalid, "Job must be specified");

    private static readonly CommandRefused NoId = new(RefusalKind.Invalid, "Job ID hasn't been provided");

    /// <summary>Null where nothing is measured, and until the server has read its history.</summary>
    public Sizing.ISizeAdvisor? Sizes { get; internal set; }

    /// <summary>Null until the server has started.</summary>
    public Releases.SecretLedgers? Secrets { get; set; }

    /// <summary>Null until the server has started.</summary>
    public Releases.ReleaseRecords? ReleaseRecords { get; set; }

    /// <summary>Decides what comes of a job's command. A job to register is completed and checked first.</summary>
    /// <param name="state">The region's state, no older than the job's last event.</param>
    /// <param name="context">Time and ids.</param>
    public Decision Decide(RegionState state, JobId id, IJobCommand command, DecisionContext context)
    {
        var known = state.FindJobRecord(id);
        if (command is RegisterJob register)
            return Register(state, known, register, context);
        if (command is RevertJob)
            context = context with { WithPresentSecrets = new SecretAdmission(Secrets, state, id).CompleteReturn };

        // A job that ended outlives its namespace, but must not run again without it.
        return known is { Purged: false } && command.IsSubmission() && state.Operator.FindNamespace(id.Namespace) is null
            ? Decision.Refuse(Homeless(id.Namespace))
            : DecideAdmitted(state, id, command, context);
    }

    /// <summary>Decides a command whose job, if it has one, was admitted. Only here is it known which migrations the databases have.</summary>
    public Decision DecideAdmitted(RegionState state, JobId id, IJobCommand command, DecisionContext context)
    {
        var decision = JobDecisions.Decide(state.FindJobRecord(id), state, command, context);

        // An undo has made its choice, and a failed deployment returns to the code that is still running.
        var isChecked = command is RegisterJob or RevertJob && command.Context.ChangeIndex == 0;
        if (!isChecked || state.FindJob(id) is not { } job) return decision;
        var next = decision.Events.OfType<JobRegistered>().FirstOrDefault()?.Job;
        return next is not null && NewerSchema.WhyUnfit(job, next, () => ReleaseRecords?.TryRead(state, job)) is { } problem
            ? Decision.Refuse(RefusalKind.Invalid, problem)
            : decision;
    }

    /// <summary>The job as it would be registered, or why it can't be.</summary>
    /// <param name="state">The region's state.</param>
    /// <param name="id">The id that it is registered under: its namespace counts when the job names none.</param>
    /// <param name="job">The job as its author wrote it.</param>
    public CheckedJob Admit(RegionState state, JobId id, Job job) =>
        string.IsNullOrEmpty(job.Id) ? new CheckedJob(job, []) { Misplaced = NoId } : Check(state, id.Namespace, job);

    /// <summary>Completes a job, and checks it against all rules.</summary>
    /// <param name="state">The region's state.</param>
    /// <param name="home">The job's namespace when it names none.</param>
    /// <param name="job">The job as its author wrote it.</param>
    public CheckedJob Check(RegionState state, string home, Job job)
    {
        // As in Nomad, "global" is the default of job files and stands for the region that is asked.
        if (job.Region is { Length: > 0 } other && other != region && other != "global")
            return new CheckedJob(job, []) { Misplaced = new CommandRefused(RefusalKind.UnknownRegion, $"The job is for region \"{other}\", but was sent to region \"{region}\". Send it to a server of region \"{other}\".") };

        if (RegionalJobs.IsUndivided(job))
            return new CheckedJob(job, []) { Misplaced = new CommandRefused(RefusalKind.Invalid, "a job with multiregion must be registered by the HTTP API (PUT /v1/jobs), which divides it among its regions") };

        home = job.Namespace is { Length: > 0 } own ? own : home;
        if (state.Operator.FindNamespace(home) is not { } found)
            return new CheckedJob(job, []) { Misplaced = Homeless(home) };

        job = PreviewAdmission.Complete(state, job with { Namespace = home, Region = region });
        job = JobCanonicalizer.Canonicalize(found.IsConfined ? ConfinedJobs.Complete(job) : job);
        if (!NodePools.Exists(state, job.NodePool))
            return new CheckedJob(job, []) { Misplaced = new CommandRefused(RefusalKind.Invalid, $"nonexistent node pool \"{job.NodePool}\": the region has {Listed(NodePools.All(state).Select(p => p.Name))}") };

        job = ImagePins.Pin(state, StablePorts.Assign(state, ConnectPorts.Add(job)));
        job = Resizing.Admit(job, state.FindJob(new JobId(home, job.Id))?.Job, version => Sizes?.Advise(state, version).Select(found => found.Advice) ?? []);
        var secrets = new SecretAdmission(Secrets, state, new JobId(home, job.Id));
        job = secrets.Complete(job);
        return new CheckedJob(job,
        [
            .. CheckSpecification(state, job),
            .. OversubscriptionRules.Check(job, state.SchedulerConfiguration),
            .. NamespaceRules.Check(job, found),
            .. DeviceRules.Check(state, job),
            .. PreviewAdmission.Check(state, job),
            .. AddressRules.Check(state, job),
            .. AwaitedServices.Check(state, job),
            .. KillTimeoutRules.Check(state, job),
            .. VaultRules.Check(state, job),
            .. ConsulRules.Check(state, job),
            .. ImagePins.Check(state, job),
            .. secrets.Check(job),
            .. Resizing.FindProblems(job).Select(problem => new Diagnostic(DiagnosticSeverity.Warning, DiagnosticCodes.Doubtful, problem)),
        ]);
    }

    /// <summary>Checks what a job says, wherever it will run.</summary>
    /// <param name="state">The region's state: its nodes know their drivers.</param>
    /// <param name="job">The job, canonical.</param>
    /// <param name="locate">Finds the place of a path in the source.</param>
    public IEnumerable<Diagnostic> CheckSpecification(RegionState state, Job job, Func<string, SourceSpan?>? locate = null) =>
        [.. JobValidator.Validate(job, locate), .. _drivers.Check(state, job, locate), .. ScalingReport.CheckPolicies(job)];

    private Decision Register(RegionState state, JobState? known, RegisterJob command, DecisionContext context)
    {
        if (command.Job is null)
            return Decision.Refuse(NoJob);

        // A request that was carried out is answered as then, whatever changed since.
        var admitted = Admit(state, command.JobId, command.Job);
        if (admitted.Refusal is { } refusal && known?.FindRequest(command.Context.RequestId) is null)
            return Decision.Refuse(refusal);

        var submission = Kept(command.Submission, out var tooLong);
        IReadOnlyList<string> warnings = tooLong is null ? admitted.Warnings : [.. admitted.Warnings, tooLong];
        var decision = DecideAdmitted(state, command.JobId, command with { Job = admitted.Job, Submission = submission }, context);
        return warnings.Count == 0 ? decision : decision with { Reply = index => Warn(decision.Reply(index), warnings) };
    }

    private static ICommandReply Warn(ICommandReply reply, IReadOnlyList<string> warnings) =>
        reply is JobChanged changed ? changed with { Warnings = [.. warnings, .. changed.Warnings] } : reply;

    private static CommandRefused Homeless(string home) => new(RefusalKind.Invalid, OperatorState.MissingNamespace(home));

    private static string Listed(IEnumerable<string> names) => string.Join(", ", names.Select(name => $"\"{name}\""));

    /// <summary>The text that a job was made from, unless it is too long to be kept.</summary>
    private static JobSubmission? Kept(JobSubmission? submission, out string? warning)
    {
        var size = submission is null ? 0 : submission.Source.Length + submission.Variables.Length;
        warning = size > JobSubmission.MaxSource ? $"job source size of {size} exceeds maximum of {JobSubmission.MaxSource} and will be discarded" : null;
        return warning is null ? submission : null;
    }
}
