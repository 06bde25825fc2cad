using Actors.Contracts.Jobs;
using Actors.Server.Tests.Hosting;
using Actors.Server.Tests.Link;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Server.Tests.Journeys;

[Collection("clusters")]
[Needs(Need.Time)]
public sealed class ClockJourney
{
    /// <summary>More than any deadline of a command.</summary>
    private static readonly TimeSpan Offset = TimeSpan.FromMinutes(10);

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public async Task Servers_whose_clocks_differ_take_each_others_commands_and_say_that_they_differ(int direction)
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var wrong = await cluster.AddAsync("server-2", new ShiftedClock(direction * Offset));
        var right = cluster.Servers[0];
        await Eventually.IsSoAsync(() => Task.FromResult(SeesOffset(right, "server-2") && SeesOffset(wrong, "server-1")), "both know that their clocks differ");
        Assert.InRange(direction * OffsetSeenBy(right, "server-2"), Offset - TimeSpan.FromSeconds(5), Offset + TimeSpan.FromSeconds(5));
        Assert.Equal(TimeSpan.Zero, OffsetSeenBy(right, "server-1"));

        // Each job has its entity on either server.
        await using var client = await FakeClient.ConnectAsync(wrong.Link, Samples.Node("client-1"));
        await client.WelcomeAsync();
        var begun = DateTimeOffset.UtcNow;
        for (var i = 0; i < 8; i++)
        {
            var name = $"job-{i}";
            await (i % 2 == 0 ? right : wrong).SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id(name), Samples.Service(name)));
        }

        await client.RunningAsync(8);

        // Whoever decided, the times are those of the leader: progress deadlines and drains follow from them.
        var state = await right.Region.Replica.ReadConsistentAsync(CancellationToken.None);
        Assert.All(state.Deployments, d => Assert.InRange(d.CreateTime, begun - TimeSpan.FromSeconds(5), DateTimeOffset.UtcNow + TimeSpan.FromSeconds(5)));
    }

    private static bool SeesOffset(TestServer server, string other) => server.Region.Members.Any(m => m.Name == other && m.ClockOffset != TimeSpan.Zero);

    private static TimeSpan OffsetSeenBy(TestServer server, string other) => server.Region.Members.First(m => m.Name == other).ClockOffset;
}
