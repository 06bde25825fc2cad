using System.Net;
using System.Text;
using System.Text.Json;
using Actors.Api.Tests.Hosting;
using Actors.Server.Access;
using Actors.Server.Variables;
using Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Tests;

/// <summary>Access control as Terraform and Nomad's command line manage it.</summary>
public sealed class TokenSecretTests : IAsyncLifetime
{
    private const string Client = """{"Name": "ci", "Type": "client", "Policies": ["readers"]}""";

    private readonly TemporaryFolder _folder = new("secrets-");
    private ApiHost _api = null!;
    private string _management = "";

    public async Task InitializeAsync()
    {
        _api = await ApiHost.StartAsync(access: new AccessOptions { Enabled = true }, services: services => services.AddSingleton(new KeyringOptions { MasterKeyFile = _folder.At("master-key") }));
        _management = (await _api.PutJsonAsync("/v1/acl/bootstrap", "")).GetProperty("SecretID").GetString()!;
        await SendAsync("PUT", "/v1/acl/policy/readers", """{"Name": "readers", "Rules": "namespace \"default\" { policy = \"read\" }"}""");
    }

    public async Task DisposeAsync()
    {
        await _api.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_repeated_creation_answers_with_a_token_that_is_stored()
    {
        await ReadAsync("PUT", "/v1/acl/token?idempotency_token=abc", Client);

        var second = await ReadAsync("PUT", "/v1/acl/token?idempotency_token=abc", Client);

        var stored = await ReadAsync("GET", $"/v1/acl/token/{second.GetProperty("AccessorID").GetString()}");
        Assert.Equal(second.GetProperty("SecretID").GetString(), stored.GetProperty("SecretID").GetString());
    }

    [Fact]
    public async Task A_management_token_reads_the_secret_of_another_token()
    {
        var created = await ReadAsync("PUT", "/v1/acl/token", Client);
        var (path, secret) = ($"/v1/acl/token/{created.GetProperty("AccessorID").GetString()}", created.GetProperty("SecretID").GetString()!);

        Assert.Equal(secret, (await ReadAsync("GET", path)).GetProperty("SecretID").GetString());
        Assert.Equal(secret, (await ReadAsync("PUT", path, Client.Replace("\"ci\"", "\"cd\"", StringComparison.Ordinal))).GetProperty("SecretID").GetString());
        Assert.Equal(("cd", secret), ((await ReadAsync("GET", path)) is var read ? read.GetProperty("Name").GetString() : null, read.GetProperty("SecretID").GetString()));

        // What the region stores and lists does not contain it.
        Assert.DoesNotContain(secret, (await SendAsync("GET", "/v1/acl/tokens")).Text, StringComparison.Ordinal);
        Assert.DoesNotContain(secret, JsonSerializer.Serialize(_api.Region.State.Operator.Access.Tokens.Values), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync("GET", "/v1/acl/tokens", token: secret)).Status);
    }

