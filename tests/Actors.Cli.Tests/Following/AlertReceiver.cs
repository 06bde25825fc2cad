using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Actors.Testing;
using Microsoft.AspNetCore.Http;

namespace Actors.Cli.Tests.Following;

/// <summary>A webhook for alerts in the generic format.</summary>
internal sealed class AlertReceiver : LoopbackServer
{
    public const string Secret = "s3cret-hook";

    private readonly ConcurrentQueue<JsonNode> _messages = [];

    public string Url => $"http://{Host}/{Secret}";

    public IReadOnlyList<JsonNode> Alerts(string kind) => [.. _messages.SelectMany(message => message["alerts"]!.AsArray()).OfType<JsonNode>().Where(alert => (string?)alert["kind"] == kind)];

    public async Task<JsonNode> WaitForAsync(string kind, string subject) =>
        (await Eventually.BecomesAsync(() => Task.FromResult(Alerts(kind).FirstOrDefault(alert => (string?)alert["subject"] == subject)), alert => alert is not null, $"alert {kind} for {subject}", TimeSpan.FromMinutes(2)))!;

    protected override async Task HandleAsync(HttpContext context)
    {
        if (context.Request.Path == $"/{Secret}") _messages.Enqueue((await JsonNode.ParseAsync(context.Request.Body))!);
        else context.Response.StatusCode = 404;
    }
}
