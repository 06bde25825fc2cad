using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

[Needs(Need.Night)]
public sealed class LeaveMajorityJourney
{
    [Fact]
    public async Task A_server_leaves_only_if_the_line_is_understood_and_the_others_keep_the_majority()
    {
        using var folder = new TemporaryFolder("pbm-majority-");
        var ports = FreePorts.Take(9);
        using var http = new HttpClient();
        await using var first = StartServer(0);
        await using var second = StartServer(1);
        await using var third = StartServer(2);
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => await HasBegunAsync(0) && await HasBegunAsync(1), "the region has begun", RunningAgent.Patience);

        Assert.Contains("[-force]", await SendAsync(0, "cluster leave -help"));
        Assert.Contains("Unknown word", await SendAsync(0, $"cluster leave akka.tcp://actors@127.0.0.1:{ports[8]}"));
        Assert.Contains("is leaving", await SendAsync(0, "cluster leave"));
        Assert.Contains("which is no majority", await SendAsync(1, "cluster leave"));
        Assert.Equal(0, await first.EndAsync(RunningAgent.Patience));
        Assert.Contains("is leaving", await SendAsync(1, "cluster leave -force"));

        PbmProcess StartServer(int i) => PbmProcess.Start(
            "agent", "-server", "-data-dir", folder.At($"{i}"), "-node-name", $"server-{i}", "-bind", "127.0.0.1", "-http-port", $"{ports[i]}",
            "-rpc-port", $"{ports[3 + i]}", "-cluster-port", $"{ports[6 + i]}", "-bootstrap-expect", "3", "-cloud-metadata=false",
            "-join", string.Join(',', ports[6..].Select(port => $"127.0.0.1:{port}")));

        async Task<bool> HasBegunAsync(int server)
        {
            var members = await SendAsync(server, "cluster show");
            return members.Split("| up |").Length == 4 && members.Contains("| leader");
        }

        async Task<string> SendAsync(int server, string line)
        {
            using var answer = await http.PutAsJsonAsync($"http://127.0.0.1:{ports[server]}/v1/operator/cmd", new JsonObject { ["Command"] = line });
            return await answer.Content.ReadAsStringAsync();
        }
    }
}
