using System.Runtime.InteropServices;
using Actors.Contracts.Serialization;

namespace Actors.Connection.Operations;

/// <summary>The commands and queries of <c>Actors.Contracts</c> over HTTP.</summary>
public sealed class MessageOperations(RegionClient client) : ApiArea(client)
{
    /// <summary>Sends a command or a query. The region carries out a repeated command only once.</summary>
    public async Task<TAnswer> AskAsync<TAnswer>(object message, CancellationToken cancellation)
    {
        byte[] body;
        using (WireClock.By(TimeProvider.System))
            body = Manifests.Write(message);
        var answer = await Put("/v1/message").With("type", Manifests.Of(message)).Body(body).SendAsync(cancellation).ConfigureAwait(false);
        return answer.MessageType is { } type
            ? (TAnswer)GatewayProtocol.ReadAnswer(type, JsonMarshal.GetRawUtf8Value(answer.Body))
            : throw Client.Failure($"{Client.Address} is not an agent. Set NOMAD_ADDR to the address of one. By default, agents listen on port 4646.");
    }
}
