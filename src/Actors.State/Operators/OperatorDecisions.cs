using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Operators;
using Actors.Contracts.Volumes;
using Actors.State.Access;
using Actors.State.Csi;
using Actors.State.Images;
using Actors.State.Previews;
using Actors.State.Variables;
using Actors.State.Volumes;

namespace Actors.State.Operators;

/// <summary>What is answered to the commands of operators.</summary>
public static partial class OperatorDecisions
{
    private const int MaxDescription = 256;

    /// <summary>Decides.</summary>
    /// <param name="region">The region's state, no older than the last operators' event.</param>
    /// <param name="context">Time and ids.</param>
    /// <exception cref="ArgumentException">The command is of another kind.</exception>
    public static Decision Decide(RegionState region, IOperatorCommand command, DecisionContext context)
    {
        var state = region.Operator;
        if (state.RecentRequests.FirstOrDefault(r => r.RequestId == command.Context.RequestId) is { } handled)
            return Decision.Nothing(_ => new CommandAccepted(handled.Index));

        var (request, now) = (command.Context.RequestId, context.Now);
        return command switch
        {
            ConfigureScheduler configure => Configure(state, configure, now),
            ConfigureAutopilot configure => Configure(state, configure, now),
            RestoreRegion restore => restore.State.Sum(chunk => (long)chunk.Payload.Length) > RestoreRegion.MaxBytes
                ? Decision.Refuse(RefusalKind.Invalid, $"The snapshot is larger than {RestoreRegion.MaxBytes >> 20} MiB. Stop the servers and restore it to a new data directory.")
                : Done(new RegionRestored(restore.State, request, now) { KeepsVolumes = true, ReplacesAdoptedVolumes = true }),
            ReportLostHistory report => HistoryRules.Report(region, report, now),
            AcceptLostHistory accept => HistoryRules.Accept(region, accept, now),
            ApplyNamespace { Namespace: var applied } => NotAName(applied.Name, "namespace") ?? TooLong(applied.Description)
                ?? (applied.Quota is { } named && !state.Quotas.ContainsKey(named) ? Decision.Refuse(RefusalKind.Invalid, $"quota \"{named}\" not found") : null)
                ?? (PreviewNamespaces.WhyNot(region, applied) is { } mistake ? Decision.Refuse(RefusalKind.Invalid, mistake) : null)
                ?? (Confinements.WhyNot(region, applied) is { } obstacle ? Decision.Refuse(RefusalKind.Invalid, obstacle) : null)
                ?? Done(new NamespaceApplied(applied, request, now)),
            DeleteNamespace { Name: var name } => name == JobId.DefaultNamespace
                ? Decision.Refuse(RefusalKind.Invalid, "default namespace can not be deleted")
                : state.FindNamespace(name) is null
                    ? Decision.Refuse(RefusalKind.NotFound, $"namespace \"{name}\" not found")
                    : Delete(region, DeletionOf(region, name, request, now)),
            ApplyQuota { Quota: var quota } => NotAName(quota.Name, "quota") ?? TooLong(quota.Description)
                ?? (quota.CpuMhz < 0 || quota.Cores < 0 || quota.MemoryMb < 0 ? Decision.Refuse(RefusalKind.Invalid, "the limits of a quota must not be negative") : null)
                ?? Done(new QuotaApplied(quota, request, now)),
            DeleteQuota { Name: var name } => !state.Quotas.ContainsKey(name)
                ? Decision.Refuse(RefusalKind.NotFound, $"quota \"{name}\" not found")
                : state.AllNamespaces.Any(n => n.Quota == name)
                    ? Decision.Refuse(RefusalKind.Invalid, $"quota \"{name}\" is used by a namespace. \"pbm namespace list -json\" shows the quota of each one")
                    : Done(new QuotaDeleted(name, request, now)),
            ApplyNodePool { Pool: var pool } => NotAName(pool.Name, "node pool") ?? TooLong(pool.Description) ?? BuiltIn(pool.Name)
                ?? Done(new NodePoolApplied(pool, request, now)),
            DeleteNodePool { Name: var name } => BuiltIn(name)
                ?? (state.FindNodePool(name) is null ? Decision.Refuse(RefusalKind.NotFound, $"node pool \"{name}\" not found") : null)
                ?? Delete(region, new NodePoolDeleted(name, request, now)),
            CopySharedObjects copy => SharedObjectDecisions.Copy(region, copy, now),
            ApplyHostVolume apply => HostVolumeDecisions.Apply(region, apply, now),
            AddHostVolume add => HostVolumeDecisions.Add(region, add, now),
            ChangeVolumeData change => HostVolumeDecisions.Change(region, change, now),
            DeleteHostVolume delete => HostVolumeDecisions.Delete(region, delete, now),
            ApplyCsiVolume apply => CsiDecisions.Apply(region, apply, now),
            DeregisterCsiVolume deregister => CsiDecisions.Deregister(region, deregister, now),
            ChangeCsiAttachment change => CsiDecisions.Change(region, change, now),
            _ => AccessDecisions.Decide(state.Access, command, now) ?? VariableDecisions.Decide(state, command, now) ?? ImageDecisions.Decide(region, command, now) ?? throw new ArgumentException($"{command.GetType().Name} is no command of operators", nameof(command)),
        };
    }

