using System.Net;
using System.Text.Json;
using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

/// <summary>A right in a namespace or another part of the region. One of the capabilities is enough.</summary>
public sealed record Right(string Kind, string Name, IReadOnlyList<string> AnyOf);

/// <summary>The tasks that get a policy without a token. "" means all groups or all tasks.</summary>
public sealed record PolicyWorkload(string Namespace, string JobId, string Group, string Task);

public sealed record PolicyRequest(string Name, string Description, string Rules, PolicyWorkload? Workload = null) : ObjectRequest
{
    internal override void WriteMembers(Utf8JsonWriter json)
    {
        json.Add("Name", Name).Add("Description", Description).Add("Rules", Rules);
        if (Workload is { } job)
            json.AddObject("JobACL", acl => acl.Add("Namespace", job.Namespace).Add("JobID", job.JobId).Add("Group", job.Group).Add("Task", job.Task));
    }
}

/// <param name="Id">Null: the role is new.</param>
public sealed record RoleRequest(string? Id, string Name, string Description, IEnumerable<string> Policies) : ObjectRequest
{
    internal override void WriteMembers(Utf8JsonWriter json) =>
        json.Add("ID", Id).Add("Name", Name).Add("Description", Description).AddLinks("Policies", Policies.Select(policy => ("Name", policy)));
}

/// <param name="Type">"client" or "management".</param>
public sealed record TokenRequest(string Name, string Type, IEnumerable<string> Policies) : ObjectRequest
{
    /// <summary>Null: the token is new.</summary>
    public string? AccessorId { get; init; }

    public bool? IsGlobal { get; init; }

    public TimeSpan? Lifetime { get; init; }

    public IEnumerable<string>? RoleIds { get; init; }

    public IEnumerable<string>? RoleNames { get; init; }

    internal override void WriteMembers(Utf8JsonWriter json)
    {
        json.Add("AccessorID", AccessorId).Add("Name", Name).Add("Type", Type).Add("Global", IsGlobal).Add("ExpirationTTL", Lifetime).Add("Policies", Policies);
        if ((RoleIds ?? RoleNames) is not null)
            json.AddLinks("Roles", [.. (RoleIds ?? []).Select(id => ("ID", id)), .. (RoleNames ?? []).Select(name => ("Name", name))]);
    }
}

public sealed record AuthMethodRequest(
    string Name, string Type, string MaxTokenTtl, string TokenLocality, string TokenNameFormat, bool IsDefault, JsonElement Config) : ObjectRequest
{
    internal override void WriteMembers(Utf8JsonWriter json) => json
        .Add("Name", Name)
        .Add("Type", Type)
        .Add("MaxTokenTTL", MaxTokenTtl)
        .Add("TokenLocality", TokenLocality)
        .Add("TokenNameFormat", TokenNameFormat)
        .Add("Default", IsDefault)
        .Add("Config", Config);
}

public sealed record BindingRuleRequest(string Description, string AuthMethod, string Selector, string BindType, string BindName) : ObjectRequest
{
    internal override void WriteMembers(Utf8JsonWriter json) =>
        json.Add("Description", Description).Add("AuthMethod", AuthMethod).Add("Selector", Selector).Add("BindType", BindType).Add("BindName", BindName);
}

/// <summary>One attempt to sign in with a browser.</summary>
public sealed record OidcAttempt(string AuthMethod, string RedirectUri, string Nonce)
{
    internal Utf8JsonWriter WriteMembers(Utf8JsonWriter json) =>
        json.Add("AuthMethodName", AuthMethod).Add("RedirectURI", RedirectUri).Add("ClientNonce", Nonce);
}

public sealed class AccessOperations(RegionClient client) : ApiArea(client)
{
    /// <summary>Keeps the URL below the limit of the agent.</summary>
    private const int RightsPerRequest = 20;

    public ObjectOperations<ApiPolicy, PolicyRequest> Policies => new(Client, "acl/policy", "acl/policies");

