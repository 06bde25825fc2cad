using System.Diagnostics;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

/// <summary>The services of Nomad's first example files are reached from another node, by name and by a stable port.</summary>
[Needs(Need.Root, Need.Programs, Need.Night)]
public sealed class EarlyExamplesJourney
{
    private const int HttpPort = 4646;
    private const int LinkPort = 4647;
    private const int DnsPort = 8600;

    private const string Server = """
        use IO::Socket::INET;
        my ($port) = map { $ENV{$_} } grep { /^NOMAD_PORT_/ } sort keys %ENV;
        my $listener = IO::Socket::INET->new(LocalPort => $port, Listen => 10, ReuseAddr => 1) or die $!;
        while (my $caller = $listener->accept) { print $caller "this is $ENV{'NOMAD_TASK_NAME'}\n"; close $caller }
        """;

    [Fact]
    public async Task Services_are_reached_from_another_node()
    {
        using var folder = new TemporaryFolder("pbm-examples-");
        await using var hosts = await TestHosts.CreateAsync(2);
        await using var first = Start(hosts, 0, folder.At("one"), "one", "-server", "-client", "-cluster-port", "4648");
        using var api = new AgentApi($"{hosts.Address(0)}:{HttpPort}");
        await using var second = Start(hosts, 1, folder.At("two"), "two", "-client", "-servers", $"{hosts.Address(0)}:{LinkPort}");
        try
        {
            await api.ReadyAsync(nodes: 2, RunningAgent.Patience);

            await RunAsync(api, "redis.nomad.hcl", 16379);
            await RunAsync(api, "grouped-service.nomad.hcl", 13306);

            await IsReachedAsync(hosts, "cache-redis", 16379, "this is redis");
            await IsReachedAsync(hosts, "grouped-service-mysql", 13306, "this is mysql-server");
        }
        catch (TimeoutException e)
        {
            throw new InvalidOperationException($"{e.Message}\n{first.Output}\n{second.Output}", e);
        }
        finally
        {
            await second.StopAsync();
            await first.StopAsync();
        }
    }

    private static PbmProcess Start(TestHosts hosts, int host, string data, string name, params string[] more)
    {
        Directory.CreateDirectory(data);
        var config = Path.Combine(data, "agent.hocon");
        File.WriteAllText(config, $"actors.client {{ stop-tasks-on-shutdown = true, services.dns.listen = [\"127.0.0.1:{DnsPort}\"] }}");
        var (program, arguments) = hosts.On(host, "dotnet", [
            "exec", PbmProcess.Program, "agent", "-bind", hosts.Address(host), "-node-name", name, "-data-dir", data, "-config", config, "-http-port", $"{HttpPort}", "-rpc-port", $"{LinkPort}", .. more]);
        return PbmProcess.StartProgram(program, arguments);
    }

    /// <summary>Runs a job file on the first node. Its images are not here: each task is a small server instead.</summary>
    private static async Task RunAsync(AgentApi api, string file, int stablePort)
    {
        var job = await api.ParseAsync(await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "jobs", file)));
        job["Region"] = "global";
        job["Datacenters"] = new JsonArray("dc1");
        job["Constraints"] = new JsonArray(new JsonObject { ["LTarget"] = "${node.unique.name}", ["RTarget"] = "one", ["Operand"] = "=" });
        foreach (var task in job["TaskGroups"]!.AsArray().SelectMany(group => group!["Tasks"]!.AsArray()))
        {
            task!["Driver"] = "raw_exec";
            task["Config"] = new JsonObject { ["command"] = "/usr/bin/perl", ["args"] = new JsonArray("-e", Server) };
            foreach (var service in task["Services"]!.AsArray()) service!["Meta"] = new JsonObject { ["ingress_port"] = $"{stablePort}" };
        }

        await api.PutAsync("/v1/jobs", new JsonObject { ["Job"] = job });
    }

    private static async Task IsReachedAsync(TestHosts hosts, string service, int stablePort, string expected)
    {
        await Eventually.IsSoAsync(
            async () => (await OnSecondAsync(hosts, "dig", "+short", "@127.0.0.1", "-p", $"{DnsPort}", $"{service}.service.consul", "SRV")).Length > 0,
            $"{service} has a name",
            RunningAgent.Patience);
        var record = (await OnSecondAsync(hosts, "dig", "+short", "@127.0.0.1", "-p", $"{DnsPort}", $"{service}.service.consul", "SRV")).Split(' ');
        var address = (await OnSecondAsync(hosts, "dig", "+short", "@127.0.0.1", "-p", $"{DnsPort}", record[3].Trim())).Trim();
        Assert.Equal(hosts.Address(0), address);

        Assert.Equal(expected, await ReadAsync(hosts, $"{address}:{record[2]}"));
        await Eventually.BecomesAsync(
            () => ReadAsync(hosts, $"127.0.0.1:{stablePort}"), answer => answer == expected, $"{service} answers at its stable port", RunningAgent.Patience);
    }

    private static async Task<string> ReadAsync(TestHosts hosts, string address) =>
        (await OnSecondAsync(hosts, "perl", "-MIO::Socket::INET", "-e", $"my $s = IO::Socket::INET->new(PeerAddr => '{address}') or exit; print <$s>")).Trim();

    private static async Task<string> OnSecondAsync(TestHosts hosts, string program, params string[] arguments)
    {
        var (run, all) = hosts.On(1, program, arguments);
        using var process = Process.Start(new ProcessStartInfo(run, all) { RedirectStandardOutput = true })!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return output;
    }
}
