using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Actors.Api.Tests.Hosting;
using Actors.Server.Access;
using Actors.Server.Following;
using Actors.Server.Variables;
using Actors.State.Access;
using Actors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Actors.Api.Tests.Following;

/// <summary>Who may see and change followed folders and alerts, and which settings are accepted.</summary>
public sealed class FollowApiTests : IAsyncLifetime
{
    private const string Secret = "planted-secret";
    private const string Record = "nomad/region/follow/prod";

    private readonly TemporaryFolder _folder = new();
    private ApiHost _api = null!;
    private string _management = "";

    private KeyringOptions Keys => new() { MasterKeyFile = _folder.At("master-key") };

    public async Task InitializeAsync()
    {
        _api = await ApiHost.StartAsync(access: new AccessOptions { Enabled = true }, services: services => services.AddSingleton(Keys));
        _management = (await _api.PutJsonAsync("/v1/acl/bootstrap", "")).GetProperty("SecretID").GetString()!;
        await ExpectAsync(200, _management, "PUT /v1/namespace", new { Name = "team" });
        await ExpectAsync(200, _management, "PUT /v1/follow/prod?create=true", new { URL = "https://git.test/jobs.git", OtherNamespaces = new[] { "team" }, Password = Secret, WebhookSecret = Secret });
    }

    public async Task DisposeAsync()
    {
        await _api.DisposeAsync();
        _folder.Dispose();
    }

