using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>An agent of Actors or of Nomad, started with the same configuration file. It talks to this machine only.</summary>
internal sealed class ComparedAgent : IAsyncDisposable
{
    public const string Nomad = "nomad";

    public const string OutsideFingerprints = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault";

    public const string NomadOnly = """
        disable_update_check = true
        consul {
          auto_advertise   = false
          server_auto_join = false
          client_auto_join = false
        }
        // It would remove the containers of other agents on this machine.
        plugin "docker" {
          config {
            gc {
              dangling_containers {
                enabled = false
              }
            }
          }
        }
        """;

    private readonly TemporaryFolder _folder = new("actors-bench-");

    /// <param name="program"><see cref="Nomad"/>, or what <see cref="PublishedPbm.MakeAsync"/> made.</param>
    /// <param name="arguments">Of the command <c>agent</c>.</param>
    public ComparedAgent(string program, params string[] arguments)
    {
        var ports = FreePorts.Take(5);
        (Api, RpcAddress, ClusterAddress) = (new AgentApi($"127.0.0.1:{ports[0]}"), $"127.0.0.1:{ports[1]}", $"127.0.0.1:{ports[2]}");
        var actorsOnly = $"actors.client {{ stop-tasks-on-shutdown = true, services.dns.listen = [\"127.0.0.1:{ports[3]}\"] }}";
        var (file, own) = program == Nomad ? (_folder.At("own.hcl"), NomadOnly) : (_folder.At("own.hocon"), actorsOnly);
        File.WriteAllText(file, own);
        File.WriteAllText(_folder.At("agent.hcl"), Configuration(ports));
        string[] raft = program == Nomad ? [] : ["-raft-port", $"{ports[4]}"];
        Process = PbmProcess.StartProgram(program, ["agent", "-config", _folder.At("agent.hcl"), "-config", file, .. raft, .. arguments]);
    }

    public PbmProcess Process { get; }

    public AgentApi Api { get; }

    public string RpcAddress { get; }

    public string ClusterAddress { get; }

    public long DataBytes => new DirectoryInfo(_folder.At("data")).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);

    public static string NameOf(string program) => program == Nomad ? "Nomad" : "Actors";

    /// <summary>Waits until the agent knows a leader and so many ready nodes.</summary>
    /// <exception cref="InvalidOperationException">It did not within a minute; the message has what the agent wrote.</exception>
    public async Task ReadyAsync(int nodes)
    {
        try
        {
            await Api.ReadyAsync(nodes);
        }
        catch (TimeoutException e)
        {
            throw new InvalidOperationException($"{e.Message}\nThe agent wrote:\n{Process.Output}", e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        // An agent that is asked to stop ends its tasks. One that does not stop in time is killed.
        if (Process.Running)
            await ((Task)Process.StopAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Process.DisposeAsync();
        Api.Dispose();
        _folder.Dispose();
    }

    private string Configuration(int[] ports) => $$"""
        name      = "bench-{{ports[0]}}"
        data_dir  = "{{_folder.At("data")}}"
        log_level = "WARN"
        bind_addr = "127.0.0.1"
        ports {
          http = {{ports[0]}}
          rpc  = {{ports[1]}}
          serf = {{ports[2]}}
        }
        advertise {
          http = "127.0.0.1"
          rpc  = "127.0.0.1"
          serf = "127.0.0.1"
        }
        client {
          // More room than the machine has: the tasks do nothing.
          cpu_total_compute = 100000
          memory_total_mb   = 100000
          // Outside of a cloud, Nomad waits for minutes for the clouds' metadata addresses.
          options = {
            "fingerprint.denylist" = "{{OutsideFingerprints}}"
          }
        }
        plugin "raw_exec" {
          config {
            enabled = true
          }
        }
        """;
}
