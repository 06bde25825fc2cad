using System.Globalization;
using Actors.Api.Access;
using Actors.Api.Filtering;
using Actors.Api.Http;
using Actors.Api.Mapping;
using Actors.Api.Models;
using Actors.Api.Regions;
using Actors.Contracts;
using Actors.Contracts.Access;
using Actors.JobSpec;
using Actors.Server.Access;
using Actors.Server.Identity;
using Actors.State.Access;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/acl/…</c>: policies, roles and tokens.</summary>
internal sealed class AclEndpoints(RequestAccess access)
{
    private static readonly TimeSpan OneTimeLife = TimeSpan.FromMinutes(10);

    public static void Map(ApiRoutes routes, RequestAccess access)
    {
        var acl = new AclEndpoints(access);
        routes.Group = "Access control";
        acl.Get(routes, "policies", "Lists the access policies that the caller may see", PoliciesAsync);
        acl.Get(routes, "policy/self", "Lists the caller's own policies", AfterRead(SelfPoliciesAsync));
        acl.Get(routes, "policy/{id}", "Reads an access policy", PolicyAsync);
        acl.Put(routes, "policy/{id}", "Creates or replaces an access policy", ApplyPolicyAsync);
        acl.Delete(routes, "policy/{id}", "Deletes an access policy", request => DeleteAsync(request, AccessObjectKind.Policy));
        acl.Get(routes, "roles", "Lists the roles that the caller may see", RolesAsync);
        acl.Put(routes, "role", "Creates a role", ApplyRoleAsync);
        acl.Get(routes, "role/{id}", "Reads a role", request => RoleAsync(request, state => state.Roles.GetValueOrDefault(request.Id)));
        acl.Get(routes, "role/name/{id}", "Reads a role by its name", request => RoleAsync(request, state => state.FindRoleByName(request.Id)));
        acl.Put(routes, "role/{id}", "Changes a role", ApplyRoleAsync);
        acl.Delete(routes, "role/{id}", "Deletes a role", request => DeleteAsync(request, AccessObjectKind.Role));
        acl.Get(routes, "tokens", "Lists the tokens", TokensAsync);
        acl.Get(routes, "token/self", "Reads the caller's own token", AfterRead(SelfAsync));
        acl.Put(routes, "token", "Creates a token", acl.ApplyTokenAsync);
        acl.Get(routes, "token/{id}", "Reads a token", TokenAsync);
        acl.Put(routes, "token/{id}", "Changes a token", acl.ApplyTokenAsync);
        acl.Delete(routes, "token/{id}", "Deletes a token", request => DeleteAsync(request, AccessObjectKind.Token));
        acl.Put(routes, "token/onetime", "Creates a one-time token for the caller's token", OneTimeAsync);
        acl.Put(routes, "token/onetime/exchange", "Exchanges a one-time token", ExchangeAsync);
        acl.Put(routes, "bootstrap", "Creates the first management token", acl.BootstrapAsync);
        acl.Get(routes, "missing", "Lists the rules that the token needs for the given permissions", AfterRead(ListMissingAsync));
        acl.Get(routes, "explain", "Explains whether a token may use a route", AfterRead(request => ExplainAsync(request, routes)));
        acl.Put(routes, "identity/client-introduction-token", "Creates an introduction token for a client", _ => throw new ApiException(501, "Clients join without an introduction token."));
    }

    private void Get(ApiRoutes routes, string path, string summary, ApiHandler handler) => routes.Get($"/v1/acl/{path}", summary, access.IfEnabled(handler));

    private void Put(ApiRoutes routes, string path, string summary, ApiHandler handler) => routes.Put($"/v1/acl/{path}", summary, access.IfEnabled(handler));

    private void Delete(ApiRoutes routes, string path, string summary, ApiHandler handler) => routes.Delete($"/v1/acl/{path}", summary, access.IfEnabled(handler));

