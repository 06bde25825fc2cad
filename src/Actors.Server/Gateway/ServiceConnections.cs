using System.Net;
using Actors.Server.Remoting;
using Akka.Event;
using Google.Protobuf;

namespace Actors.Server.Gateway;

/// <summary>
/// The connections to the cluster port of an encrypted region whose callers have no certificate. Nothing of them reaches an actor system, not even one with
/// only the gateway in it: Akka.Remote believes the address that a caller claims, connects to it, and sends it the answers of whoever had it before.
/// </summary>
/// <param name="greeting">The frame that accepts an association.</param>
internal sealed class ServiceConnections(RegionGateway gateway, ByteString greeting, TimeProvider time, ILoggingAdapter log)
{
    private readonly ConnectionQuota _all = new(total: 4000, perAddress: 1000);

    /// <summary>Connections that have not sent a valid token yet.</summary>
    private readonly ConnectionQuota _unknown = new(total: 128, perAddress: 32);

    private readonly CancellationTokenSource _closed = new();

    /// <summary>Answers the messages of a connection until it ends, and disposes it.</summary>
    public async Task ServeAsync(Stream stream, IPEndPoint caller)
    {
        using var place = _all.TryTake(caller.Address);
        using var unknown = _unknown.TryTake(caller.Address);
        await using (stream.ConfigureAwait(false))
        {
            if (place is null || unknown is null)
                log.Debug("The connection of service {Caller} was refused, because there are too many", caller);
            else
                await new ServiceConnection(stream, caller, gateway, unknown, time, log).RunAsync(greeting, _closed.Token).ConfigureAwait(false);
        }
    }

    /// <summary>Ends all connections, so that their services move to other servers.</summary>
    public void Close() => _ = _closed.CancelAsync();
}
