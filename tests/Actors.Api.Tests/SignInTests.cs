using System.Net;
using System.Text;
using System.Text.Json;
using System.Web;
using Actors.Api.Tests.Hosting;
using Actors.Server.Access;
using Actors.Server.Variables;
using Actors.Testing.Tiers;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Tests;

/// <summary>Signing in with accounts of other systems.</summary>
[Needs(Need.Time)]
public sealed class SignInTests : IAsyncLifetime
{
    private const string Redirect = "http://localhost:4649/oidc/callback";
    private const string Nonce = "a nonce that nobody guesses";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly HttpClient _browser = new(new SocketsHttpHandler { AllowAutoRedirect = false });
    private OidcProvider _provider = null!;
    private ApiHost _api = null!;
    private string _management = "";

    public async Task InitializeAsync()
    {
        _provider = await OidcProvider.StartAsync();
        _api = await ApiHost.StartAsync(
            services: services => services.AddSingleton(new KeyringOptions { MasterKeyFile = Path.Combine(_folder.FullName, "master-key") }),
            access: new AccessOptions { Enabled = true });
        _management = (await _api.PutJsonAsync("/v1/acl/bootstrap", "")).GetProperty("SecretID").GetString()!;
        await ManageAsync("PUT", "/v1/acl/policy/operators", """{"Name": "operators", "Rules": "node { policy = \"read\" }"}""");
        await ManageAsync("PUT", "/v1/acl/auth-method", JsonSerializer.Serialize(new
        {
            Name = "company",
            Type = "OIDC",
            TokenLocality = "global",
            MaxTokenTTL = "1h",
            Default = true,
            TokenNameFormat = "${auth_method_name}-${value.user}",
            Config = new
            {
                OIDCDiscoveryURL = _provider.Url,
                OIDCClientID = OidcProvider.ClientId,
                OIDCClientSecret = OidcProvider.ClientSecret,
                AllowedRedirectURIs = new[] { Redirect },
                ClaimMappings = new Dictionary<string, string> { ["email"] = "user" },
                ListClaimMappings = new Dictionary<string, string> { ["groups"] = "groups" },
            },
        }));
        await ManageAsync("PUT", "/v1/acl/auth-method", JsonSerializer.Serialize(new
        {
            Name = "pipeline",
            Type = "JWT",
            TokenLocality = "local",
            MaxTokenTTL = "10m",
            Config = new { JWKSURL = $"{_provider.Url}/keys", BoundAudiences = new[] { "deploy" }, BoundIssuer = new[] { _provider.Url }, ListClaimMappings = new Dictionary<string, string> { ["groups"] = "groups" } },
        }));
        foreach (var method in (string[])["company", "pipeline"])
            await ManageAsync("PUT", "/v1/acl/binding-rule", JsonSerializer.Serialize(new { AuthMethod = method, Selector = "\"ops\" in list.groups", BindType = "policy", BindName = "operators" }));
    }

    public async Task DisposeAsync()
    {
        _browser.Dispose();
        await _api.DisposeAsync();
        await _provider.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private async Task<JsonElement> ManageAsync(string method, string path, string? body = null)
    {
        var (status, text) = await SendAsync(_management, method, path, body);
        Assert.True(status == HttpStatusCode.OK, $"{path}: {status} {text}");
        return text.Length == 0 ? default : JsonDocument.Parse(text).RootElement;
    }

    private async Task<(HttpStatusCode Status, string Text)> SendAsync(string? token, string method, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json") };
        if (token is not null) request.Headers.Add("X-Nomad-Token", token);
        using var response = await _api.Http.SendAsync(request);
        Assert.True(_api.Errors.Lines.Count == 0, string.Join("\n", _api.Errors.Lines));
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private Task<(HttpStatusCode Status, string Text)> LoginAsync(string jwt) =>
        SendAsync(null, "PUT", "/v1/acl/login", JsonSerializer.Serialize(new { AuthMethodName = "pipeline", LoginToken = jwt }));

    /// <summary>Follows the browser to the provider and back.</summary>
    private async Task<(string State, string Code)> UseBrowserAsync()
    {
        var (status, text) = await SendAsync(null, "PUT", "/v1/acl/oidc/auth-url", JsonSerializer.Serialize(new { AuthMethodName = "company", RedirectURI = Redirect, ClientNonce = Nonce }));
        Assert.True(status == HttpStatusCode.OK, text);
        using var response = await _browser.GetAsync(JsonDocument.Parse(text).RootElement.GetProperty("AuthURL").GetString());
        Assert.Equal(HttpStatusCode.Redirect, response.StatusCode);
        var query = HttpUtility.ParseQueryString(response.Headers.Location!.Query);
        return (query["state"]!, query["code"]!);
    }

    private Task<(HttpStatusCode Status, string Text)> CompleteAsync(string state, string code, string nonce = Nonce) =>
        SendAsync(null, "PUT", "/v1/acl/oidc/complete-auth", JsonSerializer.Serialize(new { AuthMethodName = "company", RedirectURI = Redirect, ClientNonce = nonce, State = state, Code = code }));

    [Fact]
    public async Task Somebody_signs_in_with_a_browser_and_gets_what_the_rules_grant()
    {
        var (state, code) = await UseBrowserAsync();
        var (status, text) = await CompleteAsync(state, code);

        Assert.True(status == HttpStatusCode.OK, text);
        var token = JsonDocument.Parse(text).RootElement;
        Assert.Equal("company-alice@example.com", token.GetProperty("Name").GetString());
        Assert.Equal(FixedTime.Now.AddHours(1), token.GetProperty("ExpirationTime").GetDateTimeOffset());
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(token.GetProperty("SecretID").GetString(), "GET", "/v1/nodes")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync(token.GetProperty("SecretID").GetString(), "GET", "/v1/jobs")).Status);
    }

