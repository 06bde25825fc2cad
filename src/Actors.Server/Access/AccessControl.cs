using System.Collections.Concurrent;
using Actors.Contracts.Access;
using Actors.Contracts.Jobs;
using Actors.Server.Identity;
using Actors.State;
using Actors.State.Access;

namespace Actors.Server.Access;

/// <summary>Who sent a request, and what they may do.</summary>
/// <param name="Token">The token; null for tasks and for callers without one.</param>
/// <param name="Rights">What the caller may do.</param>
public sealed record Caller(AccessToken? Token, Rights Rights)
{
    /// <summary>The caller of every request when access control is off.</summary>
    public static Caller Unrestricted { get; } = new(null, Rights.Management);

    /// <summary>A caller that was not identified yet: it may do nothing.</summary>
    public static Caller Unknown { get; } = new(null, Rights.None);

    /// <summary>The task that sent the request with a token of its own; null for all other callers.</summary>
    public WorkloadClaims? Workload { get; init; }

    public bool IsIdentified => Token is not null || Workload is not null;

    /// <summary>The accessor ID of the token, <c>allocation</c> with its ID, or <c>anonymous</c>.</summary>
    public string Id => Token?.AccessorId ?? (Workload is { } workload ? $"allocation {workload.AllocationId}" : AccessPolicy.Anonymous);

    /// <summary>The token's name, or the task's.</summary>
    public string Name => Token?.Name ?? (Workload is { Workload: var task } ? $"{task.JobId}.{task.Group}.{task.Task}" : "");

    /// <summary>A registration with the name of this caller as the one who deployed it. Without a name, what the caller says stays.</summary>
    /// <param name="startedBy">The person for whom a CI system acts, or null.</param>
    public RegisterJob Sign(RegisterJob command, string? startedBy = null) => Name.Length > 0 && command.Submission is { } submission
        ? command with { Submission = submission with { SubmittedBy = startedBy is null ? Name : $"{Name} ({startedBy})" } }
        : command;

    /// <summary>A revert with the name of this caller as the one who deployed its version.</summary>
    public RevertJob Sign(RevertJob command) => command with { SubmittedBy = Author };

    /// <summary>Its <see cref="Name"/>; null if it has none.</summary>
    public string? Author => Name.Length > 0 ? Name : null;

    public DateTimeOffset? ExpiresAt => Token?.ExpiresAt ?? Workload?.ExpiresAt;
}

/// <summary>Finds out who a caller is, for the HTTP API, the web UI and actor messages alike.</summary>
public sealed class AccessControl(AccessOptions options, TimeProvider time)
{
    /// <summary>Callers by the hash of their secret, valid for one version of the access state.</summary>
    private sealed record Known(AccessState State, ConcurrentDictionary<string, Caller> Callers, ConcurrentDictionary<PolicyWorkload, Rights> Workloads);

    /// <summary>A revoked token stops working within 5 seconds, also on a server that lags.</summary>
    private static readonly TimeSpan MaxAgeOfRights = TimeSpan.FromSeconds(3);

    private Known _known = new(AccessState.Initial, new(), new());

    public AccessOptions Options => options;

    public bool IsEnabled => options.Enabled;

    /// <summary>Returns the caller with a secret, or null when the secret is unknown or has expired.</summary>
    /// <param name="secret">The secret; null or "" for callers without a token.</param>
    public Caller? Find(RegionState region, string? secret)
    {
        if (!options.Enabled) return Caller.Unrestricted;

        var state = region.Operator.Access;
        var known = Volatile.Read(ref _known);
        if (!ReferenceEquals(known.State, state))
        {
            // Rights are compiled anew after each change of a policy, role or token.
            known = new Known(state, new(), new());
            Volatile.Write(ref _known, known);
        }

        if (string.IsNullOrEmpty(secret)) return known.Callers.GetOrAdd("", _ => new Caller(null, state.AnonymousRights));
        if (WorkloadToken.IsToken(secret))
        {
            return WorkloadToken.Verify(region, secret, time.GetUtcNow()) is { } claims
                ? new Caller(null, known.Workloads.GetOrAdd(claims.Workload, state.RightsOf)) { Workload = claims }
                : null;
        }

        if (state.FindToken(secret, time.GetUtcNow()) is not { } token) return null;
        return known.Callers.GetOrAdd(token.SecretHash, _ => new Caller(token, state.RightsOf(token)));
    }

    /// <summary>Waits until this server knows of recent revocations. The owner of a fact decides a change, but does not check who asks for it.</summary>
    /// <exception cref="RegionUnavailableException">There is no leader that answers.</exception>
    public Task RefreshAsync(IRegion region, CancellationToken cancellationToken) =>
        options.Enabled ? region.Replica.ReadRecentAsync(MaxAgeOfRights, cancellationToken) : Task.CompletedTask;

    /// <summary>Whether a secret belongs to a token or a running task, also when access control is off.</summary>
    /// <exception cref="RegionUnavailableException">This server is still starting.</exception>
    public async ValueTask<bool> IsValidAsync(IRegion region, string secret, CancellationToken cancellationToken) =>
        IsValid(region.State, secret) || IsValid(await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false), secret);

    private bool IsValid(RegionState region, string secret) => WorkloadToken.IsToken(secret)
        ? WorkloadToken.Verify(region, secret, time.GetUtcNow()) is not null
        : region.Operator.Access.FindToken(secret, time.GetUtcNow()) is not null;

    /// <summary>Returns the caller with a secret. A secret that this server does not know yet is looked up again after reading the leader's latest state.</summary>
    /// <exception cref="RegionUnavailableException">This server is still starting.</exception>
    public async ValueTask<Caller?> FindAsync(IRegion region, string? secret, CancellationToken cancellationToken)
    {
        if (Find(region.State, secret) is { } caller) return caller;
        return Find(await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false), secret);
    }
}