    public ObjectOperations<ApiRole, RoleRequest> Roles => new(Client, "acl/role");

    public ObjectOperations<ApiToken, TokenRequest> Tokens => new(Client, "acl/token");

    public ObjectOperations<ApiAuthMethod, AuthMethodRequest> AuthMethods => new(Client, "acl/auth-method");

    public ObjectOperations<ApiBindingRule, BindingRuleRequest> BindingRules => new(Client, "acl/binding-rule");

    public Task<ApiToken> GetOwnTokenAsync(CancellationToken cancellation) => Get("/v1/acl/token/self").ReadAsync<ApiToken>(cancellation);

    public Task<ApiList<ApiPolicy>> ListOwnPoliciesAsync(CancellationToken cancellation) => Get("/v1/acl/policy/self").ListAsync<ApiPolicy>(cancellation);

    public Task<ApiRole> GetRoleByNameAsync(string name, CancellationToken cancellation) => Get($"/v1/acl/role/name/{name}").ReadAsync<ApiRole>(cancellation);

    /// <summary>Creates the first management token.</summary>
    /// <param name="secret">Null: a random one.</param>
    public Task<ApiToken> BootstrapAsync(string? secret, CancellationToken cancellation) =>
        Put("/v1/acl/bootstrap").Members(json => json.Add("BootstrapSecret", secret)).ReadAsync<ApiToken>(cancellation);

    /// <summary>A secret that a browser can exchange once for the token of this client.</summary>
    public async Task<ApiOneTimeToken> CreateOneTimeTokenAsync(CancellationToken cancellation) =>
        (await Put("/v1/acl/token/onetime").NoMembers().ReadAsync<ApiSignIn>(cancellation).ConfigureAwait(false)).OneTimeToken!;

    public Task<ApiToken> SignInAsync(string authMethod, string jwt, CancellationToken cancellation) =>
        Put("/v1/acl/login").Members(json => json.Add("AuthMethodName", authMethod).Add("LoginToken", jwt)).ReadAsync<ApiToken>(cancellation);

    public Task<ApiSignIn> BeginSignInAsync(OidcAttempt attempt, CancellationToken cancellation) =>
        Put("/v1/acl/oidc/auth-url").Members(json => attempt.WriteMembers(json)).ReadAsync<ApiSignIn>(cancellation);

    public Task<ApiToken> CompleteSignInAsync(OidcAttempt attempt, string state, string code, CancellationToken cancellation) =>
        Put("/v1/acl/oidc/complete-auth").Members(json => attempt.WriteMembers(json).Add("State", state).Add("Code", code)).ReadAsync<ApiToken>(cancellation);

    /// <summary>Whether a caller may send a request.</summary>
    /// <param name="caller">An accessor ID, a job or "anonymous"; null: the token of this client.</param>
    public Task<ApiAccessExplanation> ExplainAsync(string? caller, string method, string path, CancellationToken cancellation) =>
        Get("/v1/acl/explain").With("token", caller).With("method", method).With("path", path).ReadAsync<ApiAccessExplanation>(cancellation);

    /// <summary>The rules that a policy of the token needs for these rights. None if the server is one of Nomad, or has no access control.</summary>
    public async Task<IReadOnlyList<string>> ListMissingRulesAsync(IEnumerable<Right> rights, CancellationToken cancellation)
    {
        List<string> rules = [];
        try
        {
            foreach (var some in rights.Select(right => $"{right.Kind}:{string.Join(',', right.AnyOf)}:{right.Name}").Distinct().Chunk(RightsPerRequest))
                rules.AddRange(await Get("/v1/acl/missing").With("right", some).ListTextsAsync(cancellation).ConfigureAwait(false));
        }
        catch (ApiException e) when (e.IsNotFound || e.Status == HttpStatusCode.BadRequest)
        {
            // The server cannot tell.
        }

        return rules;
    }
}
