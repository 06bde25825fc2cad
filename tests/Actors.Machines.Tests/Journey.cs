using System.Text.Json.Nodes;
using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Machines.Tests;

/// <summary>All journeys share the machines, so that these are set up once.</summary>
[CollectionDefinition(Name)]
public sealed class MachinesCollection : ICollectionFixture<ThreeMachines>
{
    public const string Name = "machines";
}

/// <summary>Steps on the three machines. Each test begins with a site that works, and undoes what it breaks.</summary>
public abstract class Journey(ThreeMachines machines, ITestOutputHelper output) : IAsyncLifetime
{
    protected ThreeMachines Machines => machines;

    protected ITestOutputHelper Output => output;

    public virtual Task InitializeAsync() => machines.WaitForSiteAsync();

    public async Task DisposeAsync() => output.WriteLine(await machines.ReadLogsAsync());

    /// <summary>The dynamic port of a service's running instance.</summary>
    protected async Task<int> FindPortAsync(string service)
    {
        var allocations = await Eventually.BecomesAsync(
            async () => (await machines.GetAsync("/v1/job/shop/allocations")).AsArray().Where(IsRunning).ToList(),
            running => running.Count == 1,
            $"one instance of {service} runs",
            TimeSpan.FromMinutes(2));
        var allocation = await machines.GetAsync($"/v1/allocation/{allocations[0]!["ID"]}");
        return (int)allocation["AllocatedResources"]!["Shared"]!["Ports"]![0]!["Value"]!;

        bool IsRunning(JsonNode? allocation) => (string?)allocation!["TaskGroup"] == service && (string?)allocation["ClientStatus"] == "running";
    }
}
