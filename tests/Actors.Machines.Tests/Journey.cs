using Xunit.Abstractions;

namespace Actors.Machines.Tests;

public sealed class MachinesFixture : ThreeMachines, IAsyncLifetime;

/// <summary>All journeys share the machines, so that these are set up once.</summary>
[CollectionDefinition(Name)]
public sealed class MachinesCollection : ICollectionFixture<MachinesFixture>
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
}
