using Actors.Contracts.Link;
using Actors.Server.Hosting;
using Actors.Server.Tests.Hosting;
using Actors.Testing;
using Actors.Testing.Tiers;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Xunit;

namespace Actors.Server.Tests.Journeys;

public sealed class StartingLinkJourney
{
    private static readonly Method<VariablesQuery, VariablesAnswer> ReadVariables = new(
        MethodType.Unary,
        "actors.link.v1.ClientLink",
        "ReadVariables",
        Marshallers.Create(query => query.ToByteArray(), VariablesQuery.Parser.ParseFrom),
        Marshallers.Create(answer => answer.ToByteArray(), VariablesAnswer.Parser.ParseFrom));

    private static readonly Status StillStarting = new(StatusCode.Unavailable, "this server is still starting");

    [Fact]
    public async Task A_server_that_has_not_caught_up_serves_no_variables()
    {
        await using var server = await TestServer.LaunchAsync(o => o with { BootstrapExpect = 3, Seeds = [$"127.0.0.1:{FreePorts.Take(1)[0]}"] });

        Assert.Equal(StillStarting, await GetRefusalAsync(server, new VariablesQuery()));
        Assert.Equal(StillStarting, await GetRefusalAsync(server, new VariablesQuery { AllowStale = true }));
    }

    [Fact]
    [Needs(Need.Time)]
    public async Task A_server_that_restarts_without_a_quorum_serves_its_stored_state_on_request()
    {
        using var folder = new TemporaryFolder("actors-stale-");
        var ports = FreePorts.Take(4);
        TestServer[] servers = [await LaunchAsync(0), await LaunchAsync(1)];
        await Task.WhenAll(servers.Select(server => server.Node.Ready)).WaitAsync(TestServer.Patience);
        var index = servers[0].Region.State.Index;
        await Task.WhenAll(servers.Select(server => server.StopAsync()));

        await using var alone = await LaunchAsync(0);

        // The query has no proof, so the server refuses it once it reads its state.
        var stale = new VariablesQuery { AllowStale = true };
        await Eventually.BecomesAsync(
            () => GetRefusalAsync(alone, stale), status => status.StatusCode == StatusCode.PermissionDenied, "the server reads its state", TestServer.Patience);
        Assert.InRange(alone.Region.State.Index, index, ulong.MaxValue);
        Assert.Equal(StillStarting, await GetRefusalAsync(alone, new VariablesQuery()));

        Task<TestServer> LaunchAsync(int number) => TestServer.LaunchAsync(
            o => o with
            {
                Name = $"server-{number}",
                Storage = new StorageOptions { Kind = StorageKind.Raft },
                ClusterPort = ports[number],
                RaftPort = ports[number + 2],
                BootstrapExpect = 2,
                Seeds = [$"127.0.0.1:{ports[0]}", $"127.0.0.1:{ports[1]}"],
                StaleVariablesDelay = TimeSpan.Zero,
            },
            folder.At($"{number}"));
    }

    private static async Task<Status> GetRefusalAsync(TestServer server, VariablesQuery query)
    {
        using var channel = GrpcChannel.ForAddress(server.Link);
        using var call = channel.CreateCallInvoker().AsyncUnaryCall(ReadVariables, null, default, query);
        return (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).Status;
    }
}
