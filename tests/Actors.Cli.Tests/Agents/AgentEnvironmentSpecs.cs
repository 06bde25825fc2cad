using System.Security.Cryptography.X509Certificates;
using Actors.Agent.Configuration;
using Actors.Agent.Security;
using Actors.Testing;
using Actors.Testing.Tiers;
using Actors.Tls;

namespace Actors.Cli.Tests.Agents;

/// <summary>What programs that an agent starts inherit from it.</summary>
[Needs(Need.Night)]
public sealed class AgentEnvironmentSpecs
{
    [Fact]
    public async Task The_agents_tokens_reach_no_task_even_if_their_variables_are_allowed()
    {
        using var folder = new TemporaryFolder("pbm-environment-");
        var ports = FreePorts.Take(3);

        // An agent that has joined before, and still has the token in its environment.
        await AutomaticTls.PrepareAsync(new AgentSettings { Dev = true, ServerEnabled = true, ClientEnabled = true, AutomaticTls = true, DataDir = folder.At("data") }, null, TextWriter.Null, TimeProvider.System, CancellationToken.None);
        using var authority = X509Certificate2.CreateFromPemFile(folder.At("data/tls/ca.pem"), folder.At("data/tls/ca-key.pem"));
        var token = new JoinToken("global", "client", DateTimeOffset.UtcNow.AddHours(1), $"127.0.0.1:{ports[0]}", JoinToken.FingerprintOf(authority), Guid.NewGuid().ToString()).Sign(authority);
        await File.WriteAllTextAsync(folder.At("agent.hocon"), "actors.client.task-environment = [ACTORS_JOIN_TOKEN, NOMAD_TOKEN, OWN_SETTING]");
        await using var agent = PbmProcess.Start(
            ["agent", "-dev", "-tls", "-data-dir", folder.At("data"), "-config", folder.At("agent.hocon"), "-http-port", $"{ports[0]}", "-rpc-port", $"{ports[1]}", "-cluster-port", $"{ports[2]}"],
            new Dictionary<string, string> { ["ACTORS_JOIN_TOKEN"] = token, ["NOMAD_TOKEN"] = "secret", ["OWN_SETTING"] = "yes", ["DATABASE_URL"] = "secret" });
        using var api = new AgentApi($"https://127.0.0.1:{ports[0]}", new HttpClientHandler { UseProxy = false, ServerCertificateCustomValidationCallback = (_, _, _, _) => true });
        await api.ReadyAsync(nodes: 1, RunningAgent.Patience);

        await api.RunAsync($$"""
            job "env" {
              type = "batch"
              task "main" {
                driver = "raw_exec"
                config {
                  command = "/bin/sh"
                  args    = ["-c", "printenv ACTORS_JOIN_TOKEN NOMAD_TOKEN OWN_SETTING DATABASE_URL > {{folder.At("seen")}}; true"]
                }
              }
            }
            """);
        await Eventually.IsSoAsync(async () => await api.AllocationsAsync("env") is [var only] && (string?)only["ClientStatus"] == "complete", "the task has ended", TimeSpan.FromSeconds(60));

        Assert.Equal("yes\n", await File.ReadAllTextAsync(folder.At("seen")));
    }
}
