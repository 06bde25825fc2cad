using System.Text.Json.Nodes;
using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Journey.Fixtures;

/// <summary>Each test has a region of its own, in which customers order at an application whose database has a standby.</summary>
public abstract class StandbyCase(BaseImage dotnet, ITestOutputHelper log) : IClassFixture<BaseImage>, IAsyncLifetime
{
    protected static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    protected ReleaseRegion Region { get; } = new();

    protected ITestOutputHelper Log => log;

    private protected DeskApp App { get; private set; } = null!;

    private protected DeskOrders Orders { get; private set; } = null!;

    /// <summary>Acknowledged orders that a restore or an undo was told to drop.</summary>
    protected HashSet<long> GivenUp { get; } = [];

    public async Task InitializeAsync()
    {
        await Region.InitializeAsync();
        App = new DeskApp(Region, dotnet, log, "desk", 8460) { HasStandby = true };
        Orders = new DeskOrders(App.Sites);
    }

    public async Task DisposeAsync()
    {
        await Orders.DisposeAsync();
        for (var machine = 0; machine < ContainerRegion.Machines; machine++)
        {
            var lines = Region.Agent(machine).Output.Split('\n').Where(line => line.Contains("olume", StringComparison.Ordinal));
            log.WriteLine($"--- node-{machine}\n{string.Join('\n', lines)}");
        }

        App.Dispose();
        await Region.DisposeAsync();
    }

    protected static int MachineOf(JsonNode volume) => ((string)volume["NodeName"]!)[^1] - '0';

    protected static string? PhaseOf(JsonNode volume) => (string?)volume["Data"]!["Standby"]?["Phase"];

    protected async Task<JsonNode> DeployAsync()
    {
        await App.CreateAsync();
        App.WriteSettings();
        await App.PbmAsync("up -yes");
        var volume = await SettleAsync("the deployment");
        Orders.TakeLongestPause();
        return volume;
    }

    /// <summary>Waits until the database takes orders and has its standby, and checks that it has every order.</summary>
    protected async Task<JsonNode> SettleAsync(string step)
    {
        await CheckOrdersAsync(step);
        return await WaitAsync("the standby is in sync", volume => PhaseOf(volume) == "InSync" && volume["Data"]!["Operation"] is null);
    }

    /// <returns>The longest time without an order since the last call.</returns>
    protected async Task<TimeSpan> CheckOrdersAsync(string step)
    {
        var count = Orders.Written.Count;
        await Eventually.BecomesAsync(() => Task.FromResult(Orders.Written.Count), now => now > count + 10, $"orders succeed after {step}", Patience);
        var written = Orders.Written;
        var lost = written.Except(GivenUp).Except(await ListOrdersAsync()).ToList();
        var pause = Orders.TakeLongestPause();
        log.WriteLine($"{DateTime.UtcNow:T} === {step}: {lost.Count} of {written.Count} rows are lost, longest pause {pause.TotalSeconds:0.0} s");
        Assert.Empty(lost);
        return pause;
    }

    protected Task<List<long>> ListOrdersAsync() =>
        Eventually.DespiteHttpErrors.BecomesAsync(() => App.ListAsync("/tickets"), _ => true, "the application lists its orders", Patience);

    protected async Task<JsonNode> WaitAsync(string what, Func<JsonNode, bool> isReached, string name = "desk--db")
    {
        var shown = "";
        return await Eventually.BecomesAsync(ReadAsync, isReached, what, Patience);

        async Task<JsonNode> ReadAsync()
        {
            var volume = (await Region.GetAsync("/v1/volumes/data")).AsArray().Single(found => (string?)found!["Name"] == name)!;
            var said = $"{volume["Standby"]}. {volume["Progress"]}";
            if (said != shown) log.WriteLine($"{DateTime.UtcNow:T} {shown = said}");
            return volume;
        }
    }

    protected async Task<int> FindStandbyAsync(JsonNode volume) =>
        ((string)(await Region.GetAsync($"/v1/node/{volume["Data"]!["Standby"]!["Place"]!["NodeID"]}"))["Name"]!)[^1] - '0';

    /// <summary>The others notice it only by its silence.</summary>
    protected async Task CutPowerAsync(int machine)
    {
        Region.Entrance = ContainerRegion.Others(machine).First();
        log.WriteLine($"{DateTime.UtcNow:T} node-{machine} loses its power");
        await Region.CutOffAsync(machine);
        await Region.PowerOffAsync(machine);
    }

    protected async Task PowerOnAsync(int machine)
    {
        await Region.ReconnectAsync(machine);
        await Region.CrashAgentAsync(machine);
        await WaitForMachinesAsync();
    }

    protected Task WaitForMachinesAsync() => Eventually.IsSoAsync(
        async () => (await Region.GetAsync("/v1/nodes")).AsArray().All(node => (string?)node!["Status"] == "ready")
            && (await Region.GetAsync("/v1/agent/members"))["Members"]!.AsArray().All(server => (string?)server!["Status"] == "alive")
            && await AllAnswerAsync(),
        "all machines are back",
        Patience);

    private async Task<bool> AllAnswerAsync()
    {
        foreach (var machine in Enumerable.Range(0, ContainerRegion.Machines))
        {
            if ((await PbmProcess.RunAsync(["node", "status", "-address", $"https://{Region.Address(machine)}:4646"], Region.User)).ExitCode != 0) return false;
        }

        return true;
    }
}
