using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Following;

[Needs(Need.Night)]
public sealed class LeaderChangeJourney : IAsyncLifetime
{
    private readonly ThreeServers _region = new() { WithoutDatabase = true, Clients = 0 };

    public Task InitializeAsync() => _region.InitializeAsync();

    public Task DisposeAsync() => _region.DisposeAsync();

    // It is healthy without a node.
    private static string Job(string name, string command) => $$"""
        job "{{name}}" {
          type = "batch"
          parameterized {}
          task "main" {
            driver = "raw_exec"
            config { command = "{{command}}" }
          }
        }
        """;

    [Fact]
    public async Task The_next_leader_follows_on_and_reports_each_event_once()
    {
        await using var git = new GitServer();
        await using var receiver = new AlertReceiver();
        await git.StartAsync();
        await receiver.StartAsync();
        var leader = await _region.LeaderAsync(0);
        var (api, other) = (_region.Servers[(leader + 1) % 3], _region.Servers[(leader + 2) % 3]);
        git.Push("Add jobs", ("a.nomad", Job("a", "/bin/true")), ("b.nomad", Job("b", "/bin/true")));
        await api.PbmAsync("alert set -interval 1s -url-file -", input: receiver.Url);
        await api.PbmAsync($"follow add -interval 1s -password-file - prod {git.Url}", input: GitServer.Password);

        // One alert is delivered, and its cause lasts. Another one waits for the receiver when the leader dies.
        await api.PbmAsync($"follow add -folder nothing -password-file - delivered {git.Url}", exitCode: 1, GitServer.Password);
        await receiver.WaitForAsync("follow-failed", "delivered");
        await api.AlertsAsync(waiting: 0, "");
        await receiver.StopAsync();
        await api.PbmAsync($"follow add -folder nothing -password-file - waiting {git.Url}", exitCode: 1, GitServer.Password);
        await api.AlertsAsync(waiting: 1, "cannot reach");
        await _region.KillServerAsync(leader);
        await receiver.StartAsync();

        await receiver.WaitForAsync("follow-failed", "waiting");
        await api.PbmAsync("follow sync delivered", exitCode: 1);
        await api.PbmAsync("follow remove delivered");
        await api.PbmAsync("follow remove waiting");
        var commit = git.Push("Change b", ("b.nomad", Job("b", "/bin/false")));
        await api.FollowsAsync("synced", commit);
        await other.FollowsAsync("synced", commit);
        Assert.Equal((0, 1), ((int)(await api.GetAsync("/v1/job/a"))["Version"]!, (int)(await api.GetAsync("/v1/job/b"))["Version"]!));

        Assert.Contains("2 of 3 servers are alive", (string?)(await receiver.WaitForAsync("server-lost", $"server-{leader}"))["reason"], StringComparison.Ordinal);
        await other.AlertsAsync(waiting: 0, "");
        Assert.Equal(["delivered", "waiting"], receiver.Alerts("follow-failed").Select(alert => (string?)alert["subject"]));
        Assert.Single(receiver.Alerts("server-lost"));
    }
}
