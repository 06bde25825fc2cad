using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Aspire.Tests;

/// <summary>The Aspire CLI deploys <c>samples/aspire</c> to an encrypted region.</summary>
[Collection(RegionCollection.Name)]
[Needs(Need.Root, Need.Engine, Need.Programs)]
public sealed class DeployJourney(BaseImage dotnet, ITestOutputHelper log) : IAsyncLifetime
{
    private const string Job = "visits-prod";
    private const string AdminKey = "key with \"quotes\" & ${HOME}";

    // The rights that the documentation lists.
    private const string Policy = """
        namespace "default" {
          capabilities = ["submit-job", "read-job", "host-volume-create", "host-volume-read"]
          variables {
            path "nomad/jobs/visits-prod" { capabilities = ["read", "write"] }
            path "nomad/jobs/visits-prod/*" { capabilities = ["read", "write"] }
          }
        }
        host_volume "visits-prod-*" { policy = "write" }
        node { policy = "read" }
        """;

    // What the sample does not have: one-off work that needs a file, a secret and a database, settings of backups, and a resource that fails.
    private const string More = """
        var seed = builder.AddContainer("seed", "library/postgres", "18.3").WithImageRegistry("docker.io").WithEntrypoint("psql")
            .WithContainerFiles("/seed", [new ContainerFile { Name = "seed.sql", Contents = "CREATE TABLE visits (at timestamptz); INSERT INTO visits SELECT now() FROM generate_series(1, 100);" }])
            .WithArgs("--set", "ON_ERROR_STOP=1", "--file", "/seed/seed.sql", visits.Resource.UriExpression)
            .WaitFor(visits);
        builder.CreateResourceBuilder<ProjectResource>("worker").WaitForCompletion(seed);
        postgres.WithActorsBackup(new() { Interval = TimeSpan.FromHours(6), KeepDaily = 3 });
        if (builder.Configuration["Broken"] is not null)
        {
            builder.AddContainer("broken", "library/redis", "8.6").WithImageRegistry("docker.io").WithEntrypoint("sh").WithArgs("-c", "echo no licence >&2; exit 3")
                .PublishAsActorsGroup(group => group with { RestartPolicy = new() { Attempts = 0 }, Tasks = group.Tasks.Map(task => task with { RestartPolicy = new() { Attempts = 0 } }) });
        }
        """;

    private readonly TemporaryFolder _folder = new("aspire-journey-");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly Dictionary<string, string> _user = new() { ["ContainerBaseImage"] = dotnet.Name };
    private readonly ContainerRegion _region = new();
    private readonly PackedSample _sample = new();

    public Task InitializeAsync() => _sample.InitializeAsync();

