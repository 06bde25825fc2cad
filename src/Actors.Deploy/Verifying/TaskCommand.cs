using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;

namespace Actors.Deploy.Verifying;

/// <summary>Runs a short command in a task without a terminal, in Nomad's frames.</summary>
internal static class TaskCommand
{
    private const int ChunkBytes = 8 * 1024;
    private const int MaxBytes = 4 * 1024 * 1024;

    /// <returns>What it has written to standard output until it ended, or until the limit.</returns>
    public static async Task<string> RunAsync(WebSocket socket, byte[] input, CancellationToken cancellation)
    {
        foreach (var chunk in input.Chunk(ChunkBytes))
            await SendAsync(new JsonObject { ["data"] = Convert.ToBase64String(chunk) }).ConfigureAwait(false);
        await SendAsync(new JsonObject { ["close"] = true }).ConfigureAwait(false);

        var output = new List<byte>();
        while (output.Count < MaxBytes && await ReceiveAsync(socket, cancellation).ConfigureAwait(false) is { } frame)
        {
            output.AddRange(Convert.FromBase64String((string?)frame["stdout"]?["data"] ?? ""));
            if ((bool?)frame["exited"] == true)
                break;
        }

        return Encoding.UTF8.GetString(output.ToArray());

        Task SendAsync(JsonObject stdin)
        {
            var message = Encoding.UTF8.GetBytes(new JsonObject { ["stdin"] = stdin }.ToJsonString());
            return socket.SendAsync(new ArraySegment<byte>(message), WebSocketMessageType.Text, endOfMessage: true, cancellation);
        }
    }

    private static async Task<JsonNode?> ReceiveAsync(WebSocket socket, CancellationToken cancellation)
    {
        var buffer = new byte[ChunkBytes];
        var message = new List<byte>();
        while (message.Count < MaxBytes)
        {
            var received = await socket.ReceiveAsync(buffer.AsMemory(), cancellation).ConfigureAwait(false);
            if (received.MessageType == WebSocketMessageType.Close)
                return socket.CloseStatusDescription is { Length: > 0 } reason ? throw new DeployException(reason) : null;
            message.AddRange(buffer.AsSpan(0, received.Count));
            if (received.EndOfMessage)
                return JsonNode.Parse(message.ToArray());
        }

        return null;
    }
}
