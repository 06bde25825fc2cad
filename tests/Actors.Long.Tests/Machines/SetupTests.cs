using Actors.Testing;
using Actors.Testing.Machines;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Machines;

/// <summary>The life of a region with <c>pbm machine</c>. Each step begins where the last one ended, because a setup takes minutes.</summary>
public sealed class SetupTests(ITestOutputHelper output) : FreshMachinesCase(4, output)
{
    private TestMachine A => Machines[0];

    private TestMachine B => Machines[1];

    private TestMachine C => Machines[2];

    private TestMachine D => Machines[3];

    private string[] Init => ["machine", "init", "-yes", "-package", Builds.Package, "-config", Laptop.SiteFile, A.Destination, B.Destination];

    private static string[] Add => ["machine", "add", "-yes", "-package", Builds.Package];

    [Fact]
    public async Task Interrupted_commands_set_up_a_region_and_add_and_remove_its_machines()
    {
        await RefuseUnsafeMachinesAsync();
        await SetUpTwoMachinesAsync();
        await AddMachinesAsync();
        await RemoveServersAsync();
    }

    private async Task RefuseUnsafeMachinesAsync()
    {
        await File.WriteAllTextAsync(Laptop.KnownHostsFile, $"{B.Address} {Laptop.PublicKey}");
        await ExpectAsync(1, "Host key verification failed", Init);
        File.Delete(Laptop.KnownHostsFile);
        await A.RunAsync("ufw allow 22/tcp; ufw --force enable");
        var refusal = await ExpectAsync(1, $"ufw allow from {B.Address}", Init);
        Assert.Contains($"This machine cannot reach {A.Address}:4646", refusal, StringComparison.Ordinal);
        await A.RunAsync("ufw disable; test ! -e /etc/actors");
    }

    private async Task SetUpTwoMachinesAsync()
    {
        await InterruptAsync(
            Init, "install_dependencies", "install_package .*", "start", "create_token .*", "use_token .*", "wait_ready", "pbm acl .*", "cat /var.*");
        await ExpectAsync(0, "✓ 2 nodes ready, 2 of 2", Init);
        var before = await ReadStateAsync();
        await ExpectAsync(0, "✓ 2 nodes ready, 2 of 2", Init);
        Assert.Equal(before, await ReadStateAsync());
        await RunWebAsync();
        await File.WriteAllTextAsync(Laptop.PathOf("servers.hocon"), "actors.server.backups.target = /var/backups/actors");
        await ExpectAsync(0, "✓ b runs", "machine", "upgrade", "-yes", "-server-config", Laptop.PathOf("servers.hocon"));
        await ExpectAsync(0, "/var/backups/actors", "operator", "snapshot", "list");
    }

    private async Task AddMachinesAsync()
    {
        await InterruptAsync([.. Add, C.Destination], "prepare_replication", "use_token .*");
        await ExpectAsync(0, "✓ 3 nodes ready, 6 of 6", [.. Add, C.Destination]);
        File.Copy(Builds.Package, D.PathOf("/root/actors.deb"));
        await File.WriteAllTextAsync(D.PathOf("/root/join"), await Laptop.RunAsync("machine", "script", "file:///root/actors.deb"));
        await D.RunAsync("sh /root/join");
        await ExpectAsync(0, "✓ 4 nodes ready, 12 of 12", [.. Add, D.Destination]);
    }

    private async Task RemoveServersAsync()
    {
        await ExpectAsync(0, "d becomes a server", "machine", "remove", "-yes", "a");
        await B.CutPowerAsync();
        await Eventually.Despite<ProgramFailedException>().BecomesAsync(
            () => Laptop.RunAsync("node", "status"), text => text.Split(" ready").Length == 3, "two nodes are ready");
        await ExpectAsync(0, "Two servers remain", "machine", "remove", "-yes", "-gone", "b");
        await ExpectAsync(1, "no majority", "machine", "remove", "-yes", "c");
        await ExpectAsync(0, "✓ 3 nodes ready, 6 of 6", [.. Add, A.Destination]);
        await A.RunAsync($"curl -fsS --retry 20 --retry-all-errors --retry-delay 2 http://{A.Address}:8080/motd");
    }

    private async Task InterruptAsync(string[] command, params string[] steps)
    {
        const int Killed = 137;
        foreach (var step in steps)
        {
            await File.WriteAllTextAsync(Laptop.PathOf("interrupt"), step);
            await ExpectAsync(Killed, "Plan", command);
        }

        File.Delete(Laptop.PathOf("interrupt"));
    }
}