    public async Task DisposeAsync()
    {
        await _region.DisposeAsync();
        await _sample.DisposeAsync();
        _http.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task The_sample_is_published_deployed_and_destroyed() => await DestroyAsync(await DeployFirstAsync(machines: 1));

    [Fact]
    [Needs(Need.Night)]
    public async Task Later_deployments_replace_only_what_changed()
    {
        await DeployFirstAsync(ContainerRegion.Machines);
        var running = await RunningAsync();
        var secrets = await PbmAsync("var", "get", "-out", "json", $"nomad/jobs/{Job}");

        // It has neither the generated passwords nor the key, which is empty as an unknown secret is in CI.
        var second = await _sample.CheckOutAsync("second", More);
        var output = await AspireAsync(second, [new("Parameters__admin_key", "")], "deploy");
        Assert.Contains($"{Job}, version 0", output, StringComparison.Ordinal);
        Assert.Equal(secrets, await PbmAsync("var", "get", "-out", "json", $"nomad/jobs/{Job}"));
        Assert.Equal(running, await RunningAsync());

        await PackedSample.ChangeAsync(second, "Visits.Web/Program.cs", text => text.Replace("Hello from", "Welcome to", StringComparison.Ordinal));
        await AspireAsync(second, [], "deploy", "--no-build");
        await PageSaysAsync("Welcome to Visits");
        var updated = await RunningAsync();
        Assert.Equal(["web", "web"], running.Except(updated).Select(instance => instance.Group));
        Assert.Equal(["web", "web"], updated.Except(running).Select(instance => instance.Group));

        (var exitCode, output) = await _sample.AspireAsync(second, [.. _user, new("Broken", "true")], "deploy", "--no-build");
        log.WriteLine(output);
        Assert.NotEqual(0, exitCode);
        Assert.Matches("broken: 0 of 1 healthy.{0,40}code 3.{0,40}no licence", output);
        await PageSaysAsync("Welcome to Visits");

        await DestroyAsync(second);
    }

    /// <returns>The folder of the checkout.</returns>
    private async Task<string> DeployFirstAsync(int machines)
    {
        _region.Size = machines;
        await _region.InitializeAsync();
        foreach (var (name, value) in _region.User) _user[name] = value;

        await ImportImagesAsync();
        await File.WriteAllTextAsync(_folder.At("policy.hcl"), Policy);
        await PbmAsync("acl", "policy", "apply", "deploy", _folder.At("policy.hcl"));
        _user["NOMAD_TOKEN"] = ContainerRegion.SecretOf(await PbmAsync("acl", "token", "create", "-name", "deploy", "-policy", "deploy"));
        var first = await _sample.CheckOutAsync("first", More);

        await AspireAsync(first, [], "publish", "--output-path", _folder.At("published"));
        await PbmAsync("validate", Assert.Single(Directory.GetFiles(_folder.At("published"))));

        var output = await AspireAsync(first, [new("Parameters__admin_key", AdminKey)], "deploy", "--no-build");
        Assert.Matches(@"web: 2 of 2 healthy on node-\d", output);
        Assert.Matches(@"web: http://[\d.]+:8000", output);
        Assert.All((string[])["queue", "postgres", "seed", "worker"], name => Assert.Contains($"{name}: 1 of 1 healthy", output, StringComparison.Ordinal));
        await PageSaysAsync("Hello from Visits");
        var volume = JsonNode.Parse(await PbmAsync("operator", "api", "/v1/volumes/data"))!.AsArray()
            .Single(listed => (string?)listed!["Name"] == $"{Job}-postgres-data")!;
        Assert.Equal(3, (int?)volume["Settings"]?["KeepDaily"]);
        var secrets = await PbmAsync("var", "get", "-out", "json", $"nomad/jobs/{Job}");
        var password = (string)JsonNode.Parse(secrets)!["Items"]!["postgres_password"]!;
        var readable = string.Concat([output, await PbmAsync("job", "inspect", Job), .. Directory.GetFiles(Path.Combine(first, ".home"), "*.json", SearchOption.AllDirectories).Select(File.ReadAllText)]);
        Assert.All((string[])["key with", password], secret => Assert.DoesNotContain(secret, readable, StringComparison.Ordinal));
        return first;
    }

    private async Task DestroyAsync(string checkout)
    {
        await AspireAsync(checkout, [], "destroy", "--yes", "--no-build");

        // An allocation that failed before anything stopped it keeps the desired status "run".
        await Eventually.BecomesAsync(
            async () => JsonNode.Parse(await PbmAsync("job", "allocs", "-json", Job))!.AsArray(),
            allocations => allocations.All(allocation => (string?)allocation!["ClientStatus"] is "complete" or "failed"),
            "nothing runs",
            TimeSpan.FromMinutes(4));
        Assert.Contains($"{Job}-postgres-data", await PbmAsync("volume", "status"), StringComparison.Ordinal);
    }

    private async Task ImportImagesAsync()
    {
        await BaseImage.RunAsync("bash", Path.Combine(AppContext.BaseDirectory, "services-image.sh"), _folder.At("services"));
        await Task.WhenAll(Enumerable.Range(0, _region.Size).Select(machine => BaseImage.RunAsync(
            "bash", "-euc", "docker -H $1 import -c 'ENV PATH=/bin' -c 'CMD [\"start-postgres\"]' $2 postgres:18.3; docker -H $1 tag postgres:18.3 redis:8.6", "bash", _region.Socket(machine), _folder.At("services.tar"))));
    }

    // Every node answers. More than 100 visits have passed through Redis, the worker and PostgreSQL.
    private async Task PageSaysAsync(string greeting)
    {
        for (var machine = 0; machine < _region.Size; machine++)
        {
            var page = new Uri($"http://{_region.Address(machine)}:8000");
            await Eventually.DespiteHttpErrors.BecomesAsync(
                async () => await (await _http.GetAsync(page)).Content.ReadAsStringAsync(),
                text => text.Split("\nStored visits: ") is [var start, var count] && start == greeting && int.TryParse(count, out var visits) && visits > 100,
                $"{page} answers",
                TimeSpan.FromMinutes(4));
        }

        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{_region.Address(0)}:8000/last") { Headers = { { "Admin-Key", AdminKey } } };
        Assert.StartsWith("Last visit", await (await _http.SendAsync(request)).Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private async Task<List<(string Group, string Id, string Starts)>> RunningAsync() =>
    [
        .. JsonNode.Parse(await PbmAsync("job", "allocs", "-json", Job))!.AsArray().Where(allocation => (string)allocation!["DesiredStatus"]! == "run")
            .Select(allocation => ((string)allocation!["TaskGroup"]!, (string)allocation["ID"]!, string.Join(' ', allocation["TaskStates"]?.AsObject().Select(task => task.Value!["StartedAt"]) ?? [])))
            .Order(),
    ];

    private async Task<string> AspireAsync(string folder, KeyValuePair<string, string>[] settings, params string[] arguments)
    {
        var (exitCode, output) = await _sample.AspireAsync(folder, _user.Concat(settings), arguments);
        log.WriteLine(output);
        Assert.True(exitCode == 0, output);
        return output;
    }

    private async Task<string> PbmAsync(params string[] arguments)
    {
        var (exitCode, output) = await PbmProcess.RunAsync(arguments, _region.User);
        Assert.True(exitCode == 0, output);
        return output;
    }
}
