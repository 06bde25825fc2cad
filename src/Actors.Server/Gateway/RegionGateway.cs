using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Contracts.Queries;
using Actors.Contracts.Serialization;
using Actors.Server.Access;
using Actors.State.Access;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Gateway;

/// <summary>Answers the commands and queries of .NET services, however they arrive. Whatever is wrong with one is answered with a <see cref="CommandRefused"/>.</summary>
public sealed class RegionGateway(IRegion region, AccessControl access, AuditLog audit, TimeProvider time, ILogger<RegionGateway> log)
{
    /// <summary>A query that waits costs about 1 KB.</summary>
    private const int MaxOpenRequests = 20_000;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestCommand = TimeSpan.FromMinutes(5);

    private int _open;

    /// <summary>The HTTP status of a refusal.</summary>
    public static int StatusOf(RefusalKind kind) => kind switch
    {
        RefusalKind.NotFound => 404,
        RefusalKind.Invalid => 400,
        RefusalKind.Conflict => 409,
        RefusalKind.Forbidden => 403,
        RefusalKind.Overloaded => 429,
        RefusalKind.Unavailable => 503,
        RefusalKind.Timeout => 504,
        _ => 500,
    };

    /// <summary>Answers one actor message, with the rights of the token that it may contain.</summary>
    /// <param name="request">The command or query as it was received.</param>
    /// <param name="from">The address of the sender, for the audit log.</param>
    /// <param name="admit">Called before the message is processed, if its token is valid or callers without one have rights.</param>
    /// <param name="cancellationToken">The sender is gone. A command continues, so that the audit log gets its result.</param>
    public async Task<object> AnswerAsync(object request, string from, Action? admit, CancellationToken cancellationToken)
    {
        var (message, secret) = request is RequestWithToken { Message: var inner, Token: var token } ? (inner, token) : (request, null);
        Caller? caller;
        try
        {
            using var limit = new CancellationTokenSource(ReadTimeout);
            caller = await access.FindAsync(region, secret, limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RegionUnavailableException or OperationCanceledException)
        {
            return new CommandRefused(RefusalKind.Unavailable, e is RegionUnavailableException ? e.Message : $"Server {region.ServerName} cannot check the token, because the leader does not answer.");
        }

        if (caller is not null && (caller.IsIdentified || caller.Rights != Rights.None))
            admit?.Invoke();
        var isCommand = message is IRegionCommand;
        var answer = caller is null
            ? new CommandRefused(RefusalKind.Forbidden, "Permission denied")
            : await AnswerAsync(message, secret, isCommand ? CancellationToken.None : cancellationToken).ConfigureAwait(false);
        var refused = answer as CommandRefused;
        var denial = refused is { Kind: RefusalKind.Forbidden } ? refused.Message : null;
        if (audit.IsEnabled && (isCommand || denial is not null || access.Options.AuditReads))
            audit.Write(new AuditEntry(time.GetUtcNow(), caller?.Id ?? "unknown", caller?.Name ?? "", from, "MESSAGE", AuditSubject.Of(message), "", refused is null ? 200 : StatusOf(refused.Kind), denial));
        return answer;
    }

    /// <summary>Answers one message.</summary>
    /// <param name="request">The command or query as it was received.</param>
    /// <param name="secret">The secret of the sender's token, or null.</param>
    /// <param name="cancellationToken">The caller is gone.</param>
    /// <returns>An <see cref="ICommandReply"/> or an <see cref="IQueryAnswer"/>.</returns>
    public async Task<object> AnswerAsync(object request, string? secret, CancellationToken cancellationToken)
    {
        try
        {
            if (Interlocked.Increment(ref _open) > MaxOpenRequests)
                return new CommandRefused(RefusalKind.Overloaded, $"Server {region.ServerName} has {MaxOpenRequests} open requests of services. Retry later or ask another server.");
            return request switch
            {
                RegionQuery query => await ReadAsync(query, secret, cancellationToken).ConfigureAwait(false),
                IRegionCommand command => await SendAsync(command, secret, cancellationToken).ConfigureAwait(false),
                UnreadableRequest unreadable => new CommandRefused(RefusalKind.Invalid, unreadable.Reason),
                _ => new CommandRefused(RefusalKind.Invalid, $"Expected a command or a query, found {request.GetType().Name}."),
            };
        }
        catch (RegionUnavailableException e)
        {
            return new CommandRefused(RefusalKind.Unavailable, e.Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new CommandRefused(RefusalKind.Timeout, $"Server {region.ServerName} did not finish {request.GetType().Name} in time. Retry with the same request ID.");
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            log.LogError(e, "Request {Request} of a service failed", request.GetType().Name);
            var kind = request is IRegionCommand ? RefusalKind.Timeout : RefusalKind.Unavailable;
            return new CommandRefused(kind, $"Internal error of server {region.ServerName}. See its log.");
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }

    /// <summary>Whether services may send a command. The others belong to the region's own parts, or are checked by the HTTP API only.</summary>
    private static bool IsForServices(IRegionCommand command) => command switch
    {
        RegisterJob or DeregisterJob or ScaleJob or EvaluateJob or RevertJob or DispatchJob => true,
        LaunchJob launch => launch.Due is null,
        SetJobStability or TagJobVersion or UntagJobVersion => true,
        StopAllocation or SetNodeEligibility or SetNodeDrain or EvaluateNode or PurgeNode => true,
        ConfigureScheduler or ConfigureAutopilot or ApplyNamespace or DeleteNamespace or ApplyNodePool or DeleteNodePool => true,
        _ => false,
    };

    private async Task<object> SendAsync(IRegionCommand command, string? secret, CancellationToken cancellationToken)
    {
        if (!IsForServices(command))
            return new CommandRefused(RefusalKind.Forbidden, $"Services cannot send {command.GetType().Name}.");
        if (command.Context.RequestId.Length is 0 or > 200)
            return new CommandRefused(RefusalKind.Invalid, $"Expected a request ID of 1 to 200 characters, found {command.Context.RequestId.Length}.");

        if (await AuthorizeAsync(command, secret, cancellationToken).ConfigureAwait(false) is { } denied)
            return denied;
        if (command is RegisterJob register && access.Find(region.State, secret) is { } caller)
            command = caller.Sign(register);

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(LongestCommand);
        return await region.SendAsync(command, limit.Token).ConfigureAwait(false);
    }

    private async Task<CommandRefused?> AuthorizeAsync(IRegionCommand command, string? secret, CancellationToken cancellationToken)
    {
        if (!access.IsEnabled) return null;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(ReadTimeout);
        await access.RefreshAsync(region, limit.Token).ConfigureAwait(false);
        if (Missing(MessageRequirements.Of(command, region.State), secret) is null) return null;

        // The right may have been granted a moment ago.
        var current = await region.Replica.ReadAcknowledgedAsync(limit.Token).ConfigureAwait(false);
        return Missing(MessageRequirements.Of(command, current), secret);
    }

    private async Task<object> ReadAsync(RegionQuery query, string? secret, CancellationToken cancellationToken)
    {
        if (Missing([MessageRequirements.Of(query, region.State)], secret) is { } denied)
            return denied;

        var wait = query.AfterIndex == 0 || query.Wait < TimeSpan.Zero ? TimeSpan.Zero : query.Wait > RegionQuery.MaxWait ? RegionQuery.MaxWait : query.Wait;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(wait + ReadTimeout);
        var targets = QueryAnswers.TargetsOf(query);
        while (true)
        {
            // The token may expire, be deleted or lose the right while the query waits.
            var step = access.IsEnabled && wait > access.Options.CheckInterval ? access.Options.CheckInterval : wait;
            var state = query.AfterIndex == 0
                ? await region.Replica.ReadConsistentAsync(limit.Token).ConfigureAwait(false)
                : await region.Replica.WaitForAnyChangeAsync(targets, query.AfterIndex, step, limit.Token).ConfigureAwait(false);
            if (Missing([MessageRequirements.Of(query, state)], secret) is { } lost)
                return lost;
            wait -= step;
            if (wait <= TimeSpan.Zero || targets.Count == 0 || targets.Any(target => state.IndexOf(target) > query.AfterIndex))
                return QueryAnswers.Answer(query, state, region.Members, time);
        }
    }

    private CommandRefused? Missing(IEnumerable<Requirement> requirements, string? secret)
    {
        if (access.Find(region.State, secret) is not { } caller)
            return new CommandRefused(RefusalKind.Forbidden, "Permission denied");
        return caller.Rights.IsManagement || requirements.FirstOrDefault(requirement => !requirement.IsMetBy(caller.Rights)) is not { } missing
            ? null
            : new CommandRefused(RefusalKind.Forbidden, $"Permission denied: this needs {missing.For(caller.Rights)}");
    }
}
