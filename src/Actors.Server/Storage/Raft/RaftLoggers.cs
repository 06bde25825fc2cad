using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Storage.Raft;

/// <summary>
/// The loggers of the Raft library. It reports an error when a caller closes its connection early, as candidates do in a normal election.
/// The agent itself reports refused certificates.
/// </summary>
internal sealed class RaftLoggers(ILoggerFactory host) : ILoggerFactory
{
    private const string HandshakeFailed = "DotNext.Net.Cluster.TlsHandshakeFailed";

    public ILogger CreateLogger(string categoryName) =>
        categoryName.EndsWith(".TcpServer", StringComparison.Ordinal) ? new Logger(host.CreateLogger(categoryName)) : host.CreateLogger(categoryName);

    public void AddProvider(ILoggerProvider provider) => host.AddProvider(provider);

    public void Dispose()
    {
        // The host owns its factory.
    }

    private sealed class Logger(ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var isAbandoned = eventId.Name == HandshakeFailed
                ? exception is IOException or OperationCanceledException
                : exception is IOException { InnerException: SocketException } or EndOfStreamException;
            inner.Log(isAbandoned ? LogLevel.Debug : logLevel, eventId, state, exception, formatter);
        }
    }
}