    /// <summary>For answers about the caller, whose rights a read brings up to date.</summary>
    private static ApiHandler AfterRead(ApiHandler handler) => async request =>
    {
        await request.ReadOnceAsync();
        await handler(request);
    };

    private static AccessState StateOf(ApiRequest request) => request.Region.State.Operator.Access;

    private static IEnumerable<AccessPolicy> OwnPolicies(ApiRequest request)
    {
        var state = StateOf(request);
        return request.Caller.Rights.IsManagement ? state.Policies.Values
            : request.Caller.Token is { } token ? state.PoliciesOf(token).OrderBy(policy => policy.Name, StringComparer.Ordinal)
            : request.Caller.Workload is { } workload ? state.PoliciesOf(workload.Workload).OrderBy(policy => policy.Name, StringComparer.Ordinal)
            : state.Policies.TryGetValue(AccessPolicy.Anonymous, out var anonymous) ? [anonymous] : [];
    }

    private static async Task PoliciesAsync(ApiRequest request)
    {
        // All access objects share one index. While the bootstrap is their only change, the list of policies has never changed.
        var (_, index) = await request.ReadOperatorsAsync(s => s.Access.Policies.IsEmpty && s.Access.ModifyIndex == s.Access.BootstrapIndex ? 1 : s.Access.ModifyIndex);
        var policies = OwnPolicies(request).Where(policy => policy.Name.StartsWith(request.Query.Prefix, StringComparison.Ordinal)).Select(policy => AclMapping.ToModel(policy) with { Rules = null }).ToList();
        await request.WriteJsonAsync(policies, index);
    }

    private static Task SelfPoliciesAsync(ApiRequest request) => request.WriteJsonAsync(OwnPolicies(request).Select(AclMapping.ToModel).ToList(), StateOf(request).ModifyIndex);

    private static async Task PolicyAsync(ApiRequest request)
    {
        await request.ReadOperatorsAsync(s => s.Access.Policies.GetValueOrDefault(request.Id)?.ModifyIndex ?? s.Access.ModifyIndex);

        // Whether a policy exists is nobody's business but its holders'.
        var policy = OwnPolicies(request).FirstOrDefault(policy => policy.Name == request.Id)
            ?? throw (request.Caller.Rights.IsManagement ? ApiException.NotFound("ACL policy not found") : ApiException.Denied(request.Caller, Requirement.Management));
        await request.WriteJsonAsync(AclMapping.ToModel(policy), policy.ModifyIndex);
    }