    private async Task<string> ExpectAsync(int status, string token, string line, object? body = null, string header = "X-Nomad-Token")
    {
        using var request = new HttpRequestMessage(new HttpMethod(line.Split(' ')[0]), line.Split(' ')[1]) { Content = new StringContent(body is null ? "" : JsonSerializer.Serialize(body)), Headers = { { header, token } } };
        using var response = await _api.Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == (HttpStatusCode)status, $"{line}: {response.StatusCode} {text}");
        Assert.DoesNotContain(Secret, text, StringComparison.Ordinal);
        return text;
    }

    private async Task<string> TokenAsync(string name, string rules)
    {
        await ExpectAsync(200, _management, $"PUT /v1/acl/policy/{name}", new { Name = name, Rules = rules });
        return JsonDocument.Parse(await ExpectAsync(200, _management, "PUT /v1/acl/token", new { Type = "client", Policies = new[] { name } })).RootElement.GetProperty("SecretID").GetString()!;
    }

    [Fact]
    public async Task A_folder_is_shown_to_those_who_may_read_all_its_namespaces_and_changed_by_managers()
    {
        var partial = await TokenAsync("partial", """namespace "default" { policy = "write" }""");
        var reader = await TokenAsync("reader", """namespace "default" { policy = "write" } namespace "team" { policy = "read" }""");
        var writer = await TokenAsync("writer", """namespace "*" { policy = "write" } operator { policy = "write" }""");

        Assert.Equal("[]", await ExpectAsync(200, partial, "GET /v1/follows"));
        await ExpectAsync(404, partial, "GET /v1/follow/prod");
        await ExpectAsync(404, partial, "PUT /v1/follow/prod/sync");
        await ExpectAsync(200, reader, "GET /v1/follow/prod");
        await ExpectAsync(403, reader, "PUT /v1/follow/prod/sync");
        await ExpectAsync(200, writer, "PUT /v1/follow/prod/sync");
        foreach (var line in (string[])["PUT /v1/follow/prod", "DELETE /v1/follow/prod", "GET /v1/alerts", "PUT /v1/alerts", "DELETE /v1/alerts", "PUT /v1/alerts/test"])
            await ExpectAsync(403, writer, line, new { });
        await ExpectAsync(202, Secret, "POST /v1/follow/prod/webhook", header: "X-Gitlab-Token");
        Assert.Equal(await ExpectAsync(403, "wrong", "POST /v1/follow/prod/webhook", header: "X-Gitlab-Token"), await ExpectAsync(403, "", "POST /v1/follow/none/webhook", header: "X-Gitlab-Token"));
    }

    [Theory]
    [InlineData("team@git.test/team/My%20Shop/_git/jobs", null, "team")]
    [InlineData("ann%40example.com@git.test/team/My%20Shop/_git/jobs", null, "ann@example.com")]
    [InlineData("team@git.test/team/My%20Shop/_git/jobs", "x-token-auth", "x-token-auth")]
    public async Task The_user_of_a_clone_URL_is_the_default_user_name(string address, string? given, string expected)
    {
        await ExpectAsync(200, _management, "PUT /v1/follow/prod", new { URL = $"https://{address}", Username = given, Password = Secret });
        await ExpectAsync(200, _management, "PUT /v1/follow/prod", new { URL = $"https://{address}", Username = given });

        var source = _api.Services.GetRequiredService<RegionRecords>().Find(_api.Region.State, Followed.SourceKey("prod"))!;
        Assert.Equal(("https://git.test/team/My%20Shop/_git/jobs", expected, Secret), (source.Url, source.Username, source.Password));
    }

    [Theory]
    [InlineData("azure:" + Secret, 202)]
    [InlineData(":" + Secret, 202)]
    [InlineData("azure:wrong", 403)]
    [InlineData(Secret + ":", 403)]
    [InlineData(Secret, 403)]
    public Task A_webhook_may_have_the_secret_as_its_password(string login, int status) =>
        ExpectAsync(status, $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(login))}", "POST /v1/follow/prod/webhook", header: "Authorization");

    [Theory]
    [InlineData("id-1.1767225600.{}", 202)]
    [InlineData("id-2.1767225600.{}", 403)]
    [InlineData("id-1.1767225601.{}", 403)]
    [InlineData("id-1.1767225600.[]", 403)]
    public async Task A_webhook_may_be_signed_with_a_signing_token(string signedText, int status)
    {
        var key = RandomNumberGenerator.GetBytes(32);
        await ExpectAsync(200, _management, "PUT /v1/follow/prod", new { WebhookSecret = $"whsec_{Convert.ToBase64String(key)}" });
        var signature = Convert.ToBase64String(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(signedText)));
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/follow/prod/webhook")
        {
            Content = new StringContent("{}"),
            Headers = { { "webhook-id", "id-1" }, { "webhook-timestamp", "1767225600" }, { "webhook-signature", $"v1,b2xk v1,{signature}" } },
        };

        Assert.Equal(status, (int)(await _api.Http.SendAsync(request)).StatusCode);
    }

    [Fact]
    public async Task Nobody_reads_or_writes_the_records_as_variables()
    {
        var everything = await TokenAsync("variables", """namespace "*" { variables { path "*" { capabilities = ["list", "read", "write", "destroy"] } } }""");
        foreach (var (token, status) in new[] { (everything, 403), (_management, 400) })
        {
            Assert.Equal("[]", await ExpectAsync(200, token, "GET /v1/vars"));
            foreach (var method in (string[])["GET", "PUT", "DELETE"])
                await ExpectAsync(status, token, $"{method} /v1/var/{Record}", new { Items = new { a = "b" } });
        }

        // This is what a server without access control would answer.
        await ExpectAsync(200, _management, "PUT /v1/operator/keyring/rotate?full=true");
        using var keyring = new Keyring(Keys, TimeProvider.System, NullLogger<Keyring>.Instance);
        var variables = _api.Region.State.Operator.Variables;
        Assert.DoesNotContain(Secret, keyring.Decrypt(variables, variables.Find("default", Record)!).Values.Single(), StringComparison.Ordinal);
        Assert.Equal(Requirement.Management, Requirement.OfVariable("default", Record, Capabilities.Read));
        await ExpectAsync(200, _management, "GET /v1/follow/prod");
    }

    [Fact]
    public async Task Invalid_settings_are_refused_with_their_reason()
    {
        foreach (var (body, expected) in new (object, string)[]
        {
            (new { URL = "file:///srv/jobs.git" }, "invalid URL"),
            (new { URL = "/srv/jobs.git" }, "invalid URL"),
            (new { URL = "ext::helper" }, "invalid URL"),
            (new { URL = "--option" }, "invalid URL"),
            (new { URL = $"https://me:{Secret}@git.test/jobs.git" }, "must not contain credentials"),
            (new { URL = "http://git.test/jobs.git" }, "-insecure"),
            (new { URL = "git@git.test:team/jobs.git" }, "-known-hosts-file"),
            (new { URL = "https://other.test/jobs.git", CommitStatus = "gitea" }, "-password-file"),
            (new { Branch = "--option" }, "invalid branch"),
            (new { Folder = "../up" }, "invalid folder"),
            (new { Interval = "1ms" }, "between 1s and 24h"),
            (new { Password = "two\nlines" }, "one line"),
            (new { Namespace = "none" }, "does not exist"),
        })
        {
            Assert.Contains(expected, await ExpectAsync(400, _management, "PUT /v1/follow/prod", body), StringComparison.Ordinal);
        }

        await ExpectAsync(409, _management, "PUT /v1/follow/prod?create=true", new { });
        await ExpectAsync(400, _management, "PUT /v1/follow/a.b?create=true", new { URL = "https://git.test/jobs.git" });
        await ExpectAsync(400, _management, "PUT /v1/alerts", new { URL = $"ftp://chat.test/{Secret}" });
        await ExpectAsync(400, _management, "PUT /v1/alerts", new { URL = "https://chat.test/", Format = "xml" });
        await ExpectAsync(404, _management, "GET /v1/alerts");
    }

    [Fact]
    public async Task A_namespace_has_its_own_webhook_beside_that_of_the_region()
    {
        const string Own = "/v1/alerts/namespace/default";
        var pager = new { URL = "https://pager.test/" };
        await ExpectAsync(403, "", $"PUT {Own}", pager);
        await ExpectAsync(400, _management, "PUT /v1/alerts/namespace/nonexistent", pager);
        await ExpectAsync(200, _management, "PUT /v1/alerts", new { URL = "https://chat.test/" });
        await ExpectAsync(200, _management, $"PUT {Own}", pager);
        Assert.Contains("chat.test", await ExpectAsync(200, _management, "GET /v1/alerts"), StringComparison.Ordinal);
        Assert.Contains("pager.test", await ExpectAsync(200, _management, $"GET {Own}"), StringComparison.Ordinal);

        await ExpectAsync(200, _management, "PUT /v1/alerts/mute", new { Duration = "2h" });
        Assert.Contains("Alerts of namespace default are muted", await ExpectAsync(200, _management, "GET /v1/nodes/doctor"), StringComparison.Ordinal);

        await ExpectAsync(200, _management, $"DELETE {Own}");
        await ExpectAsync(404, _management, $"GET {Own}");
        await ExpectAsync(200, _management, "GET /v1/alerts");
    }

    [Fact]
    public async Task Alerts_are_muted_for_a_valid_time_by_a_management_token()
    {
        const string Mute = "PUT /v1/alerts/mute";
        await ExpectAsync(404, _management, Mute, new { Duration = "2h" });
        await ExpectAsync(200, _management, "PUT /v1/alerts", new { URL = "https://chat.test/" });
        await ExpectAsync(403, "", Mute, new { Duration = "2h" });
        foreach (var invalid in (string?[])[null, "soon", "0s", "169h"])
            await ExpectAsync(400, _management, Mute, new { Duration = invalid });

        await ExpectAsync(200, _management, Mute, new { Duration = "2h" });
        Assert.Contains("Alerts are muted until", await ExpectAsync(200, _management, "GET /v1/nodes/doctor"), StringComparison.Ordinal);
        await ExpectAsync(200, _management, "DELETE /v1/alerts/mute");
        Assert.DoesNotContain("Alerts are muted", await ExpectAsync(200, _management, "GET /v1/nodes/doctor"), StringComparison.Ordinal);
    }
}
