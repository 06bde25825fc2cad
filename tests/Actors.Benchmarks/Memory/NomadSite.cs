using Actors.Testing;
using Actors.Testing.Machines;

namespace Actors.Benchmarks.Memory;

/// <summary>Nomad with TLS and tokens, and Traefik on each machine. It has no registry, no standby and no backups.</summary>
internal sealed class NomadSite() : MeasuredSite("Nomad with Traefik")
{
    private const string Address = "https://127.0.0.1:4646";
    private const string Authority = "/opt/nomad-agent-ca.pem";

    private readonly Guid _token = Guid.NewGuid();

    // The agent starts two processes for the logs of each task.
    protected override (string Agent, string Proxy) Processes => ("/opt/nomad ", "/opt/traefik ");

    private string Command => $"NOMAD_ADDR={Address} NOMAD_CACERT={Authority} NOMAD_TOKEN={_token} /opt/nomad";

    protected override async Task InstallAsync()
    {
        await Programs.RunAsync("env", "-C", Laptop.PathOf(""), "sh", "-ec", "nomad tls ca create; nomad tls cert create -server");
        foreach (var machine in Machines)
        {
            await Programs.RunAsync("sh", "-ec", $"cp $(which nomad traefik) '{Laptop.PathOf("")}'/*.pem '{Source}'/for-nomad.hcl '{machine.PathOf("/opt")}'");
            await Programs.RunAsync("docker", "-H", machine.EngineSocket, "build", "--tag", "web:1", Source);
            await File.WriteAllTextAsync(machine.PathOf("/opt/agent.hcl"), WriteConfiguration(machine));
            await machine.RunAsync($"""
                systemd-run /opt/nomad agent -config /opt/agent.hcl
                systemd-run /opt/traefik --global.checknewversion=false --global.sendanonymoususage=false --entrypoints.secured.address=:443 \
                  --providers.nomad.endpoint.address={Address} --providers.nomad.endpoint.tls.ca={Authority} --providers.nomad.endpoint.token={_token}
                """);
        }

        await Eventually.Despite<ProgramFailedException>().BecomesAsync(
            () => Machines[0].RunAsync($"echo {_token} | {Command} acl bootstrap -"), _ => true, "Nomad has its first token", Timeout);
    }

    protected override Task DeployAsync(int release) =>
        Machines[0].RunAsync($"{Command} job run -var release={release} -var database={Machines[0].Address} /opt/for-nomad.hcl");

    private string WriteConfiguration(TestMachine machine) => $$"""
        {{ComparedAgent.NomadOnly}}
        data_dir = "/var/lib/nomad"
        advertise {
          http = "{{machine.Address}}"
          rpc  = "{{machine.Address}}"
          serf = "{{machine.Address}}"
        }
        server {
          enabled          = true
          bootstrap_expect = 3
          server_join {
            retry_join     = ["{{Machines[0].Address}}"]
            retry_interval = "2s"
          }
        }
        client {
          enabled           = true
          cpu_total_compute = 4000
          options = {
            "fingerprint.denylist" = "{{ComparedAgent.OutsideFingerprints}}"
          }
        }
        acl {
          enabled = true
        }
        tls {
          http      = true
          rpc       = true
          ca_file   = "{{Authority}}"
          cert_file = "/opt/global-server-nomad.pem"
          key_file  = "/opt/global-server-nomad-key.pem"
        }
        """;
}
