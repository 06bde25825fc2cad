using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Docker.Tests;

/// <summary>The region as a registry, with the clients that people use.</summary>
[Collection(EngineCollection.Name)]
public sealed class RegistryTests
{
    [Fact]
    public async Task A_pushed_image_runs_and_a_tag_that_means_another_one_is_rolled_out()
    {
        await using var agent = await RegistryAgent.StartAsync();
        await agent.Api.ReadyAsync(nodes: 1, TimeSpan.FromMinutes(4));
        var image = $"{agent.Address}/default/tools/busybox:1";
        await RegistryAgent.RunAsync("docker", "tag", EngineFixture.Busybox, image);
        var first = DigestIn(await RegistryAgent.RunAsync("docker", "push", image));
        await RegistryAgent.RunAsync("docker", "rmi", image);
        Assert.Equal(first, DigestIn(await RegistryAgent.RunAsync("docker", "pull", image)));

        var layer = (string)JsonNode.Parse(await agent.Api.Http.GetStringAsync("/v2/default/tools/busybox/manifests/1"))!["layers"]![0]!["digest"]!;
        var job = JobFile(layer);
        await agent.Api.RunAsync(job);
        await agent.Api.RunningAsync("tools", 1, TimeSpan.FromMinutes(3));
        Assert.Equal($"localhost:4646/default/tools/busybox:1@{first}", await ImageOfAsync(agent));
        Assert.Equal(0, await UpdatesAsync(agent, job));

        await RegistryAgent.RunAsync("docker", "build", "--tag", image, "--label", "version=2", BuildFolder(agent, image));
        var second = DigestIn(await RegistryAgent.RunAsync("docker", "push", image));
        Assert.NotEqual(first, second);
        Assert.Equal(1, await UpdatesAsync(agent, job));
        await agent.Api.RunAsync(job);
        Assert.Equal($"localhost:4646/default/tools/busybox:1@{second}", await ImageOfAsync(agent));
        await agent.Api.PutAsync("/v1/job/tools/revert", new JsonObject { ["JobID"] = "tools", ["JobVersion"] = 0 });
        Assert.Equal($"localhost:4646/default/tools/busybox:1@{first}", await ImageOfAsync(agent));
        await RegistryAgent.TryAsync("docker", "rmi", image);
    }

    [Fact]
    public async Task The_NET_SDK_publishes_to_the_region()
    {
        await using var agent = await RegistryAgent.StartAsync();
        await agent.Api.ReadyAsync(nodes: 1, TimeSpan.FromMinutes(4));
        var basis = $"{agent.Address}/default/base:1";
        await RegistryAgent.RunAsync("docker", "tag", EngineFixture.Busybox, basis);
        await RegistryAgent.RunAsync("docker", "push", basis);
        await SdkProject.PublishAsync(Path.Combine(agent.Folder, "hello"), agent.Address, "default/base:1", []);
        var image = $"{agent.Address}/default/hello:1";
        await RegistryAgent.RunAsync("docker", "pull", image);
        Assert.Contains("hello.dll", await RegistryAgent.RunAsync("docker", "run", "--rm", "--entrypoint", "/bin/ls", image, "/app"));
        await RegistryAgent.TryAsync("docker", "rmi", image, basis);
    }

