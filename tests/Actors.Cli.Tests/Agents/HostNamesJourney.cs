using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

/// <summary>Services of a job call each other by name and port, although all of them listen on port 8080.</summary>
[Needs(Need.Root, Need.Engine, Need.Programs, Need.Night)]
public sealed class HostNamesJourney
{
    private const string MakeImage = """
        mkdir -p "$1/bin" && cp "$(command -v busybox)" "$1/bin" && ln -s busybox "$1/bin/sh"
        tar -C "$1" -c . >"$1.tar"
        docker import "$1.tar" "$2"
        podman --root "$1-podman/root" --runroot "$1-podman/run" --tmpdir "$1-podman/tmp" --storage-driver vfs import "$1.tar" "docker.io/$2"
        """;

    // The surroundings of a test may not be allowed to raise limits to Podman's own.
    private const string PodmanSettings = """
        [containers]
        default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
        [engine]
        cgroup_manager = "cgroupfs"
        events_logger = "file"
        runtime = "runc"
        """;

    private readonly string _image = $"actors-test/names:{Guid.NewGuid():N}";

    [Fact]
    public async Task No_request_fails_across_nodes_while_a_service_is_updated_and_an_agent_restarts()
    {
        await using var region = await TwoNodes.CreateAsync();
        var (root, socket) = (region.Folder.At("image"), region.Folder.At("podman.sock"));
        await File.WriteAllTextAsync(region.Folder.At("containers.conf"), PodmanSettings);
        await BaseImage.RunAsync("env", $"CONTAINERS_CONF={region.Folder.At("containers.conf")}", "bash", "-euc", MakeImage, "bash", root, _image);
        await using var podman = PbmProcess.StartProgram(
            "podman",
            ["--root", $"{root}-podman/root", "--runroot", $"{root}-podman/run", "--tmpdir", $"{root}-podman/tmp", "--storage-driver", "vfs", "system", "service", "--time", "0", $"unix://{socket}"],
            new Dictionary<string, string> { ["CONTAINERS_CONF"] = region.Folder.At("containers.conf") });
        var settings = $"client.drivers {{ docker.gc.image = false, podman.socket_path = \"{socket}\" }}";
        await region.StartAsync(0, settings);
        await region.StartAsync(1, settings);
        await region.Api.ReadyAsync(nodes: 2, TwoNodes.Patience);
        try
        {
            await CallAsync(region, settings);
        }
        catch (TimeoutException e)
        {
            throw new TimeoutException($"{e.Message}\n{await region.DescribeAsync("shop")}\nPodman:\n{podman.Output}", e);
        }
        finally
        {
            await region.PbmAsync("stop", "-yes", "shop");
            await Eventually.DespiteHttpErrors.IsSoAsync(
                async () => (await region.Api.AllocationsAsync("shop")).All(a => (string?)a["ClientStatus"] is "complete" or "failed"),
                "the tasks have ended",
                TwoNodes.Patience);
            await BaseImage.RunAsync("docker", "rmi", "--force", _image);
        }
    }

    private async Task CallAsync(TwoNodes region, string settings)
    {
        var web = Group("web", 0, "exec", "web", "hostnames = \"front\"", calls: "api");
        await RunAsync(region, web, Group("api", 1, "docker", "v1", "", calls: "front"));
        var (caller, first) = (await AllocationAsync(region, "web"), await AllocationAsync(region, "api"));
        await AnsweredAsync(region, caller, "v1");
        await AnsweredAsync(region, first, "web");
        var table = region.Folder.At("1/client/services");
        var earlierTable = await Eventually.Despite<IOException>().BecomesAsync(
            () => File.ReadAllBytesAsync(table), _ => true, "the agent has saved the services", TwoNodes.Patience);

        // The update adds a service, which the group that keeps running must find.
        await RunAsync(region, web, Group("api", 1, "docker", "v2", "", calls: "front"), Group("cache", 1, "podman", "cached", "hostnames = \"redis\"", calls: "api"));
        var (second, cache) = (await AllocationAsync(region, "api", version: 1), await AllocationAsync(region, "cache", version: 1));
        await AnsweredAsync(region, caller, "v2");
        await AnsweredAsync(region, cache, "v2");
        await Eventually.Despite<ProgramFailedException>().BecomesAsync(
            () => ExecAsync(region, caller, "busybox wget -qO- redis:8080; busybox wget -qO- web:8080"),
            text => text == "cached\nweb\n",
            "the running group finds the new service",
            TwoNodes.Patience);
        Assert.Equal("cached\n10.0.0.7\tmail\n", await ExecAsync(region, second, "busybox wget -qO- redis:8080; busybox grep mail /etc/hosts"));

        // An agent saves the services with a delay, so its proxy may know more than it does after a crash.
        await File.WriteAllBytesAsync(table, earlierTable);
        await region.StartAsync(1, settings);
        await AnsweredAsync(region, second, "web", more: true);
        await AnsweredAsync(region, caller, "v2", more: true);
        foreach (var allocation in (JsonNode[])[caller, first, second, cache])
        {
            var failures = (await region.OutputAsync(allocation, "main")).Split('\n').Where(line => line.StartsWith("FAILED", StringComparison.Ordinal));
            if (failures.Any())
                Assert.Fail($"{allocation["Name"]}:\n{string.Join('\n', failures)}\n{await region.DescribeAsync("shop")}");
        }

        Assert.Equal(4, (await region.Api.AllocationsAsync("shop")).Count);
    }

