using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Machines.Tests;

/// <summary>The site works across machines whatever filters their packets, and its database stays closed to others.</summary>
[Collection(MachinesCollection.Name)]
public sealed class NetworkJourney(MachinesFixture machines, ITestOutputHelper output) : Journey(machines, output)
{
    private const string StrictRules = """
        flush ruleset
        table inet filter {
          chain input {
            type filter hook input priority filter; policy drop;
            ct state established,related accept
            iif lo accept
            tcp dport { 8080, 4646-4649 } accept
          }
          chain forward { type filter hook forward priority filter; policy drop; }
        }
        """;

    [Fact]
    public async Task The_site_answers_on_every_machine_although_Docker_drops_forwarded_packets()
    {
        Output.WriteLine(Machines.UpOutput);
        Assert.Matches(@"✓ web .*\(answers 200\)", Machines.UpOutput);
        Assert.Contains("✓ db", Machines.UpOutput, StringComparison.Ordinal);
        await AssertOnlySiteIsOpenAsync();
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task The_site_and_its_data_are_back_after_all_machines_were_rebooted()
    {
        await Task.WhenAll(Machines.All.Select(machine => machine.ShutDownAsync()));
        await Task.WhenAll(Machines.All.Select(machine => machine.BootAsync()));

        await AssertOnlySiteIsOpenAsync();
        foreach (var machine in Machines.All)
            Assert.Contains("-P FORWARD DROP", await machine.RunAsync("iptables --list-rules FORWARD"), StringComparison.Ordinal);
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task The_site_works_after_a_firewall_has_replaced_all_rules_with_its_own()
    {
        TestMachine[] both = [Machines.Web, Machines.Database];
        var before = await ReadContainersAsync(both);
        try
        {
            foreach (var machine in both)
            {
                await File.WriteAllTextAsync(machine.PathOf("/etc/nftables.conf"), StrictRules + "\n");
                await machine.RunAsync("systemctl restart nftables");
            }

            await AssertOnlySiteIsOpenAsync();
            Assert.Equal(before, await ReadContainersAsync(both));
        }
        finally
        {
            // Docker writes its own rules again only when it starts.
            await Task.WhenAll(both.Select(machine => machine.RunAsync("systemctl stop nftables; systemctl restart docker")));
        }

        await AssertOnlySiteIsOpenAsync();
    }

    [Fact]
    public async Task The_site_works_with_ufw()
    {
        try
        {
            await Machines.Database.RunAsync("ufw allow 8080,4646:4649/tcp; ufw --force enable; ufw reload");

            await AssertOnlySiteIsOpenAsync();
        }
        finally
        {
            await Machines.Database.RunAsync("ufw disable");
        }
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task A_listed_address_reaches_dynamic_ports()
    {
        var port = await Machines.FindPortAsync("db");
        var file = Machines.Database.PathOf("/etc/actors/monitoring.hocon");
        await File.WriteAllTextAsync(file, $"actors.client.allow-from = [\"{Machines.OutsideAddress}\"]");
        await Machines.Database.RunAsync("systemctl restart actors");
        await Eventually.IsSoAsync(() => Visitor.CanConnectAsync(Machines.Database, port), "the listed address is admitted", TimeSpan.FromMinutes(1));

        File.Delete(file);
        await Machines.Database.RunAsync("systemctl restart actors");
        await Eventually.IsSoAsync(async () => !await Visitor.CanConnectAsync(Machines.Database, port), "it is no longer admitted", TimeSpan.FromMinutes(1));
    }

    private static Task<string[]> ReadContainersAsync(IEnumerable<TestMachine> machines) =>
        Task.WhenAll(machines.Select(machine => machine.RunAsync("docker ps --quiet | sort")));

    private async Task AssertOnlySiteIsOpenAsync()
    {
        await Machines.WaitForSiteAsync();
        var (web, database) = (await Machines.FindPortAsync("web"), await Machines.FindPortAsync("db"));
        await Machines.A.RunAsync($"curl -fsS -m 20 -o /dev/null http://{Machines.Web.Address}:{web}/");
        var connected = await Task.WhenAll(Visitor.CanConnectAsync(Machines.Web, web), Visitor.CanConnectAsync(Machines.Database, database));
        Assert.Equal([false, false], connected);
    }
}
