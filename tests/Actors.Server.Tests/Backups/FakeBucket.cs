using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Tests.Backups;

/// <summary>As much of S3 as backups and images need. It checks the hash of each body, and that requests are signed with the key.</summary>
internal sealed class FakeBucket : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, byte[]> _objects = new();
    private readonly WebApplication _app;

    private FakeBucket(WebApplication app) => _app = app;

    public bool Refuses { get; set; }

    /// <summary>How many of the next requests are answered with 503.</summary>
    public int Failures { get; set; }

    /// <summary>The answer to every request, as from a server that is no bucket.</summary>
    public string? Page { get; set; }

    /// <summary>When all objects seem to have been stored.</summary>
    public DateTimeOffset Modified { get; set; } = DateTimeOffset.UtcNow;

    public string Address => _app.Urls.First();

    public static async Task<FakeBucket> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var store = new FakeBucket(builder.Build());
        store._app.Run(store.AnswerAsync);
        await store._app.StartAsync();
        return store;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task AnswerAsync(HttpContext context)
    {
        var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        var isSigned = context.Request.Headers.Authorization.ToString().StartsWith("AWS4-HMAC-SHA256 Credential=key/", StringComparison.Ordinal)
            && context.Request.Headers["x-amz-content-sha256"] == Convert.ToHexStringLower(SHA256.HashData(body.ToArray()));
        if (Refuses || !isSigned)
            await RefuseAsync(context, 403, "AccessDenied");
        else if (Failures > 0)
            await FailAsync(context);
        else if (Page is not null)
            await context.Response.WriteAsync(Page);
        else
            await ServeAsync(context, body);
    }

    private Task FailAsync(HttpContext context)
    {
        Failures--;
        return RefuseAsync(context, 503, "ServiceUnavailable");
    }

    private static Task RefuseAsync(HttpContext context, int status, string code)
    {
        context.Response.StatusCode = status;
        return context.Response.WriteAsync($"<Error><Code>{code}</Code></Error>");
    }

    private async Task ServeAsync(HttpContext context, MemoryStream body)
    {
        var path = context.Request.Path.Value!;
        switch (context.Request.Method)
        {
            case "PUT":
                _objects[path] = body.ToArray();
                break;
            case "DELETE":
                context.Response.StatusCode = _objects.TryRemove(path, out _) ? 204 : 404;
                break;
            case "GET" or "HEAD" when !context.Request.Query.ContainsKey("list-type"):
                context.Response.StatusCode = _objects.TryGetValue(path, out var content) ? 200 : 404;
                context.Response.Headers.LastModified = Modified.ToString("R");
                context.Response.ContentLength = content?.Length;

                // Stores that encrypt have tags that are not the MD5 of the content.
                context.Response.Headers.ETag = "\"opaque\"";
                if (content is not null && context.Request.Method == "GET") await context.Response.Body.WriteAsync(content);
                break;
            default:
                var prefix = "/bucket/" + context.Request.Query["prefix"];
                var found = _objects.Where(o => o.Key.StartsWith(prefix, StringComparison.Ordinal)).Select(o => $"<Contents><Key>{o.Key["/bucket/".Length..]}</Key><Size>{o.Value.Length}</Size></Contents>");
                var list = $"<Name>bucket</Name>{string.Concat(found)}";
                await context.Response.WriteAsync($"<ListBucketResult xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">{list}</ListBucketResult>");
                break;
        }
    }
}
