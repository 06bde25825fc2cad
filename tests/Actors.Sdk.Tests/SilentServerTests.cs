using Actors.Contracts;
using Actors.Contracts.Queries;
using Actors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Actors.Sdk.Tests;

/// <summary>A service that uses HTTP, and a server that neither answers nor refuses.</summary>
[Collection(nameof(AgentCollection))]
public sealed class SilentServerTests(AgentFixture agent)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_next_server_answers(bool isSwitchedOff)
    {
        using var silent = isSwitchedOff ? SilentServer.SwitchedOff() : SilentServer.Hanging();
        await using var services = ServicesFor($"http://{silent.Address}", agent.HttpServer);

        var listed = await services.GetRequiredService<IRegionClient>().ReadAsync(new ListServers());

        Assert.Equal(agent.HttpServer, $"http://{Assert.Single(listed.Servers).HttpAddress}");
    }

    [Fact]
    public async Task A_handshake_that_takes_too_long_is_tried_again()
    {
        using var silent = SilentServer.Hanging();
        await using var services = ServicesFor($"https://{silent.Address}");
        using var stop = new CancellationTokenSource(Patience);

        var reading = services.GetRequiredService<IRegionClient>().ReadAsync(new ListServers(), stop.Token);

        // The second connection repeats the request while the first one is still open. The third one follows a timeout.
        using var first = await silent.AcceptAsync(stop.Token);
        using var second = await silent.AcceptAsync(stop.Token);
        var accepting = silent.AcceptAsync(stop.Token);
        Assert.Same(accepting, await Task.WhenAny(reading, accepting));
        using var third = await accepting;
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
    }

    [Fact]
    public async Task A_log_is_read_from_the_next_server_even_if_the_silence_outlasts_the_timeout()
    {
        using var silent = SilentServer.Hanging();
        var time = new FakeTimeProvider();
        await using var services = new ServiceCollection()
            .AddSingleton<TimeProvider>(time)
            .AddActors(o => o.Servers = [$"http://{silent.Address}", agent.HttpServer])
            .BuildServiceProvider();
        using var stop = new CancellationTokenSource(Patience);
        var region = services.GetRequiredService<IRegionClient>();
        var lines = region.ReadLogsAsync(new AllocationId(Guid.NewGuid()), "main").GetAsyncEnumerator(stop.Token);

        var reading = lines.MoveNextAsync().AsTask();
        using var connection = await silent.AcceptAsync(stop.Token);
        time.Advance(TimeSpan.FromSeconds(35));

        // Only the agent can know that the allocation does not exist.
        var refusal = await Assert.ThrowsAsync<RegionException>(() => reading);
        Assert.Equal(RefusalKind.NotFound, refusal.Kind);
    }

    private static ServiceProvider ServicesFor(params string[] servers) =>
        new ServiceCollection().AddActors(o => (o.Servers, o.Timeout) = ([.. servers], Patience)).BuildServiceProvider();
}
