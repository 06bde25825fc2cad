using System.Collections.Concurrent;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Cli.Tests.Commands;

/// <summary>Answers like an agent, from answers written down; and keeps what it was asked.</summary>
internal sealed class RecordedAgent : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly ConcurrentDictionary<string, (int Status, byte[] Body)> _answers = [];
    private readonly Dictionary<string, Func<CancellationToken, Task>> _steps = [];
    private readonly Dictionary<string, int> _rejections = [];
    private readonly HashSet<string> _broken = [];

    private RecordedAgent(WebApplication app) => _app = app;

    public List<string> Asked { get; } = [];

    public List<string> Bodies { get; } = [];

    /// <summary>Sent with every answer.</summary>
    public Dictionary<string, string> Headers { get; } = new() { ["X-Nomad-Index"] = "7" };

    public string Address => _app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First();

    public static async Task<RecordedAgent> StartAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var app = builder.Build();
        var agent = new RecordedAgent(app);
        app.Run(agent.AnswerAsync);
        await app.StartAsync();
        return agent;
    }

    /// <summary>What a path answers, whatever its parameters. An answer for a path with its query, or with its first parameter, takes precedence.</summary>
    public RecordedAgent Answers(string path, string json, int status = 200) => Answers(path, Encoding.UTF8.GetBytes(json), status);

    public RecordedAgent Answers(string path, byte[] body, int status = 200)
    {
        _answers[path] = (status, body);
        return this;
    }

    /// <summary>Rejects the first requests to a path, as a busy region does.</summary>
    public RecordedAgent Rejects(string path, int times)
    {
        _rejections[path] = times;
        return this;
    }

    /// <summary>Ends the connection before the answer of a path is complete.</summary>
    public RecordedAgent BreaksOff(string path)
    {
        _broken.Add(path);
        return this;
    }

    /// <summary>Runs a step before each answer of a path. Its token is cancelled when the caller disconnects.</summary>
    public void Before(string path, Func<CancellationToken, Task> step) => _steps[path] = step;

    public Task<PbmRun> PbmAsync(params string[] args) => PbmRun.InProcessAsync(args, environment: new Dictionary<string, string> { ["NOMAD_ADDR"] = Address });

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task AnswerAsync(HttpContext context)
    {
        using var reader = new StreamReader(context.Request.Body);
        var body = await reader.ReadToEndAsync();
        lock (Asked)
        {
            Asked.Add($"{context.Request.Method} {context.Request.Path}{context.Request.QueryString}");
            if (body.Length > 0)
                Bodies.Add(body);
        }

        if (_steps.TryGetValue(context.Request.Path.Value!, out var step))
            await step(context.RequestAborted);

        if (_rejections.TryGetValue(context.Request.Path.Value!, out var left) && left > 0)
        {
            _rejections[context.Request.Path.Value!] = left - 1;
            context.Response.StatusCode = 429;
            context.Response.Headers.RetryAfter = "1";
            await context.Response.WriteAsync("The region is busy.");
            return;
        }

        var ofPath = _answers.GetValueOrDefault(context.Request.Path.Value!, (404, "not recorded"u8.ToArray()));
        var target = $"{context.Request.Path.Value}{context.Request.QueryString}";
        var (status, recorded) = _answers.GetValueOrDefault(target, _answers.GetValueOrDefault(target.Split('&')[0], ofPath));
        context.Response.StatusCode = status;
        foreach (var (name, value) in Headers)
            context.Response.Headers[name] = value;
        if (_broken.Contains(context.Request.Path.Value!))
            context.Response.ContentLength = recorded.Length + 1;
        await context.Response.Body.WriteAsync(recorded);
    }
}
