using System.Collections.Immutable;
using System.Threading.Channels;
using Actors.Contracts.Link;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Api.Monitoring;

/// <summary>The log of this agent, for whoever follows it.</summary>
public interface IAgentLog
{
    /// <summary>The lines that are logged from now on, as <c>/v1/agent/monitor</c> answers them.</summary>
    IAsyncEnumerable<ReadOnlyMemory<byte>> FollowAsync(MonitorArguments arguments, CancellationToken cancellationToken);
}

/// <summary>Hands this agent's log to whoever follows it. Costs nothing while nobody does.</summary>
internal sealed class LogFeed(TimeProvider time) : ILoggerProvider, IAgentLog
{
    /// <summary>How many lines a slow reader may be behind; then the oldest are dropped.</summary>
    private const int Backlog = 4096;

    private ImmutableArray<Follower> _followers = [];

    /// <summary>Whether anybody follows the log at this level or a lower one.</summary>
    public bool IsFollowed(LogLevel level) => _followers.Any(follower => level >= follower.Level);

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> FollowAsync(MonitorArguments arguments, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var lines = Channel.CreateBounded<LogLine>(new BoundedChannelOptions(Backlog) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true });
        var follower = new Follower(LogLine.ReadLevel(arguments.Level) ?? LogLevel.Information, lines);
        ImmutableInterlocked.Update(ref _followers, all => all.Add(follower));
        try
        {
            await foreach (var line in lines.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
                yield return line.Write(arguments.Json, arguments.Plain);
        }
        finally
        {
            ImmutableInterlocked.Update(ref _followers, all => all.Remove(follower));
        }
    }

    public ILogger CreateLogger(string categoryName) => new FeedLogger(this, categoryName);

    public void Dispose()
    {
        foreach (var follower in _followers)
            follower.Lines.Writer.TryComplete();
    }

    private void Write(LogLine line)
    {
        foreach (var follower in _followers)
        {
            if (line.Level >= follower.Level)
                follower.Lines.Writer.TryWrite(line);
        }
    }

    private sealed record Follower(LogLevel Level, Channel<LogLine> Lines);

    private sealed class FeedLogger(LogFeed feed, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => feed.IsFollowed(logLevel);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
                feed.Write(new LogLine(feed.Time.GetUtcNow(), logLevel, category, formatter(state, exception), exception?.ToString()));
        }
    }

    private TimeProvider Time => time;
}

internal static class LogFeedHosting
{
    public static void AddLogFeed(this IServiceCollection services)
    {
        services.AddSingleton<RecentLog>();
        services.AddSingleton<ILoggerProvider>(provider => provider.GetRequiredService<RecentLog>());
        services.AddSingleton<LogFeed>();
        services.AddSingleton<IAgentLog>(provider => provider.GetRequiredService<LogFeed>());
        services.AddSingleton<ILoggerProvider>(provider => provider.GetRequiredService<LogFeed>());

        // Its own filter decides, so that debug messages can be followed whatever the agent writes to its console.
        services.Configure<LoggerFilterOptions>(options => options.Rules.Add(new LoggerFilterRule(typeof(LogFeed).FullName, null, LogLevel.Trace, null)));
    }
}
