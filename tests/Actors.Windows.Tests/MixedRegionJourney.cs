using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Windows.Tests;

/// <summary>A Windows client in the region of a Linux agent.</summary>
[Collection(nameof(Wine))]
public sealed class MixedRegionJourney(Wine wine, ITestOutputHelper output) : IAsyncLifetime
{
    private const string Settings = $@"{Wine.Home}\agent.hocon";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private readonly ScalingAgent _linux = new(PbmProcess.Program);
    private readonly int[] _ports = FreePorts.Take(3);

    private string Log => _linux.Folder.At("windows.log");

    public async Task InitializeAsync()
    {
        await File.AppendAllTextAsync(wine.PathOf(Settings), $$"""
            actors {
              name = win
              bind-addr = "127.0.0.1"
              ports.http = {{_ports[0]}}
              client.servers = ["{{_linux.RpcAddress}}"]
              client.cloud-metadata = ""
              client.ingress.http-port = {{_ports[1]}}
              client.services.dns.listen = ["127.0.0.1:{{_ports[2]}}"]
            }
            """);
    }

    public async Task DisposeAsync()
    {
        foreach (var log in new[] { Log, wine.PathOf(@"C:\ProgramData\Actors\log\agent.0") }.Where(File.Exists)) output.WriteLine(await File.ReadAllTextAsync(log));
        await _linux.DisposeAsync();
    }

    [Fact]
    public async Task A_service_for_Windows_is_deployed_and_updated_and_outlives_its_agent()
    {
        await using var agent = wine.StartLogged(Log, Wine.Pbm, "agent", "-config", Settings);
        await _linux.Api.ReadyAsync(nodes: 2, Patience);
        Assert.Contains("1 of 1 healthy on win", await DeployAsync("first"));
        await Eventually.DespiteHttpErrors.IsSoAsync(async () => await _linux.VisitAsync("site") is (200, _), "the ingress of the Linux node knows the site");

        var answers = new HashSet<(int Status, string Text)>();
        for (var update = UpdateAsync(); !update.IsCompletedSuccessfully; await await Task.WhenAny(update, Task.Delay(50)))
            answers.Add(await _linux.VisitAsync("site"));
        var serving = await _linux.VisitAsync("site");
        Assert.Equal([(200, "first Win32NT"), (200, "second Win32NT")], answers.Append(serving).Select(a => (a.Status, a.Text.Split(',')[0])).Distinct().Order());

        var allocation = (string)(await _linux.Api.RunningAsync("site", 1))[0]["ID"]!;
        await LookInsideAsync(allocation, serving.Text);

        await agent.KillHardAsync();
        Assert.Equal(serving, await _linux.VisitAsync("site"));
        await wine.RunAsync("cmd", "/c", $@"{Wine.Home}\install.cmd");
        await FindsTaskAsync(allocation, starts: 1);

        await wine.RunAsync("sc", "stop", "Actors");
        await Eventually.IsSoAsync(async () => !(await wine.RunAsync("net", "start")).Contains("Actors"), "the service has stopped");
        await wine.RunAsync("sc", "start", "Actors");
        await FindsTaskAsync(allocation, starts: 2);
        Assert.Equal(serving, await _linux.VisitAsync("site"));

        await _linux.Api.DeleteAsync("/v1/job/site");
        await Eventually.IsSoAsync(async () => (await PbmAsync("alloc", "logs", allocation)).Contains("Application is shutting down"), "it was asked to end");
        await Eventually.DespiteHttpErrors.IsSoAsync(IsCollectedAsync, "nothing of it is left");
    }

    private async Task UpdateAsync()
    {
        await DeployAsync("second");
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await _linux.Api.AllocationsAsync("site")).Any(a => (string?)a["ClientStatus"] == "complete"), "the first has ended");
    }

    private async Task LookInsideAsync(string allocation, string answer)
    {
        Assert.Contains("site.exe", await PbmAsync("alloc", "fs", allocation, "site/local/app"));
        Assert.Contains("job site", await PbmAsync("alloc", "exec", "-i=false", "-t=false", allocation, "cmd", "/c", "echo job %NOMAD_JOB_ID%"));
        Assert.Equal(403, (int)(await _linux.Api.Http.GetAsync($"/v1/client/fs/ls/{allocation}?path=site%5CSECRETS")).StatusCode);

        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{_ports[1]}/") { Headers = { Host = "site.test" } };
        Assert.Equal(answer, await (await _linux.Visitor.SendAsync(request)).Content.ReadAsStringAsync());
    }

    private Task FindsTaskAsync(string allocation, int starts) => Eventually.DespiteHttpErrors.Or<IOException>().IsSoAsync(
        async () => wine.PathOf(@"C:\ProgramData\Actors\log\agent.0") is var log && File.Exists(log)
            && File.ReadLines(log).Count(line => line.Contains("is starting with")) == starts
            && (await _linux.Api.GetAsync($"/v1/client/allocation/{allocation}/stats"))["Tasks"]?["site"] is not null,
        "the service has found the task",
        Patience);

    private async Task<bool> IsCollectedAsync()
    {
        using var client = new AgentApi($"127.0.0.1:{_ports[0]}");
        (await client.Http.GetAsync("/v1/client/gc")).EnsureSuccessStatusCode();
        return Directory.GetDirectories(wine.PathOf(@"C:\ProgramData\Actors\data\alloc")).Length == 0;
    }

    private async Task<string> DeployAsync(string version)
    {
        var source = Directory.CreateDirectory(_linux.Folder.At("site")).FullName;
        await File.WriteAllTextAsync(Path.Combine(source, "site.csproj"), """
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net10.0-windows</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
            </Project>
            """);
        await File.WriteAllTextAsync(Path.Combine(source, "Program.cs"), $$"""
            var app = WebApplication.Create(args);
            var run = Guid.NewGuid();
            app.MapGet("/", () => $"{{version}} {Environment.OSVersion.Platform}, {run}");
            app.Run();
            """);
        await File.WriteAllTextAsync(Path.Combine(source, "deploy.hcl"), $$"""
            service "site" {
              count    = 1
              address  = "http://site.test"
              health   = "/"
              key_ring = true
              env      = { {{Wine.WriteXorExecute}} = "0" }
            }
            """);
        return await PbmAsync("up", "-yes", source);
    }

    private Task<string> PbmAsync(params string[] arguments) =>
        Wine.EndAsync(PbmProcess.Start(arguments, CheapBuilds.With([new("NOMAD_ADDR", $"http://{_linux.Api.Address}")])));
}