    [Fact]
    public async Task The_expiration_of_a_token_cannot_be_changed()
    {
        var created = await ReadAsync("PUT", "/v1/acl/token", Client.Replace("}", ", \"ExpirationTTL\": \"1h\"}", StringComparison.Ordinal));
        var path = $"/v1/acl/token/{created.GetProperty("AccessorID").GetString()}";

        Assert.Equal((HttpStatusCode.BadRequest, "cannot update expiration TTL"), await SendAsync("PUT", path, Client.Replace("}", ", \"ExpirationTTL\": \"2h\"}", StringComparison.Ordinal)));

        // Tools send back what they have read.
        Assert.Equal("1h0m0s", created.GetProperty("ExpirationTTL").GetString());
        var same = Client.Replace("}", $", \"ExpirationTTL\": \"1h\", \"ExpirationTime\": \"{created.GetProperty("ExpirationTime").GetString()}\"}}", StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await SendAsync("PUT", path, same)).Status);
    }

    [Fact]
    public async Task Tokens_are_paged_and_filtered()
    {
        await ReadAsync("PUT", "/v1/acl/token", Client);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/acl/tokens?per_page=1") { Headers = { { "X-Nomad-Token", _management } } };
        using var page = await _api.Http.SendAsync(request);

        Assert.Equal(1, JsonDocument.Parse(await page.Content.ReadAsStringAsync()).RootElement.GetArrayLength());
        Assert.Equal("ci", Assert.Single((await ReadAsync("GET", $"/v1/acl/tokens?next_token={page.NextToken()}")).EnumerateArray()).GetProperty("Name").GetString());
        Assert.Equal("ci", Assert.Single((await ReadAsync("GET", "/v1/acl/tokens?filter=Type%3D%3Dclient")).EnumerateArray()).GetProperty("Name").GetString());
    }

    [Fact]
    public async Task A_method_to_sign_in_is_stored_before_it_is_configured()
    {
        const string Method = """{"Name": "sso", "Type": "OIDC", "TokenLocality": "local", "MaxTokenTTL": "1h"}""";

        Assert.Equal(JsonValueKind.Null, (await ReadAsync("PUT", "/v1/acl/auth-method", Method)).GetProperty("Config").ValueKind);

        var (status, text) = await SendAsync("PUT", "/v1/acl/oidc/auth-url", """{"AuthMethodName": "sso", "RedirectURI": "http://127.0.0.1:4649/oidc/callback", "ClientNonce": "0123456789abcdef"}""");
        Assert.Equal((HttpStatusCode.BadRequest, "auth-method \"sso\" has no Config: nobody can sign in with it yet"), (status, text));
    }

    [Fact]
    public async Task What_is_gone_and_what_is_wrong_is_answered_in_Nomads_words()
    {
        Assert.Equal(HttpStatusCode.OK, (await SendAsync("DELETE", "/v1/acl/policy/none")).Status);
        Assert.Equal((HttpStatusCode.BadRequest, "invalid acl token"), await SendAsync("PUT", "/v1/acl/bootstrap", """{"BootstrapSecret": "short"}"""));
        Assert.Single((await ReadAsync("GET", "/v1/operator/keyring/keys")).EnumerateArray());
    }

    [Fact]
    public async Task Policies_that_never_changed_have_the_index_1()
    {
        await using var api = await ApiHost.StartAsync(access: new AccessOptions { Enabled = true }, services: services => services.AddSingleton(new KeyringOptions { MasterKeyFile = _folder.At("master-key") }));
        api.Http.DefaultRequestHeaders.Add("X-Nomad-Token", (await api.PutJsonAsync("/v1/acl/bootstrap", "")).GetProperty("SecretID").GetString());
        using var untouched = await api.Http.GetAsync("/v1/acl/policies");
        Assert.Equal(1ul, untouched.Index());

        using var written = await api.PutAsync("/v1/acl/policy/nodes", """{"Name": "nodes", "Rules": "node { policy = \"read\" }"}""");
        using var deleted = await api.Http.DeleteAsync("/v1/acl/policy/nodes");
        using var emptied = await api.Http.GetAsync("/v1/acl/policies");
        Assert.Equal(deleted.Index(), emptied.Index());
    }

    [Theory]
    [InlineData("/v1/job/report/dispatch", "{}")]
    [InlineData("/v1/job/report/scale", """{"Target": {"Group": "g"}, "Count": 2}""")]
    public async Task Only_management_tokens_dispatch_and_scale_while_registration_is_switched_off(string path, string body)
    {
        await SendAsync("PUT", "/v1/acl/policy/readers", """{"Name": "readers", "Rules": "namespace \"default\" { policy = \"write\" }"}""");
        var client = (await ReadAsync("PUT", "/v1/acl/token", Client)).GetProperty("SecretID").GetString();
        await ReadAsync("PUT", "/v1/jobs", """{"Job": {"ID": "report", "Type": "batch", "ParameterizedJob": {}, "TaskGroups": [{"Name": "g", "Tasks": [{"Name": "t", "Driver": "docker", "Config": {"image": "redis:7"}}]}]}}""");
        Assert.Equal(HttpStatusCode.OK, (await SendAsync("PUT", path, body, client)).Status);

        await ReadAsync("PUT", "/v1/operator/scheduler/configuration", """{"RejectJobRegistration": true}""");

        Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync("PUT", path, body, client)).Status);
        Assert.Equal(HttpStatusCode.OK, (await SendAsync("PUT", path, body)).Status);
    }

    private async Task<JsonElement> ReadAsync(string method, string path, string? body = null)
    {
        var (status, text) = await SendAsync(method, path, body);
        Assert.True(status == HttpStatusCode.OK, $"{path}: {status} {text}");
        return JsonDocument.Parse(text).RootElement;
    }

    private async Task<(HttpStatusCode Status, string Text)> SendAsync(string method, string path, string? body = null, string? token = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json") };
        request.Headers.Add("X-Nomad-Token", token ?? _management);
        using var response = await _api.Http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
