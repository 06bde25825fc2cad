using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Machines.Tests;

/// <summary>What people do from outside the region. The long tests also grow, shrink and upgrade one.</summary>
[Collection(MachinesCollection.Name)]
public sealed class LaptopJourney(MachinesFixture machines, ITestOutputHelper output) : Journey(machines, output)
{
    private Laptop Laptop => Machines.Laptop;

    [Fact]
    public async Task One_command_has_set_up_the_region_and_left_no_token_behind()
    {
        Assert.Matches(@"c \(Debian .*install Docker and Actors", Machines.InitOutput);
        Assert.Contains("✓ 3 nodes ready, 6 of 6 connections between services work", Machines.InitOutput, StringComparison.Ordinal);
        Assert.Equal(3, Machines.InitLogins);
        await Machines.Database.RunAsync("ldconfig -p | grep libicuuc");

        var token = (string)JsonNode.Parse(await File.ReadAllTextAsync(Laptop.PathOf("contexts/prod.json")))!["Token"]!;
        var logs = await Task.WhenAll(Machines.All.Select(machine => machine.RunAsync("journalctl --no-pager; grep -v '^#' /etc/default/actors || true")));
        var visible = string.Join('\n', [Machines.InitOutput, .. Laptop.SshCalls, .. logs]);
        Assert.All((string[])[token, "ACTORS_JOIN_TOKEN=", "use_token"], secret => Assert.DoesNotContain(secret, visible, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_machine_of_a_region_is_not_set_up_again()
    {
        var (exitCode, text) = await Laptop.TryRunAsync("machine", "init", "-yes", "-context", "other", Machines.Web.Destination);

        Assert.Equal(1, exitCode);
        Assert.Contains($"No machine was changed.\n✗ {Machines.Web.Destination} belongs to a region already", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_database_is_dumped_through_a_forwarded_port_and_its_log_is_searched()
    {
        var port = FreePorts.Take(1)[0];
        await using var forward = Laptop.Start("forward", "shop/db", $"{port}:5432");
        await Eventually.BecomesAsync(() => Task.FromResult(forward.Output), text => text.Contains("Forwarding", StringComparison.Ordinal), "the port is open");
        var database = $"postgres://postgres:only-for-tests@127.0.0.1:{port}/postgres";

        await Programs.RunAsync("psql", database, "-c", "create table large as select n, md5(n::text) from generate_series(1, 100000) n");
        await Programs.RunAsync("pg_dump", database, "--table=large", $"--file={Laptop.PathOf("dump")}");
        await Programs.TryRunAsync("psql", [database, "-c", "drop table large", "-c", "select no_such_column"]);

        Assert.Equal(100_000, File.ReadLines(Laptop.PathOf("dump")).Count(line => line.Split('\t') is [_, { Length: 32 }]));
        await Eventually.Despite<ProgramFailedException>().BecomesAsync(
            () => Laptop.RunAsync("logs", "-since", "10m", "-search", "NO_SUCH_COLUMN", "shop"),
            text => text.Contains("column \"no_such_column\" does not exist", StringComparison.Ordinal),
            "the error is in the log");
    }

    [Fact]
    public async Task A_scheduled_command_reaches_the_database()
    {
        var begun = DateTimeOffset.UtcNow.ToString("O");
        await Eventually.Despite<ProgramFailedException>().BecomesAsync(
            ReadAsync, text => text.Contains("reached the database", StringComparison.Ordinal), "the command has run");

        async Task<string> ReadAsync()
        {
            await Task.Delay(TimeSpan.FromSeconds(3));
            return await Laptop.RunAsync("logs", "-since", begun, "shop", "web-report");
        }
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task After_an_update_of_a_library_a_restart_of_the_agent_replaces_the_proxy()
    {
        const string Users = "for p in $(pgrep -f '/pbm (agent|proxy)'); do grep -l 'libc.so.* (deleted)' /proc/$p/maps; done || true";
        await Machines.A.RunAsync("cd /usr/lib/*-linux-gnu; cp -p libc.so.6 new; mv new libc.so.6");
        Assert.Equal(2, (await Machines.A.RunAsync(Users)).Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);

        await Machines.A.RunAsync("systemctl restart actors");

        await Eventually.BecomesAsync(() => Machines.A.RunAsync(Users), users => users.Trim().Length == 0, "no program of Actors has the old library");
        await Machines.WaitForNodesAsync();
    }

    [Fact]
    public async Task The_certificate_of_a_server_has_the_name_of_its_machine() =>
        Assert.Contains(":4647", await Machines.A.RunAsync("curl -fsS --retry 10 --cacert /var/lib/actors/tls/ca.pem https://b:4646/v1/status/leader"), StringComparison.Ordinal);
}
