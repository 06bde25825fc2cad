using Actors.Contracts.Link;
using Actors.Server.Tests.Hosting;
using Actors.Testing;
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

    [Fact]
    public async Task A_server_that_has_not_caught_up_serves_no_variables()
    {
        await using var server = await TestServer.LaunchAsync(o => o with { BootstrapExpect = 3, Seeds = [$"127.0.0.1:{FreePorts.Take(1)[0]}"] });
        using var channel = GrpcChannel.ForAddress(server.Link);
        using var call = channel.CreateCallInvoker().AsyncUnaryCall(ReadVariables, null, default, new VariablesQuery());

        var refusal = await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);

        Assert.Equal(new Status(StatusCode.Unavailable, "this server is still starting"), refusal.Status);
    }
}
