using System.Text;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

[Needs(Need.Time)]
public sealed class LeavingSpecs
{
    [Fact]
    public async Task A_server_that_leaves_before_it_is_ready_stops()
    {
        using var folder = new TemporaryFolder("pbm-leaving-");
        var ports = FreePorts.Take(9);
        PbmProcess Server(int i) => PbmProcess.Start(
            "agent", "-server", "-data-dir", folder.At($"{i}"), "-node-name", $"server-{i}", "-bind", "127.0.0.1", "-http-port", $"{ports[i]}", "-rpc-port", $"{ports[3 + i]}",
            "-cluster-port", $"{ports[6 + i]}", "-bootstrap-expect", "3", "-join", string.Join(',', ports[6..].Select(port => $"127.0.0.1:{port}")));

        // The third one never comes, so the region does not begin.
        await using var first = Server(0);
        await using var second = Server(1);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{ports[1]}") };
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await LeaveAsync(http)).Contains("is leaving", StringComparison.Ordinal), "it is asked to leave", RunningAgent.Patience);

        Assert.Equal(0, await second.EndAsync(RunningAgent.Patience));
    }

    private static async Task<string> LeaveAsync(HttpClient http)
    {
        using var answer = await http.PutAsync("/v1/operator/cmd", new StringContent("""{"Command":"cluster leave"}""", Encoding.UTF8, "application/json"));
        return await answer.Content.ReadAsStringAsync();
    }
}