    /// <summary>What keeps a namespace, a node pool or images from being deleted; null: nothing uses them.</summary>
    public static string? FindUse(RegionState region, IOperatorEvent deletion) => deletion switch
    {
        NamespaceDeleted { Name: var name, Images: var images } => HasJobs(region, name)
            ?? NamespaceContents.Describe(region.Operator, name)
            ?? (images?.Except(ImageGc.DeletableWith(region, name)).FirstOrDefault() is { } needed ? $"image \"{needed}\" is in use" : null),
        NodePoolDeleted { Name: var name } => RunsJobs(region, name) ?? HasNodes(region, name),
        ImagesCollected { Images: var images, At: var at } => images.Except(ImageGc.Collectable(region, at)).FirstOrDefault() is { } image ? $"image \"{image}\" is in use" : null,
        _ => null,
    };

    /// <summary>Whether a text can be the name of a namespace, a quota or a node pool.</summary>
    public static bool IsName(string text) => Name().IsMatch(text);

    /// <summary>The event that deletes a namespace with its images.</summary>
    internal static NamespaceDeleted DeletionOf(RegionState region, string name, string request, DateTimeOffset now) =>
        new(name, request, now) { Images = ImageGc.DeletableWith(region, name) is { Count: > 0 } images ? images.ToEquatableList() : null };

    private static Decision Configure(OperatorState state, ConfigureScheduler command, DateTimeOffset now)
    {
        if (command.EnforceIndex is { } expected && expected != state.SchedulerIndex)
            return Decision.Refuse(RefusalKind.Conflict, $"the scheduler's configuration was last changed at index {state.SchedulerIndex}, not at {expected}: read it again");
        if (command.Configuration.NodeLimitForFeasibilityChecks < 0)
            return Decision.Refuse(RefusalKind.Invalid, $"NodeLimitForFeasibilityChecks must not be negative, found {command.Configuration.NodeLimitForFeasibilityChecks}");
        return command.Configuration == state.Scheduler && state.SchedulerIndex > 0
            ? Decision.Nothing(_ => new CommandAccepted(state.SchedulerIndex))
            : Done(new SchedulerConfigured(command.Configuration, command.Context.RequestId, now));
    }

    private static Decision Configure(OperatorState state, ConfigureAutopilot command, DateTimeOffset now)
    {
        if (command.EnforceIndex is { } expected && expected != state.AutopilotIndex)
            return Decision.Refuse(RefusalKind.Conflict, $"The autopilot configuration was last changed at index {state.AutopilotIndex}, not at {expected}. Read it again.");
        return command.Configuration.ServerStabilizationTime < TimeSpan.Zero || command.Configuration.LastContactThreshold < TimeSpan.Zero
            ? Decision.Refuse(RefusalKind.Invalid, "ServerStabilizationTime and LastContactThreshold must not be negative.")
            : Done(new AutopilotConfigured(command.Configuration, command.Context.RequestId, now));
    }

    private static Decision Delete(RegionState region, IOperatorEvent deletion) => FindUse(region, deletion) is { } use ? Decision.Refuse(RefusalKind.Invalid, use) : Done(deletion);

    internal static Decision Done(IOperatorEvent happened) => Decision.Of(happened, index => new CommandAccepted(index));

    private static Decision? NotAName(string name, string what) => IsName(name)
        ? null
        : Decision.Refuse(RefusalKind.Invalid, $"invalid name \"{name}\" of a {what}: expected 1 to 128 letters, digits, - and _");

    private static Decision? TooLong(string description) => description.Length <= MaxDescription
        ? null
        : Decision.Refuse(RefusalKind.Invalid, $"description longer than {MaxDescription} characters: it has {description.Length}");

    private static Decision? BuiltIn(string pool) => pool is NodePool.All or NodePool.Default
        ? Decision.Refuse(RefusalKind.Invalid, $"node pool \"{pool}\" is always there: it can't be changed or deleted")
        : null;

    private static string? HasJobs(RegionState region, string home)
    {
        var jobs = region.Jobs.Where(j => j.Job.Status != JobStatuses.Dead && j.Job.Namespace == home).Select(j => j.Id.Id).Take(4).ToList();
        return jobs.Count == 0
            ? null
            : $"namespace \"{home}\" has non-terminal jobs in use: {string.Join(", ", jobs.Take(3))}{(jobs.Count > 3 ? " …" : "")}";
    }

    // Whoever may delete a pool may not know the jobs of all namespaces.
    private static string? RunsJobs(RegionState region, string pool) => region.Jobs.Any(j => j.Job.Status != JobStatuses.Dead && j.Job.NodePool == pool)
        ? $"node pool \"{pool}\" has non-terminal jobs in use. To list them: pbm operator api '/v1/node/pool/{pool}/jobs?namespace=*'"
        : null;

    private static string? HasNodes(RegionState region, string pool)
    {
        var nodes = region.Nodes.Where(n => n.NodePool == pool).Select(n => n.Name).Take(4).ToList();
        return nodes.Count == 0
            ? null
            : $"node pool \"{pool}\" has nodes: {string.Join(", ", nodes.Take(3))}{(nodes.Count > 3 ? " …" : "")}";
    }

    [GeneratedRegex(@"\A[a-zA-Z0-9_-]{1,128}\z", RegexOptions.NonBacktracking)]
    private static partial Regex Name();
}
