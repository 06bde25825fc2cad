using System.Diagnostics;
using System.Text.RegularExpressions;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

/// <summary>Services of a job on a real agent, found by its users.</summary>
[Needs(Need.Programs)]
public sealed partial class ServiceJourney
{
    private const string Shop = """
        job "shop" {
          group "web" {
            network {
              port "http" {}
            }
            service {
              name = "web"
              port = "http"
              tags = ["v1"]
            }
            task "serve" {
              driver = "raw_exec"
              config {
                command = "/bin/sleep"
                args    = ["600"]
              }
              resources {
                cpu    = 20
                memory = 16
              }
            }
          }
        }
        """;

    [Fact]
    public async Task A_service_is_listed_shown_resolved_and_deleted()
    {
        using var folder = new TemporaryFolder("pbm-service-");
        var file = folder.At("shop.nomad.hcl");
        await File.WriteAllTextAsync(file, Shop);
        var (dns, consul) = FreePorts.Take(2) is [var one, var other] ? (one, other) : default;
        await File.WriteAllTextAsync(folder.At("services.hocon"), $"actors.client.services {{ consul = \"127.0.0.1:{consul}\", dns.listen = [\"127.0.0.1:{dns}\"] }}");
        await using var agent = await RunningAgent.StartAsync(folder.At("data"), null, "-config", folder.At("services.hocon"));
        Assert.Equal("No service registrations found\n", (await agent.PbmAsync("service", "list")).Output);
        Assert.Equal(0, (await agent.PbmAsync("run", "-detach", file)).ExitCode);

        await Eventually.IsSoAsync(
            async () => (await agent.PbmAsync("service", "info", "web")).Output.Contains("true", StringComparison.Ordinal),
            "the service is ready",
            RunningAgent.Patience);

        Assert.Matches(@"Service Name +Tags\nweb +\[v1\]\n", (await agent.PbmAsync("service", "list")).Output);
        Assert.Matches(@"web +default +\[v1\]", (await agent.PbmAsync("service", "list", "-namespace", "*")).Output);
        Assert.Matches(@"Job ID +Address +Ready +Tags +Node ID +Alloc ID\nshop +[0-9.]+:[0-9]+ +true +\[v1\] +[0-9a-f]{8} +[0-9a-f]{8}\n", (await agent.PbmAsync("service", "info", "web")).Output);
        Assert.Matches("Datacenter += dc1", (await agent.PbmAsync("service", "info", "-verbose", "web")).Output);

        var address = (await agent.PbmAsync("service", "info", "-t", "{{range .}}{{.Address}}{{end}}", "web")).Output;
        Assert.Equal(address, await DigAsync(dns, "web.service.consul"));
        using var http = new HttpClient();
        Assert.Contains("\"web\":[\"v1\"]", await http.GetStringAsync(new Uri($"http://127.0.0.1:{consul}/v1/catalog/services")), StringComparison.Ordinal);
        Assert.Contains("\"NodeName\":\"journey\"", await http.GetStringAsync(new Uri($"http://127.0.0.1:{consul}/v1/agent/self")), StringComparison.Ordinal);

        var id = (await agent.PbmAsync("service", "info", "-t", "{{range .}}{{.ID}}{{end}}", "web")).Output.Trim();
        Assert.Equal((0, "Successfully deleted service registration\n"), await agent.PbmAsync("service", "delete", "web", id));
        Assert.Equal((0, "No service registrations found\n"), await agent.PbmAsync("service", "info", "web"));
        await Eventually.IsSoAsync(async () => await DigAsync(dns, "web.service.consul") == "", "the name is gone", RunningAgent.Patience);
        Assert.Contains("service registration not found", (await agent.PbmAsync("service", "delete", "web", "none")).Output, StringComparison.Ordinal);
        await agent.StopJobAsync("shop");
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task The_sample_shop_runs_with_one_command_and_its_services_find_each_other()
    {
        using var folder = new TemporaryFolder("pbm-shop-");
        await using var shop = PbmProcess.Start(["quickstart", "shop", "-data-dir", folder.At("data")]);
        var output = await Eventually.BecomesAsync(
            () => Task.FromResult(shop.Output), output => Address().IsMatch(output), "the shop is healthy", RunningAgent.Patience);
        using var http = new HttpClient();

        var instances = new HashSet<string>();
        await Eventually.DespiteHttpErrors.IsSoAsync(async () =>
        {
            var text = await http.GetStringAsync(new Uri(Address().Match(output).Groups[1].Value));
            Assert.Contains("<li>pears 7</li>", text, StringComparison.Ordinal);
            instances.Add(Regex.Match(text, "instance [01]").Value);
            return instances.Count == 2;
        }, "both instances of the API answer", RunningAgent.Patience);

        Assert.Equal(0, await shop.StopAsync());
    }

    [GeneratedRegex(@"curl (http://[0-9.]+:[0-9]+) ")]
    private static partial Regex Address();

    private static async Task<string> DigAsync(int port, string name)
    {
        using var dig = Process.Start(new ProcessStartInfo("dig", ["+short", "@127.0.0.1", "-p", $"{port}", name]) { RedirectStandardOutput = true })!;
        return await dig.StandardOutput.ReadToEndAsync();
    }
}
