using Actors.Api.Http;
using Actors.Server.Access;
using Actors.State.Access;
using Microsoft.AspNetCore.Http;

namespace Actors.Api.Access;

/// <summary>
/// The one place where callers of the HTTP API and the web UI are identified, checked and audited. A request that takes long is ended when its token expires or loses the right.
/// </summary>
internal sealed class RequestAccess(AccessControl access, AuditLog audit, TimeProvider time)
{
    /// <summary>The web UI's cookie with the secret. Browsers send it with navigation and WebSockets, where pages cannot set headers.</summary>
    public const string Cookie = "actors-token";

    public const string TokenHeader = "X-Nomad-Token";

    private const string Bearer = "Bearer ";

    public bool IsEnabled => access.IsEnabled;

    public AccessOptions Options => access.Options;

    /// <summary>A handler that exists only with access control.</summary>
    public ApiHandler IfEnabled(ApiHandler handler) => request => access.IsEnabled ? handler(request) : throw ApiException.BadRequest("ACL support disabled. To use it, set acl.enabled = true in the configuration of every agent");

    /// <summary>Runs a handler if the caller may use its route.</summary>
    /// <exception cref="ApiException">The caller may not: 403.</exception>
    public async Task RunAsync(ApiRequest request, Need need, ApiHandler handler)
    {
        request.Need = need;
        if (!access.IsEnabled && BrowserOrigin.IsForeign(request.Http.Request))
            throw new ApiException(403, $"Permission denied: pages of {request.Http.Request.Headers.Origin} may not change anything here, because access control is disabled (acl.enabled)");
        try
        {
            if (access.IsEnabled || audit.IsEnabled || TaskRequests.IsFromTask(request.Http.Request))
            {
                await RunAuditedAsync(request, need, handler);
                return;
            }

            await RefreshStateAsync(request, need);
            await request.CatchUpAsync();
            await handler(request);
        }
        catch (ApiException e) when (request.MayHaveEffect && e.Status is < 500 or 503)
        {
            // These statuses promise that nothing was changed.
            throw new ApiException(504, $"The request may have taken effect, but could not be completed: {e.Message}", e);
        }
    }

    /// <summary>Brings this server's state up to date before it answers a change or checks a caller, unless the route works without a leader.</summary>
    private async Task RefreshStateAsync(ApiRequest request, Need need)
    {
        if (request.IsChange && need.Decider == Decider.Handler)
        {
            await request.ReadCurrentAsync();
        }
        else if (access.IsEnabled && !MayUseOutdatedRights(request, need))
        {
            using var patience = request.Within(request.Options.ReadTimeout);
            await access.RefreshAsync(request.Region, patience.Token);
        }
    }

    /// <summary>A state that lacks the revocation of a token has nothing that the token could not view before.</summary>
    private static bool MayUseOutdatedRights(ApiRequest request, Need need)
    {
        if (need.IsOpen || need.Decider == Decider.Local) return true;
        if (request.IsChange || !need.HasStaleReads) return false;
        var mayLag = request.Query.Stale || request.Query.Index > 0;
        return mayLag && need.Of(request).IsView;
    }

    private async Task RunAuditedAsync(ApiRequest request, Need need, ApiHandler handler)
    {
        var context = request.Http;
        var (status, reason) = (0, (string?)null);
        try
        {
            // Whatever is answered before the caller is known must not contain more than anybody may see.
            if (access.IsEnabled) request.Caller = Caller.Unknown;
            await RefreshStateAsync(request, need);
            var rights = request.Region.State.Operator.Access;
            var secret = SecretOf(context.Request);
            if (TaskRequests.IsFromTask(context.Request) && !await access.IsValidAsync(request.Region, secret ?? "", request.Aborted)) throw ApiException.Denied(null);
            request.Caller = await CallerOf(request, need, secret);
            await request.CatchUpAsync();
            var requirement = need.Of(request);
            request.Demand(requirement);
            if (need.IsOpen || !access.IsEnabled) await handler(request);
            else await RunWhileAllowedAsync(request, secret, requirement, rights, handler);
        }
        catch (Exception e)
        {
            (status, reason) = (ApiRoutes.Describe(e, "").Status, (e as ApiException)?.Missing?.ToString());
            throw;
        }
        finally
        {
            Audit(request, status > 0 ? status : context.Response.StatusCode, reason);
        }
    }

    /// <summary>The secret that a request contains, or null.</summary>
    public static string? SecretOf(HttpRequest request)
    {
        if (request.Headers[TokenHeader].ToString() is { Length: > 0 } token) return token.Trim();
        var authorization = request.Headers.Authorization.ToString();
        return authorization.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? authorization[Bearer.Length..].Trim()
            : request.Cookies[Cookie] is { Length: > 0 } cookie && BrowserOrigin.MayUseCookie(request) ? cookie
            : null;
    }

    /// <summary>The caller with a secret, or null.</summary>
    public ValueTask<Caller?> FindAsync(ApiRequest request, string secret) => access.FindAsync(request.Region, secret, request.Aborted);

    private async ValueTask<Caller> CallerOf(ApiRequest request, Need need, string? secret)
    {
        if (await access.FindAsync(request.Region, secret, request.Aborted) is { } caller) return caller;

        // A token that was left over in a shell must not prevent a bootstrap.
        return need.IsOpen ? access.Find(request.Region.State, null)! : throw ApiException.Denied(null);
    }

    /// <param name="rights">The policies and tokens by which the caller was identified.</param>
    private async Task RunWhileAllowedAsync(ApiRequest request, string? secret, Requirement requirement, AccessState rights, ApiHandler handler)
    {
        request.CheckCaller = current =>
        {
            if (!ReferenceEquals(current.Operator.Access, rights) && !TryRenewCaller()) throw ApiException.Denied(null);
        };
        var context = request.Http;
        var aborted = context.RequestAborted;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        var interval = access.Options.CheckInterval;
        var expires = request.Caller.ExpiresAt is { } at ? at - time.GetUtcNow() : interval;
        await using var timer = time.CreateTimer(
            _ =>
            {
                if (!TryRenewCaller()) ended.Cancel();
            },
            null,
            expires < interval ? expires : interval,
            interval);
        context.RequestAborted = ended.Token;
        try
        {
            await handler(request);
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested && !aborted.IsCancellationRequested)
        {
            // Too late for a status: a broken connection tells the caller that the answer is not complete.
            if (!context.Response.HasStarted) throw ApiException.Denied(request.Caller);
            context.Abort();
        }
        finally
        {
            context.RequestAborted = aborted;
        }

        bool TryRenewCaller()
        {
            if (access.Find(request.Region.State, secret) is not { } caller || !requirement.IsMetBy(caller.Rights)) return false;
            request.Caller = caller;
            return true;
        }
    }

    private void Audit(ApiRequest request, int status, string? reason)
    {
        var http = request.Http;
        var isRead = !request.IsChange && !http.WebSockets.IsWebSocketRequest;
        if (!audit.IsEnabled || (isRead && status is not (401 or 403) && !access.Options.AuditReads)) return;

        // An agent that forwards requests says for whom.
        var from = $"{http.Connection.RemoteIpAddress}{(http.Request.Headers["X-Forwarded-For"].ToString() is { Length: > 0 and < 200 } client ? $" for {client}" : "")}";
        audit.Write(new AuditEntry(
            time.GetUtcNow(), request.Caller.Id, request.Caller.Name, from, http.Request.Method, request.Subject is { } subject ? $"{http.Request.Path} {subject}" : http.Request.Path.Value ?? "", http.Request.Query["namespace"].ToString(), status, reason));
    }
}
