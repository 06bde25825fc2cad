using System.Net;
using System.Security.Cryptography;
using System.Text;
using Actors.Contracts.Jobs;
using Actors.JobSpec;
using Actors.Server.Images;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Actors.Server.Tests.Images;

/// <summary>Against a registry with the token authentication of Docker Hub.</summary>
public sealed class RegistryTagsTests : IAsyncLifetime
{
    private const string Manifest = """{"schemaVersion":2,"layers":[]}""";
    private const string Login = "auth {\n username = \"ann\"\n password = \"secret\"\n}";

    private static readonly string Digest = $"sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Manifest)))}";

    private WebApplication _registry = null!;
    private string? _realm;
    private bool _isDown;
    private string _redirect = "";

    private string Host => new Uri(_registry.Urls.First()).Authority;

    private string OtherHost => new Uri(_registry.Urls.Last()).Authority;

    public async Task InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0);
            kestrel.Listen(IPAddress.Loopback, 0);
        });
        _registry = builder.Build();
        _registry.Run(AnswerAsync);
        await _registry.StartAsync();
    }

    public async Task DisposeAsync() => await _registry.DisposeAsync();

    [Theory]
    [InlineData("public/web:1", "")]
    [InlineData("private/web:1", "auth {\n username = \"ann\"\n password = \"secret\"\n}")]
    public async Task A_tag_gets_its_digest(string name, string config)
    {
        var resolved = await ResolveAsync(JobOf($"{Host}/{name}", config));

        Assert.Empty(resolved.Warnings);
        Assert.Equal($"{Host}/{name}@{Digest}", ImageOf(resolved.Job));
    }

    [Theory]
    [InlineData("private/web:1", "", "requires a login")]
    [InlineData("private/web:1", "auth {\n username = \"ann\"\n password = \"secret\"\n server_address = \"other.test\"\n}", "requires a login")]
    [InlineData("public/web:2", "", "has no such tag")]
    public async Task A_tag_stays_with_a_warning_if_the_registry_refuses(string name, string config, string reason)
    {
        var resolved = await ResolveAsync(JobOf($"{Host}/{name}", config));

        Assert.Contains(reason, Assert.Single(resolved.Warnings), StringComparison.Ordinal);
        Assert.Equal($"{Host}/{name}", ImageOf(resolved.Job));
    }

    [Theory]
    [InlineData("http://OTHER/v2/public/web/manifests/1", "", null)]
    [InlineData("/v2/private/web/manifests/1", Login, null)]
    [InlineData("http://OTHER/storage/manifest", "", null)]
    [InlineData("http://OTHER/storage/page", "", "sent no digest")]
    [InlineData("http://OTHER/v2/private/web/manifests/1", Login, "requires a login")]
    [InlineData("ftp://OTHER/v2/public/web/manifests/1", "", "without HTTPS")]
    [InlineData("/v2/moved/manifests/1", "", "redirects too often")]
    public async Task Redirects_are_followed_and_the_login_stays_with_its_registry(string location, string config, string? reason)
    {
        _redirect = location.Replace("OTHER", OtherHost, StringComparison.Ordinal);

        var resolved = await ResolveAsync(JobOf($"{Host}/moved:1", config));

        if (reason is null) Assert.Equal($"{Host}/moved:1@{Digest}", ImageOf(resolved.Job));
        else Assert.Contains(reason, Assert.Single(resolved.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void The_login_is_for_its_host_in_any_spelling()
    {
        var job = JobOf("MyCompany.registry.test/web:1", "auth {\n username = \"ann\"\n server_address = \"mycompany.registry.test\"\n}");

        Assert.NotNull(RegistryImage.Of(job.TaskGroups[0].Tasks[0])!.Login);
    }

    [Fact]
    public async Task A_job_keeps_its_digest_while_the_registry_does_not_answer()
    {
        var job = JobOf($"{Host}/public/web:1");
        var registered = (await ResolveAsync(job)).Job;
        _isDown = true;

        var resolved = await ResolveAsync(job, registered);

        Assert.Equal(registered, resolved.Job);
        Assert.Contains("does not answer", Assert.Single(resolved.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_service_with_another_protocol_is_not_asked()
    {
        _realm = $"ftp://{Host}/token";

        Assert.Contains("without HTTPS", Assert.Single((await ResolveAsync(JobOf($"{Host}/public/web:1"))).Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("docker.io/redis:7", "", "https://registry-1.docker.io/v2/library/redis/manifests/7")]
    [InlineData("docker://registry.test:5000/a/b-c:1.0", "", "https://registry.test:5000/v2/a/b-c/manifests/1.0")]
    [InlineData("localhost:5000/web:1", "", "http://localhost:5000/v2/web/manifests/1")]
    [InlineData("redis:7", "", null)]
    [InlineData("acme/web:1", "", null)]
    [InlineData("localhost/web:1", "", null)]
    [InlineData("localhost:4646/default/web:1", "", null)]
    [InlineData("registry.test/web", "", null)]
    [InlineData("registry.test/web:latest", "", null)]
    [InlineData("registry.test/web:${meta.version}", "", null)]
    [InlineData("registry.test:99999/web:1", "", null)]
    [InlineData("registry.test/web:1", "force_pull = true", null)]
    [InlineData("registry.test/web:1", "load = \"web.tar\"", null)]
    public void Only_tags_that_name_their_registry_are_resolved(string image, string config, string? address) =>
        Assert.Equal(address, RegistryImage.Of(JobOf(image, config).TaskGroups[0].Tasks[0])?.ManifestAddress.ToString());

    private static Job JobOf(string image, string config = "") =>
        JobFile.Parse($"job \"j\" {{\n group \"g\" {{\n task \"t\" {{\n driver = \"docker\"\n config {{\n image = \"{image}\"\n{config}\n}}\n}}\n}}\n}}\n").Job!;

    private static string? ImageOf(Job job) => job.TaskGroups[0].Tasks[0].Config["image"].AsString();

    private static Task<ResolvedJob> ResolveAsync(Job job, Job? registered = null) =>
        RegistryTags.ResolveAsync(job, registered, new Microsoft.Extensions.Time.Testing.FakeTimeProvider(), CancellationToken.None);

    private async Task AnswerAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        if (_isDown)
        {
            context.Abort();
        }
        else if (request.Path == "/v2/moved/manifests/1")
        {
            response.Redirect(_redirect, permanent: false, preserveMethod: true);
        }
        else if (request.Path.StartsWithSegments("/storage"))
        {
            await response.WriteAsync(request.Path == "/storage/manifest" ? Manifest : "<html>");
        }
        else if (request.Path == "/token")
        {
            var scope = request.Query["scope"].ToString();
            var isAllowed = request.Query["service"] == "test" && (scope == "repository:public/web:pull" || request.Headers.Authorization == $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes("ann:secret"))}");
            response.StatusCode = isAllowed ? 200 : 401;
            await response.WriteAsync(isAllowed ? """{"token":"granted"}""" : "");
        }
        else if (request.Headers.Authorization != "Bearer granted")
        {
            response.StatusCode = 401;
            var scope = $"repository:{string.Join('/', request.Path.Value!.Split('/')[2..^2])}:pull";
            response.Headers.WWWAuthenticate = $"Bearer realm=\"{_realm ?? $"http://{Host}/token"}\",service=\"test\",scope=\"{scope}\"";
        }
        else
        {
            response.StatusCode = request.Path.Value!.EndsWith("/web/manifests/1", StringComparison.Ordinal) ? 200 : 404;
            response.Headers["Docker-Content-Digest"] = Digest;
        }
    }
}
