using System.Text.Json.Nodes;

namespace Actors.Testing;

/// <summary>An agent in dev mode whose node reports every second, with an ingress on a free port.</summary>
public sealed class ScalingAgent : IAsyncDisposable
{
    private readonly int[] _ports = FreePorts.Take(5);
    private readonly PbmProcess _process;

    /// <param name="settings">HOCON below <c>actors</c>.</param>
    public ScalingAgent(string program, string settings = "")
    {
        File.WriteAllText(Folder.At("agent.hocon"), $$"""
            actors {
              server.scaling.interval = 1s
              client.cloud-metadata = ""
              client.stop-tasks-on-shutdown = true
              client.ingress.http-port = {{_ports[3]}}
              client.services.dns.listen = ["127.0.0.1:{{_ports[4]}}"]
              {{settings}}
            }
            """);
        Api = new AgentApi($"127.0.0.1:{_ports[0]}");
        Visitor = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://127.0.0.1:{_ports[3]}") };
        _process = PbmProcess.StartProgram("dotnet",
        [
            program, "agent", "-dev", "-config", Folder.At("agent.hocon"), "-data-dir", Folder.At("data"), "-bind", "127.0.0.1", "-node-name", "n1",
            "-http-port", $"{_ports[0]}", "-rpc-port", $"{_ports[1]}", "-cluster-port", $"{_ports[2]}",
        ]);
    }

    public TemporaryFolder Folder { get; } = new("scaling-");

    public AgentApi Api { get; }

    public HttpClient Visitor { get; }

    public string RpcAddress => $"127.0.0.1:{_ports[1]}";

    public string Output => _process.Output;

    /// <summary>A job that answers at <c>name.test</c>.</summary>
    /// <param name="check">The source and the query.</param>
    /// <param name="script">Listens on <c>$NOMAD_ADDR_http</c>.</param>
    public static string Job(string name, int min, int cooldownSeconds, string check, int target, string script) => $$"""
        job "{{name}}" {
          group "web" {
            count = {{min}}
            scaling {
              min = {{min}}
              max = 30
              policy {
                cooldown = "{{cooldownSeconds}}s"
                check "load" {
                  {{check}}
                  strategy "target-value" { target = {{target}} }
                }
              }
            }
            update { min_healthy_time = "1s" }
            network {
              port "http" {}
            }
            service {
              name     = "{{name}}"
              port     = "http"
              provider = "nomad"
              meta { ingress = "{{name}}.test" }
              check {
                type     = "tcp"
                interval = "2s"
                timeout  = "2s"
              }
            }
            task "main" {
              driver = "raw_exec"
              config {
                command = "/bin/sh"
                args    = ["-c", {{JsonValue.Create(script).ToJsonString()}}]
              }
              resources {
                cpu    = 20
                memory = 100
              }
            }
          }
        }
        """;

    public async Task<int> CountAsync(string job) => (int)(await Api.GetAsync($"/v1/job/{job}"))["TaskGroups"]![0]!["Count"]!;

    /// <summary>Waits until a job has scaled to zero and its last instance has ended.</summary>
    public Task StoppedAsync(string job) => Eventually.DespiteHttpErrors.IsSoAsync(
        async () => await CountAsync(job) == 0 && (await Api.AllocationsAsync(job)).All(a => (string?)a["ClientStatus"] is not ("running" or "pending")),
        $"{job} has stopped",
        TimeSpan.FromMinutes(2));

    public async Task<(int Status, string Text)> VisitAsync(string job)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/") { Headers = { Host = $"{job}.test" } };
        using var response = await Visitor.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async ValueTask DisposeAsync()
    {
        Visitor.Dispose();
        if (_process.Running) await _process.StopAsync(TimeSpan.FromMinutes(2));
        await _process.DisposeAsync();
        Api.Dispose();
        Folder.Dispose();
    }
}
