using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Queries;
using Actors.Testing;
using Actors.Testing.Tiers;
using Microsoft.Extensions.DependencyInjection;
using Xunit.Abstractions;

namespace Actors.Sdk.Tests;

/// <summary>Services and a region of three servers as the README starts it: with its own CA and with access control.</summary>
[Needs(Need.Root, Need.Programs)]
public sealed class EncryptedRegionJourney(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Web = """
        job "web" {
          group "app" {
            update { min_healthy_time = "100ms" }
            task "app" {
              driver = "raw_exec"
              identity { env = true }
              config {
                command = "/bin/sh"
                args    = ["-c", "echo $NOMAD_TOKEN; exec sleep 600"]
              }
              resources {
                cpu    = 20
                memory = 16
              }
            }
          }
        }
        """;

    private static readonly JobId Job = new("default", "web");

    private readonly TemporaryFolder _folder = new("actors-sdk-region-");
    private readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(10));
    private readonly List<PbmProcess> _agents = [];
    private readonly List<ServiceProvider> _services = [];
    private TestHosts _hosts = null!;
    private AgentApi? _api;

    private CancellationToken Patience => _patience.Token;

    private string CaFile => _folder.At("server-0/tls/ca.pem");

    public async Task InitializeAsync()
    {
        _hosts = await TestHosts.CreateAsync(3);
        var join = string.Join(',', Enumerable.Range(0, 3).Select(i => $"{_hosts.Address(i)}:4648"));
        for (var i = 0; i < 3; i++)
        {
            await File.WriteAllTextAsync(_folder.At($"{i}.hocon"), $$"""
                actors {
                  audit.file = "{{_folder.At($"audit-{i}.log")}}"
                  acl.token-min-expiration-ttl = 1s
                  client.cloud-metadata = ""
                }
                """);
            string[] roles = i == 2 ? ["-server", "-client"] : ["-server"];
            var (program, arguments) = _hosts.InNetworkOf(i, "dotnet", [
                "exec", PbmProcess.Program, "agent", .. roles, "-node-name", $"server-{i}", "-data-dir", _folder.At($"server-{i}"), "-bind", _hosts.Address(i),
                "-config", _folder.At($"{i}.hocon"), "-bootstrap-expect", "3", "-join", join]);
            _agents.Add(PbmProcess.StartProgram(program, arguments, new Dictionary<string, string> { ["ACTORS_TLS"] = "" }));
        }
    }

    public async Task DisposeAsync()
    {
        foreach (var services in _services)
            await services.DisposeAsync();
        _api?.Dispose();

        // The last one has the tasks.
        if (_agents[2].Running)
            await _agents[2].StopAsync();
        foreach (var agent in _agents)
        {
            await agent.DisposeAsync();
            output.WriteLine(agent.Output);
        }

        output.WriteLine(string.Join('\n', ReadAudit()));
        await _hosts.DisposeAsync();
        _patience.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_service_with_a_token_runs_scales_and_watches_a_job_and_others_are_refused()
    {
        await BootstrapAsync();
        var (deployer, viewer) = (await CreateTokenAsync("deployer", "write"), await CreateTokenAsync("viewer", "read"));
        var region = Connect(deployer.Secret);

        var job = await region.RunJobAsync(Web, cancellationToken: Patience);
        Assert.Equal((JobHealth.Healthy, 1), (job.Health, job.Groups["app"].Running));
        var scaled = RunningAsync(Connect(viewer.Secret), 2);
        await region.ScaleJobAsync(Job, "app", 2, cancellationToken: Patience);
        await scaled;

        await TaskUsesItsOwnTokenAsync(region);
        await OthersAreRefusedAsync(viewer.Secret);
        await IsAuditedAsync(deployer.Accessor, "RegisterJob default/web", 200);
        await IsAuditedAsync(deployer.Accessor, "ScaleJob default/web", 200);
        await IsAuditedAsync(viewer.Accessor, "ScaleJob default/web", 403);
        await IsAuditedAsync("unknown", "FindJob default/web", 403);
        await WatchesEndWithTheirTokensAsync(viewer);

        // A new service is connected to the only server that it was given.
        region = Connect(deployer.Secret);
        await region.WaitUntilHealthyAsync(Job, Patience);
        scaled = RunningAsync(region, 3);
        await _agents[0].KillHardAsync();
        await region.ScaleJobAsync(Job, "app", 3, cancellationToken: Patience);
        await scaled;

        await region.StopJobAsync(Job, cancellationToken: Patience);
        await FirstAsync(region.WatchAsync(new ListAllocations(Job), Patience), listed => listed.Allocations.All(allocation => allocation.ClientStatus is not (AllocationClientStatus.Running or AllocationClientStatus.Pending)));
        Assert.DoesNotContain(deployer.Secret, string.Concat(_agents.Select(agent => agent.Output)) + string.Concat(ReadAudit()), StringComparison.Ordinal);
    }

    private async Task TaskUsesItsOwnTokenAsync(IRegionClient region)
    {
        var allocation = (await region.ReadAsync(new ListAllocations(Job), Patience)).Allocations[0];
        var token = await FirstAsync(region.ReadLogsAsync(allocation.Id, "app", follow: true, cancellationToken: Patience), line => line.Length > 0);
        await _api!.PutAsync("/v1/acl/policy/web", new JsonObject
        {
            ["Name"] = "web",
            ["Rules"] = """namespace "default" { policy = "read" }""",
            ["JobACL"] = new JsonObject { ["Namespace"] = "default", ["JobID"] = "web" },
        });

        Assert.True(token.Length > byte.MaxValue, token);
        var task = Connect(token);
        await Eventually.Despite<RegionException>().IsSoAsync(
            async () => (await task.ReadAsync(new FindJob(Job), Patience)).Report is not null, "the task reads its job");
    }

    private async Task OthersAreRefusedAsync(string viewer)
    {
        foreach (var server in (string[])[$"{_hosts.Address(0)}:4648", $"https://{_hosts.Address(0)}:4646"])
        {
            var refusal = await Assert.ThrowsAsync<RegionException>(() => Connect(viewer, server).ScaleJobAsync(Job, "app", 9, cancellationToken: Patience));
            Assert.Equal((RefusalKind.Forbidden, "Permission denied: this needs scale-job or submit-job in namespace \"default\""), (refusal.Kind, refusal.Message));
        }

        foreach (var token in (string?[])[null, Guid.NewGuid().ToString()])
            Assert.Equal(RefusalKind.Forbidden, (await Assert.ThrowsAsync<RegionException>(() => Connect(token).ReadAsync(new FindJob(Job), Patience))).Kind);
    }

    private async Task WatchesEndWithTheirTokensAsync((string Accessor, string Secret) deleted)
    {
        // Nothing happens to this job, so only the token can end the wait.
        var waiting = new FindJob(new JobId("default", "none")) { AfterIndex = 1_000_000, Wait = RegionQuery.MaxWait };
        var region = Connect(deleted.Secret);
        await region.ReadAsync(new FindJob(Job), Patience);
        Task[] watches = [region.ReadAsync(waiting, Patience), Connect((await CreateTokenAsync("brief", "read", "4s")).Secret).ReadAsync(waiting, Patience)];
        await _api!.DeleteAsync($"/v1/acl/token/{deleted.Accessor}");

        foreach (var watch in watches)
            Assert.Equal(RefusalKind.Forbidden, (await Assert.ThrowsAsync<RegionException>(() => watch)).Kind);
    }

    private Task RunningAsync(IRegionClient region, int count) =>
        FirstAsync(region.WatchAsync(new FindJob(Job), Patience), found => found.Report!.Groups["app"].Running == count);

    // LINQ's method is ambiguous here: Akka.Persistence.Sql brings a second one.
    private static async Task<T> FirstAsync<T>(IAsyncEnumerable<T> items, Func<T, bool> isRight)
    {
        await foreach (var item in items)
        {
            if (isRight(item))
                return item;
        }

        throw new InvalidOperationException("the sequence has ended");
    }

    private IRegionClient Connect(string? token, string? server = null)
    {
        _services.Add(new ServiceCollection().AddActors(o => (o.Servers, o.Token, o.CaFile, o.Timeout) = ([server ?? $"{_hosts.Address(0)}:4648"], token, CaFile, TimeSpan.FromMinutes(2))).BuildServiceProvider());
        return _services[^1].GetRequiredService<IRegionClient>();
    }

    private async Task BootstrapAsync()
    {
        var handler = new HttpClientHandler { UseProxy = false, ServerCertificateCustomValidationCallback = (_, _, _, _) => true };
        _api = new AgentApi($"https://{_hosts.Address(0)}:4646", handler, TimeSpan.FromMinutes(1));
        await _api.ReadyAsync(within: TimeSpan.FromMinutes(3));
        await _api.BootstrapAsync();
        await _api.ReadyAsync(nodes: 1, TimeSpan.FromMinutes(2));
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await _api.GetAsync("/v1/operator/raft/configuration"))["Servers"]!.AsArray().Count(server => (bool)server!["Voter"]!) == 3,
            "all servers vote",
            TimeSpan.FromMinutes(2));
    }

    private async Task<(string Accessor, string Secret)> CreateTokenAsync(string name, string policy, string? ttl = null)
    {
        await _api!.PutAsync($"/v1/acl/policy/{policy}", new JsonObject { ["Name"] = policy, ["Rules"] = $$"""namespace "default" { policy = "{{policy}}" }""" });
        var token = await _api.PutAsync("/v1/acl/token", new JsonObject { ["Name"] = name, ["Type"] = "client", ["Policies"] = new JsonArray(policy), ["ExpirationTTL"] = ttl ?? "1h" });
        return ((string)token["AccessorID"]!, (string)token["SecretID"]!);
    }

    /// <summary>The entry has the address of the connection, not the one that the service's actor system claims.</summary>
    private Task IsAuditedAsync(string caller, string target, int status) => Eventually.Despite<JsonException>().IsSoAsync(
        () => Task.FromResult(ReadAudit().Select(line => JsonNode.Parse(line)!).Any(entry =>
            ((string?)entry["Method"], (string?)entry["Caller"], (string?)entry["Target"], (int)entry["Status"]!) == ("MESSAGE", caller, target, status) && IPEndPoint.TryParse((string)entry["From"]!, out _))),
        $"the audit log has {target} with status {status}");

    private IEnumerable<string> ReadAudit() => Directory.EnumerateFiles(_folder.Path, "audit-*.log").SelectMany(File.ReadAllLines);
}
