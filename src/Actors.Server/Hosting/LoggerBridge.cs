using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Dispatch;
using Akka.Event;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Actors.Server.Hosting;

/// <summary>Carries the host's logger factory into the actor system.</summary>
internal sealed class LoggerFactorySetup(ILoggerFactory factory) : Setup
{
    /// <summary>The host's.</summary>
    public ILoggerFactory Factory { get; } = factory;

    /// <summary>Completes when this server and those that started with it should be ready.</summary>
    public Task Started { get; init; } = Task.CompletedTask;
}

/// <summary>Hands the actor system's log to the host's, each actor class as a category.</summary>
internal sealed class LoggerBridge : UntypedActor, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    private readonly LoggerFactorySetup _setup = Context.System.Settings.Setup.Get<LoggerFactorySetup>() is { HasValue: true } setup
        ? setup.Value
        : throw new InvalidOperationException($"the actor system was created without a {nameof(LoggerFactorySetup)}");

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case InitializeLogger:
                Sender.Tell(new LoggerInitialized());
                break;
            case LogEvent log:
                var category = log.LogClass is { } source && source != typeof(DummyClassForStringSources) ? source.FullName! : "Akka";
                var level = IsExpected(log) ? LogLevel.Debug : LevelOf(log.LogLevel());
                _setup.Factory.CreateLogger(category).Log(level, default, log, log.Cause, static (e, _) => $"{e.Message} [{e.LogSource}]");
                break;
        }
    }

    private bool IsExpected(LogEvent log)
    {
        // A broken connection is news for the failure detection, which tells what follows from it. The type is internal.
        if (log.Cause?.GetType().Name == "EndpointDisassociatedException")
            return true;

        // Servers start one after another. Akka warns of each attempt to reach one, and the server itself logs whom it waits for.
        var isAboutPeers = log.LogClass?.Namespace is "Akka.Remote" or "Akka.Cluster.Sharding"
            || log.LogSource.StartsWith("remoting", StringComparison.Ordinal);
        var isRetry = log is Warning || (log is Error { Cause: null } && log.LogClass?.Name == "DDataShardCoordinator");
        return isAboutPeers && isRetry && !_setup.Started.IsCompleted;
    }

    private static LogLevel LevelOf(Akka.Event.LogLevel level) => level switch
    {
        Akka.Event.LogLevel.DebugLevel => LogLevel.Debug,
        Akka.Event.LogLevel.InfoLevel => LogLevel.Information,
        Akka.Event.LogLevel.WarningLevel => LogLevel.Warning,
        _ => LogLevel.Error,
    };
}

/// <summary>What is logged before the host's log is there, and after it is gone: errors only, to the standard error.</summary>
internal sealed class EarlyLogger : MinimalLogger
{
    protected override void Log(object message)
    {
        if (message is Error error)
            Console.Error.WriteLine($"{error.LogSource}: {error.Message} {error.Cause}");
    }
}