    private static async Task ApplyPolicyAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<AclPolicyModel>(request.Options.MaxBodyBytes, "an access policy");
        Same(request, "policy name", body.Name);
        var parsed = PolicyFile.Parse(body.Rules ?? "", "policy");
        if (parsed.Rules is not { } rules)
            throw ApiException.BadRequest($"Failed to parse ACL Policy: {string.Join("\n", parsed.Diagnostics.Select(d => d.Render(body.Rules, colour: false)))}");
        var accepted = await request.SendAsync<CommandAccepted>(new ApplyAccessPolicy(request.NewCommand(), new AccessPolicy
        {
            Name = request.Id,
            Description = body.Description ?? "",
            Text = body.Rules ?? "",
            Rules = rules,
            Workload = body.JobAcl is { } job ? new PolicyWorkload(job.Namespace ?? "", job.JobId ?? "", job.Group ?? "", job.Task ?? "") : null,
        }));
        request.SetIndex(accepted.Index);
    }

    private static async Task DeleteAsync(ApiRequest request, AccessObjectKind kind)
    {
        if (kind == AccessObjectKind.Token && StateOf(request).FindAccessor(request.Id) is { IsGlobal: true }) RegionForwarding.LeaveToAuthoritative(request);
        var command = new DeleteAccessObject(request.NewCommand(), kind, request.Id);

        // As in Nomad, only policies may be gone already.
        if (kind == AccessObjectKind.Policy) await request.DeleteAsync(command);
        else request.SetIndex((await request.SendAsync<CommandAccepted>(command)).Index);
    }

    private static async Task RolesAsync(ApiRequest request)
    {
        var (_, index) = await request.ReadOperatorsAsync(s => s.Access.ModifyIndex);
        var roles = StateOf(request).Roles.Values.Where(role => MaySee(request, role) && role.Id.StartsWith(request.Query.Prefix, StringComparison.Ordinal)).Select(AclMapping.ToModel).ToList();
        await request.WriteJsonAsync(roles, index);
    }

    private static async Task RoleAsync(ApiRequest request, Func<AccessState, AccessRole?> find)
    {
        var (state, index) = await request.ReadOperatorsAsync(s => find(s.Access)?.ModifyIndex ?? s.Access.ModifyIndex);
        await request.WriteJsonAsync(
            find(state.Access) is { } role && MaySee(request, role)
                ? AclMapping.ToModel(role)
                : throw (request.Caller.Rights.IsManagement ? ApiException.NotFound("ACL role not found") : ApiException.Denied(request.Caller, Requirement.Management)),
            index);
    }

    private static bool MaySee(ApiRequest request, AccessRole role) => request.Caller.Rights.IsManagement || request.Caller.Token?.Roles.Contains(role.Id) == true;

    private static async Task ApplyRoleAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<AclRoleModel>(request.Options.MaxBodyBytes, "a role");
        Same(request, "role ID", body.Id);
        if (request.Id.Length > 0 && !StateOf(request).Roles.ContainsKey(request.Id)) throw ApiException.NotFound("ACL role not found");
        var role = new AccessRole
        {
            Id = request.Id.Length > 0 ? request.Id : Guid.NewGuid().ToString("D"),
            Name = body.Name ?? "",
            Description = body.Description ?? "",
            Policies = [.. (body.Policies ?? []).Select(policy => policy.Name ?? "").Distinct(StringComparer.Ordinal)],
        };
        var accepted = await request.SendAsync<CommandAccepted>(new ApplyAccessRole(request.NewCommand(), role));
        await request.WriteJsonAsync(AclMapping.ToModel(StateOf(request).Roles.GetValueOrDefault(role.Id) ?? role), accepted.Index);
    }

    private static async Task TokensAsync(ApiRequest request)
    {
        var (operators, index) = await request.ReadOperatorsAsync(s => s.Access.ModifyIndex);
        var state = operators.Access;
        var global = request.Flag("global");
        var tokens = state.Tokens.Values.Where(token => token.AccessorId.StartsWith(request.Query.Prefix, StringComparison.Ordinal) && (!global || token.IsGlobal));
        await request.WriteListAsync(index, ItemFilter.Wanted(tokens, request.Query.Filter, token => AclMapping.ToModel(state, token)), ListOrders.Tokens, token => AclMapping.ToModel(state, token));
    }

    private static Task SelfAsync(ApiRequest request) => request.Caller.Token is { } token
        ? request.WriteJsonAsync(AclMapping.ToModel(StateOf(request), token, RequestAccess.SecretOf(request.Http.Request)), token.ModifyIndex)
        : request.Caller.Workload is { } workload ? request.WriteJsonAsync(new AclTokenModel
        {
            AccessorId = workload.AllocationId.ToString(),
            SecretId = "",
            Name = request.Caller.Name,
            Type = AclMapping.Client,
            Policies = [.. OwnPolicies(request).Select(policy => policy.Name)],
            ExpirationTime = workload.ExpiresAt,
        })
        : request.WriteJsonAsync(new AclTokenModel { AccessorId = AccessPolicy.Anonymous, SecretId = "", Name = "Anonymous Token", Type = AclMapping.Client, Policies = [AccessPolicy.Anonymous] });

    private static async Task TokenAsync(ApiRequest request)
    {
        var isOwn = request.Caller.Token?.AccessorId == request.Id;
        var (state, index) = await request.ReadOperatorsAsync(s => s.Access.FindAccessor(request.Id)?.ModifyIndex ?? s.Access.ModifyIndex);
        var token = state.Access.FindAccessor(request.Id) ?? throw ApiException.NotFound("ACL token not found");
        await request.WriteJsonAsync(AclMapping.ToModel(state.Access, token, isOwn ? RequestAccess.SecretOf(request.Http.Request) : TokenSecrets.Open(request, token)), index);
    }

    private async Task ApplyTokenAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<AclTokenModel>(request.Options.MaxBodyBytes, "a token");
        Same(request, "accessor ID", body.AccessorId);
        var state = StateOf(request);
        var accessor = request.Id.Length > 0 ? request.Id : body.AccessorId ?? "";
        var known = accessor.Length == 0 ? null : state.FindAccessor(accessor);
        if (body.Global || known is { IsGlobal: true }) RegionForwarding.LeaveToAuthoritative(request);
        if (accessor.Length > 0 && known is null && string.IsNullOrEmpty(body.SecretId)) throw ApiException.NotFound("ACL token not found");

        if (known is not null && ((body.ExpirationTtl != TimeSpan.Zero && body.ExpirationTtl != AclMapping.TtlOf(known)) || (body.ExpirationTime is { } expires && expires != known.ExpiresAt))) throw ApiException.BadRequest("cannot update expiration TTL");

        // A deleted token can be restored with both of its IDs.
        var secret = known is not null ? null : body.SecretId is { Length: > 0 } restored ? Uuid(restored) : Guid.NewGuid().ToString("D");
        var now = request.Time.GetUtcNow();
        var token = new AccessToken
        {
            AccessorId = accessor.Length > 0 ? accessor : Guid.NewGuid().ToString("D"),
            SecretHash = known?.SecretHash ?? AccessState.HashOf(secret!),
            Name = body.Name ?? "",
            IsManagement = body.Type switch
            {
                AclMapping.Management => true,
                AclMapping.Client => false,
                null or "" when known is not null => known.IsManagement,
                var other => throw ApiException.BadRequest($"token type must be client or management, found \"{other}\""),
            },
            Policies = [.. (body.Policies ?? []).Distinct(StringComparer.Ordinal)],
            Roles = [.. (body.Roles ?? []).Select(role => RoleOf(state, role)).Distinct(StringComparer.Ordinal)],
            IsGlobal = body.Global,
            CreatedAt = known?.CreatedAt ?? now,
            ExpiresAt = known is null ? ExpirationOf(body, now) : known.ExpiresAt,
        };
        await WriteAppliedAsync(request, new ApplyAccessToken(request.NewCommand(), token), secret);
    }

    /// <summary>Stores a token and answers with it.</summary>
    /// <param name="secret">Its secret, if it is new.</param>
    public static async Task WriteAppliedAsync(ApiRequest request, ApplyAccessToken command, string? secret)
    {
        if (secret is not null) command = command with { Token = TokenSecrets.Seal(request, command.Token, secret) };
        var accepted = (CommandAccepted)await request.SendAuthorizedAsync(command);
        var token = StateOf(request).FindAccessor(command.Token.AccessorId) ?? command.Token;
        await request.WriteJsonAsync(AclMapping.ToModel(StateOf(request), token, secret ?? TokenSecrets.Open(request, token)), accepted.Index);
    }

    private DateTimeOffset? ExpirationOf(AclTokenModel body, DateTimeOffset now)
    {
        var expires = body.ExpirationTime ?? (body.ExpirationTtl == TimeSpan.Zero ? null : now + body.ExpirationTtl);
        var (least, most) = (access.Options.MinTokenTtl, access.Options.MaxTokenTtl);
        return expires is null || (expires - now >= least && expires - now <= most)
            ? expires
            : throw ApiException.BadRequest(string.Create(CultureInfo.InvariantCulture, $"a token must expire after {least} to {most}, found {expires - now}"));
    }

    private static string RoleOf(AccessState state, AclRoleLinkModel role) => role.Id is { Length: > 0 } id ? id
        : state.FindRoleByName(role.Name ?? "")?.Id ?? throw ApiException.BadRequest($"cannot find role {role.Name}");

    private static string Uuid(string secret) => Guid.TryParseExact(secret, "D", out var id) ? id.ToString("D") : throw ApiException.BadRequest("invalid acl token");

    private async Task BootstrapAsync(ApiRequest request)
    {
        var body = await request.ReadOptionalJsonAsync<AclBootstrapRequest>(request.Options.MaxBodyBytes, "a bootstrap request");
        var secret = body.BootstrapSecret is { Length: > 0 } chosen ? Uuid(chosen) : Guid.NewGuid().ToString("D");
        var reset = Path.Combine(request.Options.DataDir, "server", "acl-bootstrap-reset");
        var index = request.Options.DataDir.Length > 0 && File.Exists(reset) && ulong.TryParse((await File.ReadAllTextAsync(reset, request.Aborted)).Trim(), CultureInfo.InvariantCulture, out var written) ? written : 0;
        var isReset = index > 0;
        if (!isReset && access.Options.FirstTokenHash is { } first)
        {
            // Its holder may have a second one, as if there were no first.
            var known = StateOf(request);
            if (known.BootstrapIndex == 0 && AccessState.HashOf(RequestAccess.SecretOf(request.Http.Request) ?? "") != first)
                throw ApiException.BadRequest("The servers of this region create its first management token, for the administrators of their machines (acl.token-file)");
            if (request.Caller.Token?.SecretHash == first) index = known.BootstrapIndex;
        }

        var token = new AccessToken
        {
            AccessorId = Guid.NewGuid().ToString("D"),
            SecretHash = AccessState.HashOf(secret),
            Name = "Bootstrap Token",
            IsManagement = true,
            IsGlobal = true,
            CreatedAt = request.Time.GetUtcNow(),
        };
        await WriteAppliedAsync(request, new ApplyAccessToken(request.NewCommand(), token) { IsBootstrap = true, ResetIndex = index }, secret);
        if (isReset) File.Delete(reset);
    }

    private static async Task OneTimeAsync(ApiRequest request)
    {
        if (request.Caller.Token is not { } token || RequestAccess.SecretOf(request.Http.Request) is not { } secret) throw ApiException.Denied(request.Caller);
        var oneTime = Guid.NewGuid().ToString("D");
        var expires = request.Time.GetUtcNow() + OneTimeLife;
        var added = new OneTimeToken(AccessState.HashOf(oneTime), token.AccessorId, OneTimeSecret.Seal(oneTime, secret), expires);
        var accepted = (CommandAccepted)await request.SendAuthorizedAsync(new AddOneTimeToken(request.NewCommand(), added));
        await request.WriteJsonAsync(new OneTimeTokenResponse(new OneTimeTokenModel(oneTime, token.AccessorId, expires)), accepted.Index);
    }

    private static async Task ExchangeAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<OneTimeTokenExchangeRequest>(request.Options.MaxBodyBytes, "a one-time token");
        var (token, secret) = await ExchangeAsync(request, body.OneTimeSecretId ?? "");
        await request.WriteJsonAsync(new OneTimeTokenExchangeResponse(AclMapping.ToModel(StateOf(request), token, secret)), token.ModifyIndex);
    }

    /// <summary>Uses up a one-time token.</summary>
    /// <returns>The token that it stands for, with its secret.</returns>
    /// <exception cref="ApiException">It is unknown, used or too old: 403.</exception>
    public static async Task<(AccessToken Token, string Secret)> ExchangeAsync(ApiRequest request, string oneTimeSecret)
    {
        var hash = AccessState.HashOf(oneTimeSecret);
        var state = (await request.ReadOnceAsync()).Operator.Access;
        if (!state.OneTimeTokens.TryGetValue(hash, out var oneTime) || state.FindAccessor(oneTime.AccessorId) is not { } token || token.ExpiresAt <= request.Time.GetUtcNow())
            throw ApiException.Denied(null);
        try
        {
            await request.SendAuthorizedAsync(new DeleteAccessObject(request.NewCommand(), AccessObjectKind.OneTimeToken, hash));
            return (token, OneTimeSecret.Open(oneTimeSecret, oneTime.SealedSecret));
        }
        catch (ApiException e) when (e.Status == 404)
        {
            // Another caller was faster, or it is too old.
            throw ApiException.Denied(null);
        }
    }

    private static async Task ExplainAsync(ApiRequest request, ApiRoutes routes)
    {
        var state = StateOf(request);
        var named = request.Parameter("token");
        var isOwn = named.Length == 0 || named == (request.Caller.Token?.AccessorId ?? AccessPolicy.Anonymous);
        if (!isOwn) request.Demand(Requirement.Management);
        var caller = named.Length == 0 ? request.Caller
            : named == AccessPolicy.Anonymous ? new Caller(null, state.AnonymousRights)
            : state.FindAccessor(named) is { } found ? new Caller(found, state.RightsOf(found))
            : request.Region.State.FindJob(new JobId(request.Query.Namespace, named)) is not null ? CallerOf(state, new PolicyWorkload(request.Query.Namespace, named, "", ""))
            : throw ApiException.NotFound($"there is no ACL token and, in namespace \"{request.Query.Namespace}\", no job \"{named}\"");

        var (method, path) = (request.Parameter("method").ToUpperInvariant(), request.Parameter("path"));
        if (!path.StartsWith('/')) throw ApiException.BadRequest("must provide method and path: /v1/acl/explain?method=GET&path=/v1/jobs");
        var (route, requirement) = routes.RequirementOf(method, path, request, caller) ?? throw ApiException.NotFound($"no such route: {method} {path}");
        var allowed = requirement.IsMetBy(caller.Rights);
        await request.WriteJsonAsync(new AclExplanation(allowed, named.Length == 0 ? request.Caller.Id : named, route, requirement.ToString(), requirement.ExplainDecision(caller.Rights), allowed ? "" : requirement.Suggestion));
    }

    private static Task ListMissingAsync(ApiRequest request)
    {
        var missing = request.Http.Request.Query["right"].Select(ParseRight).Where(right => !right.IsMetBy(request.Caller.Rights)).ToList();

        // A caller without a token needs one, not rules.
        if (missing.Count > 0 && request.Caller.Id == AccessPolicy.Anonymous) throw ApiException.Denied(null);
        return request.WriteJsonAsync(missing.ConvertAll(right => right.Suggestion));
    }

    private static Requirement ParseRight(string? text) =>
        text?.Split(':', 3) is [var kind, var capabilities, var name]
        && capabilities.Split(',').All(capability => Capabilities.Of(kind).Contains(capability) || Capabilities.LevelsWith(kind, capability).Any())
        && (kind == AccessKinds.Variable) == name.Contains('\0')
            ? new Requirement(kind, name, capabilities.Split(','))
            : throw ApiException.BadRequest($"right must be kind:capabilities:name, such as namespace:submit-job:default, found \"{text}\"");

    // The tasks of a job, as far as they have the same rights.
    private static Caller CallerOf(AccessState state, PolicyWorkload job) => new(null, state.RightsOf(job)) { Workload = new WorkloadClaims(job, default, null) };

    /// <summary>Requires that path and body name the same object.</summary>
    /// <exception cref="ApiException">They do not.</exception>
    public static void Same(ApiRequest request, string what, string? named)
    {
        if (request.Id.Length > 0 && !string.IsNullOrEmpty(named) && named != request.Id)
            throw ApiException.BadRequest($"ACL {what} does not match: the path names \"{request.Id}\", the body \"{named}\"");
    }
}