    /// <summary>A group that answers on port 8080 and calls another one all the time. Failures count from its first answer on.</summary>
    private string Group(string name, int node, string driver, string answer, string meta, string calls) => $$"""
        group "{{name}}" {
          constraint {
            attribute = "${node.unique.name}"
            value     = "node-{{node}}"
          }
          update {
            canary           = 1
            auto_promote     = true
            min_healthy_time = "100ms"
          }
          network {
            mode = "bridge"
            port "http" { to = 8080 }
          }
          service {
            name = "{{name}}"
            port = "http"
            meta { {{meta}} }
            check {
              type     = "tcp"
              interval = "1s"
              timeout  = "30s"
            }
          }
          task "main" {
            driver      = "{{driver}}"
            kill_signal = "SIGKILL"
            config {
              {{(driver == "exec" ? "" : $"image = \"{_image}\"\nextra_hosts = [\"mail:10.0.0.7\"]")}}
              command = "/bin/sh"
              args    = ["-c", "echo {{answer}} >/local/index.html; busybox httpd -p 8080 -h /local; until busybox wget -qO- {{calls}}:8080; do busybox sleep 0.1; done; while busybox sleep 0.03; do busybox wget -qO- {{calls}}:8080 2>/local/why || echo FAILED $(busybox date; busybox cat /local/why); done"]
            }
            resources {
              cpu    = 100
              memory = 64
            }
          }
        }
        """;

    private static async Task RunAsync(TwoNodes region, params string[] groups)
    {
        var file = region.Folder.At("shop.nomad.hcl");
        await File.WriteAllTextAsync(file, $"job \"shop\" {{\n{string.Join('\n', groups)}\n}}\n");

        // On a busy machine Podman is found late, and a group waits for it.
        await region.PbmAsync("run", "-detach", file);
    }

    private static Task<JsonNode> AllocationAsync(TwoNodes region, string group, int version = 0) => Eventually.DespiteHttpErrors.BecomesAsync(
        async () => (await region.Api.AllocationsAsync("shop"))
            .Where(a => (string?)a["TaskGroup"] == group && (string?)a["ClientStatus"] == "running").ToList() is [var only] ? only : new JsonObject(),
        allocation => (int?)allocation["JobVersion"] == version,
        $"one instance of {group} runs",
        TwoNodes.Patience);

    private static Task<string> ExecAsync(TwoNodes region, JsonNode allocation, string script) => region.PbmAsync("alloc", "exec", "-i=false", "-t=false", (string)allocation["ID"]!, "/bin/sh", "-c", script);

    /// <param name="more">Answers that the task has already do not count.</param>
    private static async Task AnsweredAsync(TwoNodes region, JsonNode allocation, string answer, bool more = false)
    {
        var before = more ? await Eventually.DespiteHttpErrors.BecomesAsync(CountAsync, _ => true, "the output can be read", TwoNodes.Patience) : 0;
        await Eventually.DespiteHttpErrors.BecomesAsync(
            CountAsync, count => count >= before + 20, $"{allocation["TaskGroup"]} gets the answer {answer}", TwoNodes.Patience);

        async Task<int> CountAsync() => (await region.OutputAsync(allocation, "main")).Split('\n').Count(line => line == answer);
    }
}
