using System.Text.Json.Nodes;
using Actors.Testing;
using Xunit;

namespace Actors.Docker.Tests;

/// <summary>A node has the images of all its tasks, and gives each task only those that its job may read.</summary>
[Collection(EngineCollection.Name)]
public sealed class RegistryRightsTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    [Fact]
    public async Task A_job_gets_no_image_of_another_namespace_however_it_names_it()
    {
        await using var agent = await RegistryAgent.StartAsync("acl.enabled = true, client.stop-tasks-on-shutdown = true");
        var api = agent.Api;
        var management = await api.BootstrapAsync(Patience);
        await api.ReadyAsync(nodes: 1, Patience);
        await api.PutAsync("/v1/namespace", new JsonObject { ["Name"] = "team" });
        var id = await PushAsync(agent, management);
        await api.RunAsync(Job("owner", Container("localhost:4646/team/app:1", "sleep")).Replace("type = ", "namespace = \"team\"\n type = ", StringComparison.Ordinal));
        await Eventually.IsSoAsync(async () => await StatusAsync(api, "owner", "team") == "running", "the owner runs", Patience);
        var cached = JsonNode.Parse(await RegistryAgent.RunAsync("docker", "image", "inspect", id))![0]!;
        var name = cached["RepoDigests"]!.AsArray().Select(known => (string)known!).First(known => known.StartsWith(agent.Address, StringComparison.Ordinal));
        var mark = cached["RepoTags"]!.AsArray().Select(known => (string)known!).First(known => known.StartsWith("actors/pulled/", StringComparison.Ordinal));
        var layer = (string)(await api.GetAsync("/v2/team/app/manifests/1"))["layers"]![0]!["digest"]!;

        // Whoever may read the namespace may name its images, also in part by a reference.
        await api.RunAsync(Job("granted", Container("localhost:4646/team/${NOMAD_META_name}:1")));
        await api.PutAsync("/v1/acl/policy/own", new JsonObject { ["Name"] = "own", ["Rules"] = "namespace \"default\" { policy = \"write\" }" });
        var token = await api.PutAsync("/v1/acl/token", new JsonObject { ["Type"] = "client", ["Policies"] = new JsonArray("own") });
        api.Http.DefaultRequestHeaders.Remove("X-Nomad-Token");
        api.Http.DefaultRequestHeaders.Add("X-Nomad-Token", (string)token["SecretID"]!);
        var tasks = new Dictionary<string, string>
        {
            ["reference"] = Container("${NOMAD_META_image}"),
            ["cached"] = Container(name),
            ["mark"] = Container(mark),
            ["id"] = Container(id),
            ["server"] = Container(name[(agent.Address.Length + 1)..], more: $"auth {{ server_address = \"{agent.Address}\" }}"),
            ["layer"] = Fetching($"http://localhost:4646/v2/${{NOMAD_META_repository}}/blobs/{layer}?archive=false"),
            ["password"] = Container(name, more: $"auth {{\n username = \"x\"\n password = \"{management}\"\n }}"),
            ["public"] = Container(EngineFixture.Busybox),
        };
        foreach (var (job, task) in tasks)
            await api.RunAsync(Job(job, task));

        List<string> completed = [];
        foreach (var job in tasks.Keys.Append("granted"))
        {
            if (await Eventually.BecomesAsync(() => StatusAsync(api, job, "default"), status => status is "complete" or "failed", $"job {job} ends", Patience) == "complete")
                completed.Add(job);
            else
                Assert.Contains("read-job", (await api.AllocationsAsync(job))[0].ToJsonString(), StringComparison.Ordinal);
        }

        Assert.Equal(["password", "public", "granted"], completed);
    }

    /// <returns>The ID of an image that only the region has.</returns>
    private static async Task<string> PushAsync(RegistryAgent agent, string token)
    {
        var image = $"{agent.Address}/team/app:1";
        string[] docker = ["--config", Path.Combine(agent.Folder, "docker")];
        var container = await RegistryAgent.RunAsync("docker", "create", EngineFixture.Busybox, "true");
        var id = await RegistryAgent.RunAsync("docker", "commit", container, image);
        await RegistryAgent.RunAsync("docker", "rm", container);
        await RegistryAgent.RunAsync("docker", [.. docker, "login", agent.Address, "-u", "me", "-p", token]);
        await RegistryAgent.RunAsync("docker", [.. docker, "push", image]);
        await RegistryAgent.RunAsync("docker", "rmi", image);
        return id;
    }

    private static async Task<string?> StatusAsync(AgentApi api, string job, string home) =>
        (string?)(await api.GetAsync($"/v1/job/{job}/allocations?namespace={home}")).AsArray().FirstOrDefault()?["ClientStatus"];

    private static string Container(string image, string command = "true", string more = "") => $$"""
        driver = "docker"
        config {
          image   = "{{image}}"
          command = "{{command}}"
          args    = ["600"]
          {{more}}
        }
        """;

    private static string Fetching(string source) => $$"""
        driver = "raw_exec"
        artifact { source = "{{source}}" }
        config { command = "/bin/true" }
        """;

    private static string Job(string id, string task) => $$"""
        job "{{id}}" {
          type = "batch"
          meta {
            name       = "app"
            repository = "team/app"
            image      = "localhost:4646/team/app:1"
          }
          group "g" {
            restart { attempts = 0 }
            reschedule { attempts = 0 }
            task "t" {
              {{task}}
              kill_timeout = "1s"
              resources {
                cpu    = 20
                memory = 16
              }
            }
          }
        }
        """;
}
