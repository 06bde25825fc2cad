using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Sizing;

[Needs(Need.Time)]
public sealed class MachineHookJourney
{
    private const string Job = """
        job "work" {
          node_pool = "workers"
          group "work" {
            task "main" {
              driver = "raw_exec"
              config {
                command = "/bin/sleep"
                args    = ["600"]
              }
            }
          }
        }
        """;

    /// <summary>It does what the file <c>mode</c> says. Its agent ends with the folder at the latest.</summary>
    private const string Hook = """
        cd "$(dirname "$0")"
        cat >> calls
        case "$(cat mode) $1" in
          fail*) echo "quota exceeded" >&2; exit 7 ;;
          hang*) touch hangs; sleep 300 ;;
          *add) mkdir machine || exit 0
            (sh start & while [ -d machine ]; do sleep 0.2; done; kill $!) > worker.log 2>&1 & ;;
          *remove) rm -rf machine ;;
        esac
        """;

    [Fact]
    public async Task A_hook_starts_an_agent_for_waiting_work_and_stops_it_afterwards()
    {
        await using var agent = new SizingAgent();
        var folder = agent.Folder;
        var settings = $$"""
            min-heartbeat-ttl = 2s, heartbeat-grace = 8s, machines.interval = 100ms
            machines.pools.workers { min = 0, max = 1, unneeded-time = 2s, command = [/bin/sh, "{{folder.At("hook")}}"] }
            """;
        await WriteHookAsync(agent);
        await File.WriteAllTextAsync(folder.At("mode"), "fail");
        await agent.StartAsync(settings);
        await agent.Api.Http.PutAsync("/v1/node/pool/workers", new StringContent("""{ "Name": "workers" }"""));
        await agent.Api.RunAsync(Job);
        await agent.SaysAsync("Failure 3 of 3: /bin/sh add ended with exit code 7 (quota exceeded).", "node", "advice");
        await agent.SaysAsync("1 waiting instance.\nPool workers: Changes are stopped after 3 failures.", "node", "advice");
        await agent.SaysAsync("Pool workers: 1 node is missing", "why", "work");

        // The leader ends during a call, and the next one repeats it.
        await File.WriteAllTextAsync(folder.At("mode"), "hang");
        await agent.SaysAsync("Resumed pool workers.", "node", "pool", "resume", "workers");
        await Eventually.IsSoAsync(() => Task.FromResult(File.Exists(folder.At("hangs"))), "the hook is called again");
        await File.WriteAllTextAsync(folder.At("mode"), "work");
        await agent.StartAsync(settings);
        await agent.Api.RunningAsync("work", 1, RunningAgent.Patience);

        await agent.Api.DeleteAsync("/v1/job/work");
        await agent.SaysAsync("worker was removed.", "node", "advice");
        const string Decision = "Removing worker because 0 % of it is reserved, and nothing has to move.";
        Assert.Contains(Decision, agent.Log);
        Assert.Contains(Decision, await agent.Api.Http.GetStringAsync("/ui/clients"));
        Assert.Single((await agent.Api.GetAsync("/v1/nodes")).AsArray());
        var changes = File.ReadLines(folder.At("calls")).Select(line => JsonNode.Parse(line)!).GroupBy(call => (string)call["Key"]!);
        Assert.Equal(["add 3", "add 2", "remove 1"], changes.Select(calls => $"{calls.First()["Action"]} {calls.Count()}"));

        await File.WriteAllTextAsync(folder.At("mode"), "fail");
        await agent.Api.RunAsync(Job);
        await agent.SaysAsync("Adding 1 node because there is no room for 1 instance with 100 MHz and 300 MB in all", "node", "advice");
    }

    private static async Task WriteHookAsync(SizingAgent agent)
    {
        var folder = agent.Folder;
        var program = PbmProcess.Program.EndsWith(".dll", StringComparison.Ordinal) ? $"dotnet '{PbmProcess.Program}'" : $"'{PbmProcess.Program}'";
        await File.WriteAllTextAsync(folder.At("hook"), Hook);
        await File.WriteAllTextAsync(folder.At("start"), $"""
            export PATH='{Environment.GetEnvironmentVariable("PATH")}' HOME=$PWD
            exec {program} agent -client -node-name worker -data-dir "$PWD/worker" -http-port {FreePorts.Take(1)[0]} -config worker.hocon
            """);
        await File.WriteAllTextAsync(folder.At("worker.hocon"), $$"""
            actors { tls.auto = false, acl.enabled = false, bind-addr = "127.0.0.1" }
            actors.client { {{SizingAgent.ClientSettings}}, node-pool = workers, servers = ["127.0.0.1:{{agent.Ports[1]}}"], drivers.raw_exec.enabled = true }
            """);
    }
}