    [Fact]
    public async Task A_provider_may_want_the_secret_in_the_form()
    {
        _provider.AuthenticationMethods = ["private_key_jwt", "client_secret_post"];

        var (state, code) = await UseBrowserAsync();

        Assert.Equal(HttpStatusCode.OK, (await CompleteAsync(state, code)).Status);
    }

    [Fact]
    public async Task A_new_key_of_the_provider_counts_at_once_and_unknown_keys_do_not_flood_it()
    {
        Assert.Equal(HttpStatusCode.OK, (await LoginAsync(_provider.Sign("deploy"))).Status);
        _provider.ChangeKey();
        Assert.Equal(HttpStatusCode.OK, (await LoginAsync(_provider.Sign("deploy"))).Status);

        var read = _provider.KeysRead;
        _provider.ChangeKey();
        var forged = _provider.Sign("deploy");
        _provider.ChangeKey();
        for (var i = 0; i < 5; i++) Assert.Equal(HttpStatusCode.Unauthorized, (await LoginAsync(forged)).Status);

        Assert.InRange(_provider.KeysRead, read, read + 1);
    }

    [Fact]
    public async Task A_code_or_state_of_another_attempt_is_rejected()
    {
        var (state, code) = await UseBrowserAsync();

        Assert.Equal(HttpStatusCode.Unauthorized, (await CompleteAsync("another state", code)).Status);
        Assert.Equal(HttpStatusCode.Unauthorized, (await CompleteAsync(state, code, "another nonce that fits")).Status);
        Assert.Equal(HttpStatusCode.Unauthorized, (await CompleteAsync(state, "another code")).Status);
        Assert.Equal(HttpStatusCode.OK, (await CompleteAsync(state, code)).Status);
        Assert.Equal(HttpStatusCode.Unauthorized, (await CompleteAsync(state, code)).Status);
    }

    [Fact]
    public async Task The_browser_is_sent_to_known_addresses_only()
    {
        var (status, text) = await SendAsync(null, "PUT", "/v1/acl/oidc/auth-url", JsonSerializer.Serialize(new { AuthMethodName = "company", RedirectURI = "https://evil.example.com/oidc/callback", ClientNonce = Nonce }));

        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains("AllowedRedirectURIs", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_signs_in_with_a_token_for_it()
    {
        var (status, text) = await LoginAsync(_provider.Sign("deploy"));
        Assert.True(status == HttpStatusCode.OK, text);
        Assert.Equal("JWT-pipeline", JsonDocument.Parse(text).RootElement.GetProperty("Name").GetString());

        foreach (var wrong in (string[])[_provider.Sign("other"), _provider.Sign("deploy", now: FixedTime.Now.AddMinutes(-6)), _provider.Sign("deploy", now: FixedTime.Now.AddMinutes(6)), _provider.Sign("deploy")[..^4] + "AAAA", "a.b.c", "text", ""])
            Assert.Equal(HttpStatusCode.Unauthorized, (await LoginAsync(wrong)).Status);
    }

    [Fact]
    public async Task Whom_no_rule_knows_gets_nothing()
    {
        _provider.Groups = ["sales"];

        Assert.Equal((HttpStatusCode.BadRequest, "no role or policy bindings matched"), await LoginAsync(_provider.Sign("deploy")));
    }

    [Fact]
    public async Task The_secret_of_the_client_is_stored_encrypted_and_never_shown()
    {
        var method = await ManageAsync("GET", "/v1/acl/auth-method/company");

        Assert.Equal("redacted", method.GetProperty("Config").GetProperty("OIDCClientSecret").GetString());
        Assert.DoesNotContain(OidcProvider.ClientSecret, JsonSerializer.Serialize(_api.Region.State.Operator.Access), StringComparison.Ordinal);

        // What reads back can be written again.
        await ManageAsync("PUT", "/v1/acl/auth-method/company", method.GetRawText());
        var (state, code) = await UseBrowserAsync();
        Assert.Equal(HttpStatusCode.OK, (await CompleteAsync(state, code)).Status);
    }
}
