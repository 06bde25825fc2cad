using System.Net;
using System.Text.Json;
using Actors.Api.Tests.Hosting;
using Actors.Contracts.Images;
using Actors.Server.Access;

namespace Actors.Api.Tests;

/// <summary>Rights and conflicts are checked on the names that a job ends up with, and names stay text.</summary>
public sealed class ResolvedNameTests : IAsyncLifetime
{
    private const string Writer = """namespace "default" { policy = "write" }""";

    private static readonly string Digest = $"sha256:{7:x64}";

    private ApiHost _api = null!;

    public async Task InitializeAsync()
    {
        _api = await ApiHost.StartAsync(access: new AccessOptions { Enabled = true });
        Use(await _api.PutJsonAsync("/v1/acl/bootstrap", ""));
        (await _api.PutAsync("/v1/namespace", """{"Name":"team"}""")).EnsureSuccessStatusCode();
    }

    public async Task DisposeAsync() => await _api.DisposeAsync();

    [Fact]
    public async Task Plan_and_validate_tell_nothing_about_images_of_other_namespaces()
    {
        _api.Region.Append(new ImagePushed(new StoredImage { Namespace = "team", Name = "app", Digest = Digest }, "1", "push", FixedTime.Now));
        await UseTokenAsync(Writer);

        foreach (var route in (string[])["/v1/validate/job", "/v1/job/web/plan"])
            Assert.Equal(await SendAsync(route, Job(image: "localhost:4646/team/app:2")), await SendAsync(route, Job(image: "localhost:4646/team/app:1")));
        Assert.Contains("has no image", (await SendAsync("/v1/validate/job", Job(image: "localhost:4646/default/app:1"))).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""host_volume "data" { policy = "write" } host_volume "*" { policy = "deny" }""", HttpStatusCode.OK)]
    [InlineData("""host_volume "*" { policy = "write" } host_volume "data[0]" { policy = "deny" }""", HttpStatusCode.Forbidden)]
    [InlineData("""host_volume "*" { policy = "write" } host_volume "data[*]" { policy = "read" }""", HttpStatusCode.Forbidden)]
    public async Task Rules_for_the_volumes_of_single_allocations_count(string rules, HttpStatusCode expected)
    {
        await UseTokenAsync($"{Writer} {rules}");
        var (status, text) = await SendAsync("/v1/jobs", Job("volume \"v\" {\n type = \"host\"\n source = \"data\"\n per_alloc = true\n }"));
        Assert.True(status == expected, text);
    }

    [Fact]
    public async Task An_address_of_another_namespace_cannot_be_taken_through_a_reference()
    {
        Assert.Equal(HttpStatusCode.OK, (await SendAsync("/v1/jobs?namespace=team", Job(Serves("shop.test")))).Status);

        foreach (var address in (string[])["${NOMAD_META_host}", "${NOMAD_GROUP_NAME}.test"])
            Assert.Contains("belongs to a service in another namespace", (await SendAsync("/v1/jobs", Job(Serves(address)))).Text, StringComparison.Ordinal);

        static string Serves(string address) => $$"""
            meta { host = "shop.test" }
            network {
              port "http" {}
            }
            service {
              name     = "web"
              provider = "nomad"
              port     = "http"
              meta { ingress = "{{address}}" }
            }
            """;
    }

    [Fact]
    public async Task A_suggested_command_quotes_the_ID_of_a_job()
    {
        await SendAsync("/v1/jobs", Job(id: "a;b"));
        (await _api.Http.DeleteAsync("/v1/job/a;b")).EnsureSuccessStatusCode();

        var (_, text) = await _api.PutRefusedAsync("/v1/job/a;b/scale", """{"Count":2,"Target":{"Group":"shop"}}""");

        Assert.Contains("pbm job start 'a;b'", text, StringComparison.Ordinal);
    }

    private static string Job(string inGroup = "", string image = "busybox:1", string id = "web") => $$"""
        job "{{id}}" {
          group "shop" {
            {{inGroup}}
            task "main" {
              driver = "docker"
              config { image = "{{image}}" }
            }
          }
        }
        """;

    private async Task<(HttpStatusCode Status, string Text)> SendAsync(string route, string file)
    {
        var job = await _api.PutJsonAsync("/v1/jobs/parse", JsonSerializer.Serialize(new { JobHCL = file }));
        return await _api.PutRefusedAsync(route, $$"""{"Job":{{job.GetRawText()}},"Diff":true}""");
    }

    private async Task UseTokenAsync(string rules)
    {
        (await _api.PutAsync("/v1/acl/policy/own", JsonSerializer.Serialize(new { Name = "own", Rules = rules }))).EnsureSuccessStatusCode();
        Use(await _api.PutJsonAsync("/v1/acl/token", """{"Type":"client","Policies":["own"]}"""));
    }

    private void Use(JsonElement token)
    {
        _api.Http.DefaultRequestHeaders.Remove("X-Nomad-Token");
        _api.Http.DefaultRequestHeaders.Add("X-Nomad-Token", token.GetProperty("SecretID").GetString());
    }
}
