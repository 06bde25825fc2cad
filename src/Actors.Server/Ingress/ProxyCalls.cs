using System.Buffers;
using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Ingress;
using Actors.Server.Volumes;

namespace Actors.Server.Ingress;

internal static class ProxyCalls
{
    private const int MaxStatusBytes = 16 * 1024 * 1024;

    /// <returns>Null: the agent does not answer. Without a proxy, the status has no lists.</returns>
    public static async Task<ProxyStatus?> FindProxyStatusAsync(this IRegion region, NodeId node, CancellationToken cancellationToken)
    {
        try
        {
            await using var call = await region.CallClientAsync(node, StreamMethods.IngressStats, "{}"u8.ToArray(), cancellationToken).ConfigureAwait(false);
            var answer = await call.FinishAsync(new ArrayBufferWriter<byte>(), MaxStatusBytes, cancellationToken).ConfigureAwait(false);
            return JsonSerializer.Deserialize(answer.Span, ProxyJson.Default.ProxyStatus);
        }
        catch (Exception e) when (e is ClientUnreachableException or ClientCallException or JsonException or VolumeException)
        {
            // It may be connecting to another server.
            return null;
        }
    }
}
