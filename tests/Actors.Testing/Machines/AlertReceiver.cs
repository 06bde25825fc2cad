using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;

namespace Actors.Testing.Machines;

/// <summary>A webhook that keeps the texts of the alerts that it receives.</summary>
public sealed class AlertReceiver : IDisposable
{
    private readonly HttpListener _listener = new();
    private readonly ConcurrentQueue<string> _texts = new();
    private int _heartbeats;

    public AlertReceiver(string address)
    {
        Url = $"http://{address}:{FreePorts.TakeRow(1)}/";
        _listener.Prefixes.Add(Url);
        _listener.Start();
        _ = ReceiveAsync();
    }

    public string Url { get; }

    /// <summary>All texts since the last <see cref="Clear"/>.</summary>
    public string Text => string.Join('\n', _texts);

    public IReadOnlyList<string> Messages => [.. _texts];

    /// <summary>The number of requests without a body.</summary>
    public int Heartbeats => Volatile.Read(ref _heartbeats);

    public void Clear() => _texts.Clear();

    public void Dispose() => _listener.Close();

    private async Task ReceiveAsync()
    {
        while (_listener.IsListening)
        {
            var context = await _listener.GetContextAsync();
            if (context.Request.HttpMethod == HttpMethod.Get.Method) Interlocked.Increment(ref _heartbeats);
            else _texts.Enqueue((string)(await JsonNode.ParseAsync(context.Request.InputStream))!["text"]!);
            context.Response.Close();
        }
    }
}
