using Actors.Cli.Tests.Manual;
using Actors.Connection;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

[Needs(Need.Time)]
public sealed class PetabridgeJourney
{
    [Fact]
    public async Task The_commands_reach_an_encrypted_region_with_the_token_of_its_context()
    {
        using var folder = new TemporaryFolder("petabridge-");
        var ports = FreePorts.Take(3);
        var server = $"127.0.0.1:{ports[0]}";
        var variables = new Dictionary<string, string> { ["ACTORS_CONFIG_DIR"] = folder.At("config") };
        await using var agent = PbmProcess.Start(
            "agent", "-server", "-tls", "-bind", "127.0.0.1", "-data-dir", folder.At("data"),
            "-http-port", $"{ports[0]}", "-rpc-port", $"{ports[1]}", "-cluster-port", $"{ports[2]}");
        await Eventually.BecomesAsync(() => Task.FromResult(agent.Output), output => output.Contains("agent started"), "the server is ready");
        File.Copy(Repository.At("samples/jobs/batch.nomad.hcl"), folder.At("batch.hcl"));
        var token = (await RunAsync($"https://{server} acl bootstrap -ca-cert data/tls/ca.pem -t {{{{.SecretID}}}}")).Trim();
        Assert.Contains("Permission denied", await RunAsync($"{server} log peek", exitCode: 1));
        Assert.Contains("Count: 1", await RunAsync($"{server} -token {token}", input: "cluster show"));
        await RunAsync($"context add -address https://{server} -ca-cert data/tls/ca.pem -token {token} test");

        // The context does not list the last name.
        foreach (var leading in (string[])["", server, $"https://{server}", $"localhost:{ports[0]}"])
        {
            Assert.Contains("| leader", await RunAsync($"{leading} cluster show"));
            Assert.Contains("evaluations", await RunAsync($"{leading} cluster-sharding regions"));
            Assert.Contains("0 peers", await RunAsync($"{leading} remote stats"));
            Assert.Contains("is ready at index", await RunAsync($"{leading} log peek"));
            Assert.Contains("is alive", await RunAsync($"{leading} actor alive -p /user/region"));
            Assert.Contains("no actor", await RunAsync($"{leading} actor alive -p /user/none", exitCode: 1));
            await RunAsync($"{leading} job run -detach batch.hcl");
        }

        Assert.Contains("batch", await RunAsync(server, input: "job status 'count'"));
        await using (var tail = PbmProcess.Start([server, "cluster", "tail"], variables))
            await Eventually.BecomesAsync(() => Task.FromResult(tail.Output), output => output.Contains("MemberUp"), "the member is shown");

        var metrics = await RunAsync("operator api /v1/metrics?format=prometheus");
        Assert.Matches("akka_messages_received_total.*RegisterJob", metrics);
        Assert.Matches("akka_messages_duration_seconds_bucket.*akka_message_type", metrics);
        Assert.Matches("akka_cluster_sharding_shards.*\"jobs\".*} 1", metrics);
        Assert.Matches("actors_logging_events_total.*\"info\"", metrics);

        // A server of another CA gets no token.
        using var foreign = new TestAuthority();
        var store = new ContextStore(variables.GetValueOrDefault);
        store.Save(store.Get("test") with { Authority = await File.ReadAllTextAsync(foreign.CertificateFile) });
        Assert.Contains("Permission denied", await RunAsync($"localhost:{ports[0]} cluster show", exitCode: 1));

        async Task<string> RunAsync(string line, int exitCode = 0, string input = "")
        {
            var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var run = await PbmRun.InProcessAsync(words, input, variables, folder.Path, time: TimeProvider.System);
            Assert.True(run.ExitCode == exitCode, $"{line}: {run}");
            return exitCode == 0 ? run.Output : run.Error;
        }
    }
}