    [Fact]
    public async Task Callers_need_a_token_and_nodes_pull_with_their_own_identity()
    {
        await using var agent = await RegistryAgent.StartAsync("acl.enabled = true");
        var token = "";
        await Eventually.IsSoAsync(
            async () =>
            {
                var (exitCode, output) = await agent.PbmAsync("", "acl", "bootstrap", "-t", "{{.SecretID}}");
                token = output.Trim();
                return exitCode == 0;
            },
            "the region has a token",
            TimeSpan.FromMinutes(4));
        var image = $"{agent.Address}/default/secret:1";
        string[] docker = ["--config", Path.Combine(agent.Folder, "docker")];
        await RegistryAgent.RunAsync("docker", "tag", EngineFixture.Busybox, image);
        Assert.NotEqual(0, (await RegistryAgent.TryAsync("docker", [.. docker, "push", image])).ExitCode);
        Assert.NotEqual(0, (await RegistryAgent.TryAsync("docker", [.. docker, "login", agent.Address, "-u", "me", "-p", "wrong"])).ExitCode);
        await RegistryAgent.RunAsync("docker", [.. docker, "login", agent.Address, "-u", "me", "-p", token]);
        await RegistryAgent.RunAsync("docker", [.. docker, "push", image]);
        await RegistryAgent.RunAsync("docker", "rmi", image);
        using (var anonymous = await agent.Api.Http.GetAsync("/v2/default/secret/tags/list"))
        {
            Assert.Equal(System.Net.HttpStatusCode.Unauthorized, anonymous.StatusCode);
            Assert.DoesNotContain("secret", await anonymous.Content.ReadAsStringAsync());
        }

        agent.Api.Http.DefaultRequestHeaders.Add("X-Nomad-Token", token);
        await agent.Api.ReadyAsync(nodes: 1, TimeSpan.FromMinutes(3));
        await agent.Api.RunAsync(ContainerJob("docker", "localhost:4646/default/secret:1"));
        await agent.Api.RunningAsync("pulled", 1, TimeSpan.FromMinutes(3));
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task Nodes_pull_without_a_certificate_where_callers_need_one()
    {
        using var folder = new TemporaryFolder("certificates-");
        var pbm = $"dotnet exec {PbmProcess.Program}";
        await RegistryAgent.RunAsync("bash", "-euc", $"cd {folder.Path}; {pbm} tls ca create; {pbm} tls cert create -server -additional-ipaddress 127.0.0.1; {pbm} tls cert create -cli");
        await using var agent = await RegistryAgent.StartAsync($$"""
            tls {
              http = true
              rpc = true
              verify-https-client = true
              ca-file = "{{folder.At("nomad-agent-ca.pem")}}"
              cert-file = "{{folder.At("global-server-nomad.pem")}}"
              key-file = "{{folder.At("global-server-nomad-key.pem")}}"
            }
            """);
        var stranger = new Dictionary<string, string> { ["NOMAD_ADDR"] = $"https://{agent.Address}", ["NOMAD_CACERT"] = folder.At("nomad-agent-ca.pem") };
        var user = new Dictionary<string, string>(stranger) { ["NOMAD_CLIENT_CERT"] = folder.At("global-cli-nomad.pem"), ["NOMAD_CLIENT_KEY"] = folder.At("global-cli-nomad-key.pem") };
        await Eventually.IsSoAsync(async () => (await PbmProcess.RunAsync(["node", "status"], user)).Output.Contains(" ready", StringComparison.Ordinal), "the node is ready", TimeSpan.FromMinutes(4));

        Directory.CreateDirectory(folder.At("tool"));
        await File.WriteAllTextAsync(folder.At("tool", "Dockerfile"), $"FROM {EngineFixture.Busybox}\nCMD [\"sleep\", \"600\"]\n");
        var (exitCode, output) = await PbmProcess.RunAsync(["up", "-yes", folder.At("tool")], user, TimeSpan.FromMinutes(5));
        Assert.True(exitCode == 0, output);
        Assert.Contains("1 of 1 healthy", output, StringComparison.Ordinal);
        await PbmProcess.RunAsync(["stop", "-yes", "tool"], user);

        var refused = await PbmProcess.RunAsync(["status"], stranger);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("-client-cert", refused.Output, StringComparison.Ordinal);
        using var http = new HttpClient(new HttpClientHandler { ServerCertificateCustomValidationCallback = (_, _, _, _) => true });
        foreach (var path in (string[])["/v1/jobs", "/ui/", "/v2/default/tool/tags/list"])
            Assert.False((await http.GetAsync(new Uri($"https://{agent.Address}{path}"))).IsSuccessStatusCode, path);
    }

    [Fact]
    public async Task A_full_disk_refuses_a_push_and_names_the_reason()
    {
        await using var agent = await RegistryAgent.StartAsync("server.images.reserved-disk-mb = 2000000000");
        await agent.Api.ReadyAsync(nodes: 1, TimeSpan.FromMinutes(4));
        var image = $"{agent.Address}/default/late:1";
        await RegistryAgent.RunAsync("docker", "tag", EngineFixture.Busybox, image);
        var (exitCode, output) = await RegistryAgent.TryAsync("docker", "push", image);
        await RegistryAgent.RunAsync("docker", "rmi", image);
        Assert.NotEqual(0, exitCode);
        Assert.Contains("reserved for the region's log", output);
        Assert.Equal("No images", (await agent.PbmAsync("", "image", "list")).Output.Trim());
    }

    internal static string ContainerJob(string driver, string image) => $$"""
        job "pulled" {
          group "g" {
            task "t" {
              driver = "{{driver}}"
              config {
                image   = "{{image}}"
                command = "sleep"
                args    = ["600"]
              }
              resources {
                cpu    = 20
                memory = 16
              }
            }
          }
        }
        """;

    private static string JobFile(string layer) => $$"""
        job "tools" {
          group "g" {
            task "container" {
              driver = "docker"
              config {
                image   = "localhost:4646/default/tools/busybox:1"
                command = "sleep"
                args    = ["600"]
              }
              resources {
                cpu    = 20
                memory = 16
              }
            }
            task "files" {
              driver = "raw_exec"
              artifact {
                source      = "http://localhost:4646/v2/default/tools/busybox/blobs/{{layer}}?archive=tar.gz"
                destination = "local/layer"
              }
              config {
                command = "/bin/sh"
                args    = ["-c", "test -e local/layer/bin/busybox && sleep 600"]
              }
              resources {
                cpu    = 20
                memory = 16
              }
            }
          }
        }
        """;

    private static string DigestIn(string output) => output[output.IndexOf("sha256:", StringComparison.Ordinal)..][..71];

    private static async Task<string> ImageOfAsync(RegistryAgent agent) => (string)(await agent.Api.GetAsync("/v1/job/tools"))["TaskGroups"]![0]!["Tasks"]![0]!["Config"]!["image"]!;

    private static async Task<int> UpdatesAsync(RegistryAgent agent, string job)
    {
        var plan = await agent.Api.PutAsync("/v1/job/tools/plan", new JsonObject { ["Job"] = await agent.Api.ParseAsync(job), ["Diff"] = true });
        return (int)plan["Annotations"]!["DesiredTGUpdates"]!["g"]!["DestructiveUpdate"]!;
    }

    private static string BuildFolder(RegistryAgent agent, string image)
    {
        var folder = Directory.CreateDirectory(Path.Combine(agent.Folder, "build")).FullName;
        File.WriteAllText(Path.Combine(folder, "Dockerfile"), $"FROM {image}\nCOPY Dockerfile /Dockerfile\n");
        return folder;
    }
}

/// <summary>The region as a registry for Podman.</summary>
[Needs(Need.Night)]
public sealed class RegistryPodmanTests(PodmanFixture podman) : IClassFixture<PodmanFixture>
{
    [Fact]
    public async Task Podman_pushes_pulls_and_runs_images_of_the_region()
    {
        await using var agent = await RegistryAgent.StartAsync($"client.drivers.podman.socket_path = \"{podman.Socket}\"");
        await agent.Api.ReadyAsync(nodes: 1, TimeSpan.FromMinutes(4));
        var image = $"{agent.Address}/default/pod:1";
        await RegistryAgent.RunAsync("podman", [.. podman.Global, "push", "--tls-verify=false", "docker.io/actors-test/busybox:1", image]);
        await RegistryAgent.RunAsync("podman", [.. podman.Global, "pull", "--tls-verify=false", image]);

        // The node must not have the image under another name.
        await RegistryAgent.RunAsync("podman", [.. podman.Global, "create", "--name", "changed", image]);
        await RegistryAgent.RunAsync("podman", [.. podman.Global, "commit", "changed", image]);
        await RegistryAgent.RunAsync("podman", [.. podman.Global, "push", "--tls-verify=false", image]);
        await RegistryAgent.RunAsync("podman", [.. podman.Global, "rm", "changed"]);
        await RegistryAgent.RunAsync("podman", [.. podman.Global, "rmi", image]);
        await agent.Api.RunAsync(RegistryTests.ContainerJob("podman", "localhost:4646/default/pod:1"));
        await agent.Api.RunningAsync("pulled", 1, TimeSpan.FromMinutes(3));
    }
}
