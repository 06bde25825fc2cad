using System.Text.Json;
using Actors.Aspire.Deploying;
using Actors.Contracts.Jobs;
using Actors.Deploy.Deploying;
using Actors.Deploy.Jobs;
using Actors.Templates;

namespace Actors.Aspire.Tests;

public sealed class SecretSpecs : TestApp
{
    private const string Awkward = "p@ss \"word\" {{x}} ${HOME} \\ #\n";

    [Fact]
    public async Task Connection_strings_are_completed_on_the_node()
    {
        var orders = Builder.AddPostgres("main-db", password: Builder.AddParameter("db-password", Awkward, secret: true)).AddDatabase("orders");
        AddProject("web").WithReference(orders).WithReference(Builder.AddRedis("cache")).WithReference(Builder.AddConnectionString("legacy"));

        var app = await MapAsync();

        Assert.Equal(["cache_password", "cache_password_uri", "db_password", "db_password_uri", "legacy"], app.Items.Select(item => item.Key));
        var env = Render(app.Job.TaskGroups.Single(group => group.Name == "web").Tasks[0], JobVariable.Merge(new Dictionary<string, string>(), app.Items.Select(item => new ItemValue(item, Awkward, IsFallback: false))));
        Assert.Equal($"Host=main-db;Port=5432;Username=postgres;Password={Awkward};Database=orders", env["ConnectionStrings__orders"]);
        Assert.Equal($"postgresql://postgres:{Uri.EscapeDataString(Awkward)}@main-db:5432/orders", env["ORDERS_URI"]);
        Assert.Equal(($"cache:6379,password={Awkward}", Awkward), (env["ConnectionStrings__cache"], env["ConnectionStrings__legacy"]));
        Assert.DoesNotContain("p@ss", app.ToFile(Folder.Path), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Other_values_arrive_as_they_are_written()
    {
        var tier = Builder.AddParameter("tier", "gold & more");
        var key = Builder.AddParameter("key", secret: true);
        var choice = ReferenceExpression.CreateConditional(tier.Resource, "GOLD & more", ReferenceExpression.Create($"yes"), ReferenceExpression.Create($"no"));
        Builder.AddContainer("tool", "tool")
            .WithEnvironment("Json", ReferenceExpression.Create($"{{\"tier\": \"{tier:uri}\"}}"))
            .WithEnvironment("Choice", choice)
            .WithEnvironment("Text", Awkward)
            .WithEnvironment("Mixed", ReferenceExpression.Create($"\"\\\n100%s {key}"))
            .WithArgs("--key", key, "echo ${HOME}", 7);

        var task = (await MapAsync("tool")).Tasks[0];

        var env = Render(task, new() { ["key"] = "secret" });
        Assert.Equal(("{\"tier\": \"gold%20%26%20more\"}", "yes"), (task.Env["Json"], task.Env["Choice"]));
        Assert.Equal("\"\\\n100%s secret", env["Mixed"]);
        Assert.Equal(["--key", "${ASPIRE_ARGUMENT_1}", "${ASPIRE_ARGUMENT_2}", "7"], ListOf(task, "args"));
        Assert.Equal((Awkward, "secret", "echo ${HOME}"), (env["Text"], env["ASPIRE_ARGUMENT_1"], env["ASPIRE_ARGUMENT_2"]));
    }

    [Fact]
    public async Task A_missing_parameter_is_named_with_its_environment_variable()
    {
        AddProject("web").WithEnvironment("Region", Builder.AddParameter("home-region"));

        Assert.Contains("Parameter \"home-region\" has no value. Set the environment variable Parameters__home_region.", await RefusalAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_region_keeps_generated_passwords_and_takes_given_secrets()
    {
        AddProject("web").WithReference(Builder.AddRedis("cache")).WithEnvironment("Key", Builder.AddParameter("key", "new", secret: true));
        var stored = new Dictionary<string, string> { ["cache_password"] = "first machine", ["key"] = "old", ["other"] = "by hand" };

        var items = JobVariable.Merge(stored, await new SecretParameters().ReadAsync((await MapAsync()).Items, stored, CancellationToken.None));

        Assert.Equal(new Dictionary<string, string> { ["cache_password"] = "first machine", ["cache_password_uri"] = "first%20machine", ["key"] = "new", ["other"] = "by hand" }, items);
    }

    [Fact]
    public async Task A_secret_that_was_set_in_the_region_wins_over_a_parameter_also_in_URIs()
    {
        AddProject("web").WithReference(Builder.AddRedis("cache", password: Builder.AddParameter("key", "of production", secret: true)));
        var stored = new Dictionary<string, string> { ["key"] = "of staging" };
        var values = await new SecretParameters().ReadAsync((await MapAsync()).Items, stored, CancellationToken.None);
        var region = new RegionSecrets(new Region(stored), "shop", "staging", "aspire deploy");

        var plan = await region.PlanAsync(await JobVariable.ReadSecretsAsync(region, deployed: null, "nomad/jobs/shop", values), []);

        Assert.Equal([("key_uri", "of%20staging")], plan.Changes.Select(secret => (secret.Key, secret.Value)));
    }

    private static Dictionary<string, string> Render(JobTask task, Dictionary<string, string> items) =>
        GoTemplate.Parse(task.Templates[0].Data).Render(new Dictionary<string, object?>(), new Region(items), missing: null)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('=', 2)).ToDictionary(line => line[0], line => JsonSerializer.Deserialize<string>(line[1])!);

    private sealed class Region(Dictionary<string, string> items) : ITemplateFunctions, IRegionVariables
    {
        public IReadOnlyCollection<string> Names => ["nomadVar"];

        public Task<StoredItems?> ReadAsync(string path, string? otherNamespace = null) =>
            Task.FromResult<StoredItems?>(path == "nomad/jobs/shop" ? new(items, 1) : new(new Dictionary<string, string>(), 0));

        public Task<WriteOutcome> WriteAsync(string path, StoredItems next) => Task.FromResult(WriteOutcome.Forbidden);

        public object? Call(string name, IReadOnlyList<object?> arguments, int line) =>
            arguments is ["nomad/jobs/shop"] ? items.ToDictionary(item => item.Key, item => (object?)item.Value) : null;
    }
}
