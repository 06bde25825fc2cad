using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Serialization;
using Actors.Contracts.Services;
using Actors.Server.Tests.Hosting;
using Actors.State;
using Google.Protobuf;
using Xunit;

namespace Actors.Server.Tests.Link;

/// <summary>Clients that follow the region's services are sent what changes, and only that.</summary>
public sealed class ServiceFeedSpecs : IAsyncLifetime
{
    private TestServer _server = null!;
    private FakeClient _offering = null!;
    private AllocationId _allocation;

    public async Task InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        _offering = await FakeClient.ConnectAsync(_server.Link, Samples.Node("offering"));
        await _server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("web"), Samples.Service("web")));
        _allocation = AllocationId.Parse(Assert.Single(await _offering.RunningAsync(1)).Id);
    }

    public async Task DisposeAsync()
    {
        await _offering.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task A_follower_gets_all_services_first_and_then_what_changes()
    {
        await OfferAsync("web", "api");
        await using var client = await FollowAsync(0, 0);

        var whole = await NextAsync(client);
        Assert.True(whole.Whole);
        Assert.Equal(["api", "web"], ChangeOf(whole).Registered.Select(r => r.Service.Name).Order());
        Assert.All(ChangeOf(whole).Registered, r => Assert.Equal("offering", r.NodeName));

        await OfferAsync("web");
        var next = await NextAsync(client);
        Assert.False(next.Whole);
        Assert.Empty(ChangeOf(next).Registered);
        Assert.Equal("api", Assert.Single(ChangeOf(next).Deregistered).Name);
        Assert.Equal(_server.Region.State.Services.Single().Digest, next.Digest);
    }

    [Fact]
    public async Task One_who_comes_back_gets_what_it_missed_or_nothing()
    {
        await OfferAsync("web");
        await using var first = await FollowAsync(0, 0);
        var known = await NextAsync(first);
        await OfferAsync("web", "api");
        var changed = await NextAsync(first);

        await using var late = await FollowAsync(known.Index, known.Digest);
        Assert.Equal("api", Assert.Single(ChangeOf(await NextAsync(late)).Registered).Service.Name);

        await using var current = await FollowAsync(changed.Index, changed.Digest);
        await using var wrong = await FollowAsync(changed.Index, changed.Digest + 1);
        Assert.True((await NextAsync(wrong)).Whole);
        Assert.Empty(ChangeOf(await NextAsync(current)).Registered);
    }

    [Theory]
    [InlineData(true, 3, 3)]
    [InlineData(false, 3, 4)]
    [InlineData(true, 300, 1)]
    public async Task What_a_client_has_missed_counts_only_with_the_last_frame(bool knowsEarlier, int changes, int frames)
    {
        await OfferAsync("web");
        await using var first = await FollowAsync(0, 0);
        var known = await NextAsync(first);
        var latest = known;
        foreach (var change in Enumerable.Range(0, changes))
        {
            await OfferAsync(change % 2 == 0 ? ["web", "api"] : ["web"]);
            latest = await NextAsync(first);
        }

        await using var late = knowsEarlier ? await FollowAsync(known.Index, known.Digest) : await FollowAsync(0, 0);

        List<Contracts.Link.Services> missed = [await NextAsync(late)];
        while (missed[^1].More)
            missed.Add(await NextAsync(late));
        Assert.Equal((frames, latest.Index, latest.Digest), (missed.Count, missed[^1].Index, missed[^1].Digest));
    }

    [Fact]
    public async Task A_blocking_query_for_services_is_woken()
    {
        var waiting = _server.Region.Replica.WaitForChangeAsync(WatchTarget.Services, _server.Region.State.TableIndex(StateTable.Services) + 1, TestServer.Patience, CancellationToken.None);

        await OfferAsync("web");

        Assert.Single((await waiting.WaitAsync(TestServer.Patience / 2)).Services);
    }

    private async Task<FakeClient> FollowAsync(ulong index, ulong digest)
    {
        var client = await FakeClient.ConnectAsync(_server.Link, Samples.Node(Guid.NewGuid().ToString()));
        await client.WelcomeAsync();
        await client.SendAsync(new ClientFrame { FollowServices = new FollowServices { Index = index, Digest = digest } });
        return client;
    }

    private async Task OfferAsync(params string[] names)
    {
        var services = names.Select(name => new ServiceInstance(name, "task", "", "10.0.0.1", 80) { Ready = true }).ToArray();
        IReadOnlyList<AllocationReport> reports =
        [
            new(_allocation, AllocationClientStatus.Running, "", new Dictionary<string, TaskState>(), null, DateTimeOffset.UtcNow) { Services = [.. services] },
        ];
        var id = Guid.NewGuid().ToString();
        await _offering.SendAsync(new ClientFrame { Reports = new Reports { BatchId = id, ReportsJson = ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(reports, ContractsJson.Default.IReadOnlyListAllocationReport)) } });
        Assert.Equal("", (await _offering.EventuallyAsync(() => _offering.Acks.GetValueOrDefault(id), "the report is acknowledged")).Error);
        await _server.EventuallyAsync(state => state.Services.Count() == names.Length ? state : null, "the services are registered");
    }

    private static async Task<Contracts.Link.Services> NextAsync(FakeClient client)
    {
        Contracts.Link.Services? services = null;
        await client.EventuallyAsync(() => client.Calls.TryDequeue(out var frame) && frame.Services is { } found ? services = found : null, "services");
        return services!;
    }

    private static ServiceTableChange ChangeOf(Contracts.Link.Services services) =>
        JsonSerializer.Deserialize(CompressedJson.Decompress(services.ChangeDeflated.ToByteArray()), ContractsJson.Default.ServiceTableChange)!;
}
