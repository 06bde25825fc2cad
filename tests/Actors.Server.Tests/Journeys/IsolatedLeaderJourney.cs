using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Server.Hosting;
using Actors.Server.Tests.Hosting;
using Actors.Server.Tests.RegionLog;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Server.Tests.Journeys;

[Collection("clusters")]
[Needs(Need.Programs)]
public sealed class IsolatedLeaderJourney(PostgresFixture postgres) : IClassFixture<PostgresFixture>
{
    [Fact]
    public async Task A_leader_that_reaches_neither_the_others_nor_the_database_answers_no_consistent_read()
    {
        var database = await postgres.Server.CreateDatabaseAsync("isolated");
        await using var gate = new TcpGate(postgres.Server.Port);
        await using var cluster = new TestCluster
        {
            Storage = name => new StorageOptions
            {
                Kind = StorageKind.PostgreSql,
                ConnectionString = name == "server-1" ? database.Replace($"Port={postgres.Server.Port}", $"Port={gate.Port}", StringComparison.Ordinal) : database,
            },
        };
        await cluster.GrowAsync(3);
        var (old, other) = (cluster.Servers[0], cluster.Servers[1]);
        await other.SendWhenAvailableAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("before"), Samples.Service("before")));
        Assert.Equal("server-1", other.Region.Leader!.Name);

        gate.Refuse();
        await cluster.CutAsync(old);
        await Eventually.IsSoAsync(async () => await RegisterAsync(other, "after"), "another server leads", TestServer.Patience);

        // It is removed from the cluster sooner or later, and joins again when it can: whatever it answers must be up to date.
        for (var i = 0; i < 20; i++)
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(250));
            try
            {
                Assert.NotNull((await old.Region.Replica.ReadConsistentAsync(patience.Token)).FindJob(Samples.Id("after")));
            }
            catch (Exception e) when (e is RegionUnavailableException or OperationCanceledException)
            {
                // No answer is right as well.
            }
        }

        gate.Open();
        await cluster.HealAsync(old);
        await old.EventuallyAsync(s => s.FindJob(Samples.Id("after")), "it has what the others wrote");
    }

    private static async Task<bool> RegisterAsync(TestServer server, string job)
    {
        var context = new CommandContext(Guid.NewGuid().ToString(), DateTimeOffset.UtcNow.AddSeconds(2));
        return await server.Region.SendAsync(new RegisterJob(context, Samples.Id(job), Samples.Service(job)), CancellationToken.None) is JobChanged;
    }
}
