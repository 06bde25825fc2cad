using System.Collections.Concurrent;
using Actors.Api.Telemetry;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Api.Monitoring;

/// <summary>Keeps the last lines of the agent's log, and counts all by level. Unlike <see cref="LogFeed"/>, it gets only what the agent prints.</summary>
internal sealed class RecentLog(TimeProvider time) : ILoggerProvider
{
    public const string RoutePath = "/v1/agent/monitor/recent";

    private const int MaxLines = 200;
    private const int MaxTextLength = 4096;

    private readonly ConcurrentQueue<LogLine> _lines = new();

    public static async Task AnswerAsync(HttpContext http)
    {
        http.Response.ContentType = "text/plain; charset=utf-8";
        foreach (var line in http.RequestServices.GetRequiredService<RecentLog>()._lines.ToArray())
            await http.Response.Body.WriteAsync(line.Write(json: false, plain: true), http.RequestAborted);
    }

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void Dispose() => _lines.Clear();

    private static string Shorten(string text) => text.Length > MaxTextLength ? text[..MaxTextLength] : text;

    private void Add(LogLevel level, string category, string message, Exception? exception)
    {
        var cause = exception is null ? null : Shorten($"{exception.GetType().Name}: {exception.Message}");
        var line = new LogLine(time.GetUtcNow(), level, category, Shorten(message), cause);
        ApiMetrics.LogEvents.Add(1, new KeyValuePair<string, object?>("level", line.Word.ToLowerInvariant()));
        _lines.Enqueue(line);
        if (_lines.Count > MaxLines)
            _lines.TryDequeue(out _);
    }

    private sealed class Logger(RecentLog log, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            log.Add(logLevel, category, formatter(state, exception), exception);
    }
}
