using System.Net;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using Actors.Testing.Volumes;
using Xunit;

namespace Actors.Docker.Tests;

[Collection(EngineCollection.Name)]
[Needs(Need.Night)]
public sealed class RegistryBucketTests
{
    [CondaFact("weed")]
    public async Task Images_are_kept_in_a_bucket_of_SeaweedFS()
    {
        await using var store = new SeaweedBucket();
        await using var agent = await RegistryAgent.StartAsync($$"""server.images { bucket = "s3://images/region", cache-size-mb = 0, {{store.Access}} }""");
        await agent.Api.ReadyAsync(nodes: 1, TimeSpan.FromMinutes(4));
        var image = $"{agent.Address}/default/tools:1";
        await RegistryAgent.RunAsync("docker", "tag", EngineFixture.Busybox, image);
        await Eventually.IsSoAsync(async () => (await RegistryAgent.TryAsync("docker", "push", image)).ExitCode == 0, "the bucket accepts the image", TimeSpan.FromMinutes(4));
        var layer = (string)JsonNode.Parse(await agent.Api.Http.GetStringAsync("/v2/default/tools/manifests/1"))!["layers"]![0]!["digest"]!;

        var blobs = Path.Combine(agent.Folder, "data", "images", "blobs");
        await Eventually.Despite<IOException>().IsSoAsync(
            () => Task.FromResult(Directory.GetFiles(blobs, "*", SearchOption.AllDirectories).Length == 0),
            "the server's disk has no copy",
            TimeSpan.FromMinutes(4));
        await RegistryAgent.RunAsync("docker", "rmi", image);
        await RegistryAgent.RunAsync("docker", "pull", image);
        Assert.Equal(HttpStatusCode.NotFound, (await agent.Api.Http.GetAsync($"/v2/other/tools/blobs/{layer}")).StatusCode);

        await store.KillAsync();
        var (exitCode, output) = await RegistryAgent.TryAsync("docker", "push", image);
        Assert.NotEqual(0, exitCode);
        Assert.Contains("the region's bucket", output, StringComparison.Ordinal);
        await RegistryAgent.TryAsync("docker", "rmi", image);
    }

    [Fact]
    public async Task An_overwritten_tag_of_another_registry_is_rolled_out()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var agent = await RegistryAgent.StartAsync();
        await agent.Api.ReadyAsync(nodes: 1, TimeSpan.FromMinutes(4));
        var file = Path.Combine(agent.Folder, "web.nomad.hcl");
        await File.WriteAllTextAsync(file, $$"""
            job "web" {
              update { min_healthy_time = "0s" }
              group "web" {
                task "web" {
                  driver = "docker"
                  kill_signal = "SIGKILL"
                  config {
                    image = "{{registry.Host}}/team/web:3"
                    args  = ["sleep", "600"]
                  }
                }
              }
            }
            """);
        Assert.Equal(0, (await agent.PbmAsync("", "run", file)).ExitCode);
        Assert.Equal(0, (await agent.PbmAsync("", "plan", file)).ExitCode);

        registry.Renew();
        var plan = await agent.PbmAsync("", "plan", file);
        Assert.Equal(1, plan.ExitCode);
        Assert.Contains("/team/web:3@sha256:", plan.Output, StringComparison.Ordinal);
        Assert.Equal(0, (await agent.PbmAsync("", "run", file)).ExitCode);
        Assert.Equal(1, registry.Asked($"/v2/team/web/blobs/{registry.LayerDigest}"));
    }
}
