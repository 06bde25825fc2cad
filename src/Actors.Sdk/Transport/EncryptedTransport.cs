using System.Collections.Concurrent;
using Actors.Contracts;
using Actors.Contracts.Queries;
using Actors.Contracts.Serialization;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace Actors.Sdk.Transport;

/// <summary>
/// Sends messages to one server of an encrypted region, and to the next when that one fails. A ClusterClient cannot be used: it needs the receptionist, which
/// passes messages on to other actors.
/// </summary>
internal sealed class EncryptedTransport : IAkkaTransport
{
    /// <summary>Akka drops messages for a moment after a connection has failed.</summary>
    private static readonly TimeSpan GreetAgainAfter = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan RelearnAfter = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Link> _links = new(StringComparer.OrdinalIgnoreCase);
    private readonly IReadOnlyList<string> _configured;
    private readonly string? _token;
    private readonly TimeProvider _time;
    private readonly string _caFile;
    private ActorSystem? _system;
    private List<string> _servers;
    private string _current;
    private long? _learnedAt;
    private bool _isDisposed;

    public EncryptedTransport(IReadOnlyList<(string Host, int Port)> servers, string caFile, string? token, TimeProvider time)
    {
        (_caFile, _token, _time) = (caFile, token, time);
        _configured = _servers = [.. servers.Select(server => $"{server.Host}:{server.Port}").Distinct()];
        _current = _servers[0];
    }

    /// <summary>One connection to a server, from its first attempt to its end.</summary>
    private sealed class Link(string server)
    {
        public string Server => server;

        /// <summary>Done when the server has answered, so that messages arrive until <see cref="Ended"/>.</summary>
        public TaskCompletionSource Open { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<CommandRefused> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ConcurrentDictionary<object, bool> Unanswered { get; } = new(ReferenceEqualityComparer.Instance);
    }

    public bool IsEncrypted => true;

    public async Task<object> AskAsync(object request, bool isRepeated, CancellationToken cancellationToken)
    {
        var link = CurrentLink();
        if (isRepeated && link.Unanswered.ContainsKey(request))
        {
            Leave(link.Server);
            link = CurrentLink();
        }

        link.Unanswered[request] = true;
        try
        {
            await Task.WhenAny(link.Open.Task, link.Ended.Task).WaitAsync(cancellationToken).ConfigureAwait(false);
            var answer = await SendAsync(link, request, cancellationToken).ConfigureAwait(false);
            if (answer is CommandRefused { Kind: RefusalKind.Unavailable or RefusalKind.Timeout })
                Leave(link.Server);
            return answer;
        }
        finally
        {
            link.Unanswered.TryRemove(request, out _);
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isDisposed = true;
            foreach (var server in _links.Keys.ToList())
                End(server, "The client is disposed.");
        }

        if (_system is not null)
            await _system.Terminate().ConfigureAwait(false);
    }

    private Link CurrentLink()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(IRegionClient));
            if (!_links.TryGetValue(_current, out var link))
            {
                _system ??= ActorSystem.Create("actors-service", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(ConfigurationFor(_caFile)), new ConnectionSetup(End)));
                link = _links[_current] = new Link(_current);
                _ = Task.Run(() => OpenAsync(link));
            }
            else if (_learnedAt is { } at && _time.GetElapsedTime(at) > RelearnAfter && link.Open.Task.IsCompleted)
            {
                _learnedAt = null;
                _ = Task.Run(() => LearnServersAsync(link, CancellationToken.None));
            }

            return link;
        }
    }

    /// <summary>The first message also shows the token, without which a server accepts no large ones.</summary>
    private async Task OpenAsync(Link link)
    {
        using var done = new CancellationTokenSource();
        try
        {
            var asked = new List<Task>();
            while (!asked.Exists(task => task.IsCompleted))
            {
                asked.Add(LearnServersAsync(link, done.Token));
                await Task.WhenAny([.. asked, Task.Delay(GreetAgainAfter * asked.Count, _time, done.Token)]).ConfigureAwait(false);
            }

            await asked.Find(task => task.IsCompleted)!.ConfigureAwait(false);
            if (!link.Ended.Task.IsCompleted)
                link.Open.SetResult();
        }
        catch (Exception e)
        {
            // Such as an address that Akka cannot read. Nobody awaits this task.
            End(link.Server, $"Cannot connect to {link.Server}: {e.Message}");
        }
        finally
        {
            await done.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task LearnServersAsync(Link link, CancellationToken cancellationToken)
    {
        // With an index, the server answers without asking the leader.
        if (await SendAsync(link, new ListServers { AfterIndex = 1 }, cancellationToken).ConfigureAwait(false) is not ServersListed listed)
            return;
        var addresses = listed.Servers.Select(server => Address.Parse(server.ClusterAddress)).Select(address => $"{address.Host}:{address.Port}");
        lock (_lock)
            (_servers, _learnedAt) = ([.. _configured.Union(addresses)], _time.GetTimestamp());
    }

    private async Task<object> SendAsync(Link link, object request, CancellationToken cancellationToken)
    {
        if (link.Ended.Task.IsCompleted)
            return await link.Ended.Task.ConfigureAwait(false);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var gateway = _system!.ActorSelection(ActorPath.Parse($"akka.{TlsDialer.Scheme}://actors@{link.Server}{GatewayProtocol.ActorPath}"));
        var asked = gateway.Ask<object>(ServiceSystem.WithToken(request, _token), Timeout.InfiniteTimeSpan, waiting.Token);
        var first = await Task.WhenAny(asked, link.Ended.Task).ConfigureAwait(false);
        await waiting.CancelAsync().ConfigureAwait(false);
        if (first == asked)
            return await asked.ConfigureAwait(false);

        // The server may have got a command before the connection ended.
        var ended = await link.Ended.Task.ConfigureAwait(false);
        return request is IRegionCommand ? ended with { Kind = RefusalKind.Timeout } : ended;
    }

    private void End(string server, string? reason)
    {
        Link? link;
        lock (_lock)
            _links.Remove(server, out link);
        link?.Ended.SetResult(new CommandRefused(RefusalKind.Unavailable, reason ?? (link.Open.Task.IsCompleted
            ? $"The connection to {server} has ended."
            : $"{server} ended the connection without an answer. It may be starting, "
                + "or require client certificates (tls.verify-https-client). The port must be its cluster port, 4648 by default.")));
    }

    // Only one of several callers that see a server fail moves on to the next.
    private void Leave(string server)
    {
        lock (_lock)
        {
            if (_current == server)
                _current = _servers[(_servers.IndexOf(server) + 1) % _servers.Count];
        }
    }

    private static Config ConfigurationFor(string caFile) => ConfigurationFactory.ParseString("""
        akka.remote {
          retry-gate-closed-for = 100ms
          # The connection of a server that hangs, or whose machine is gone, ends when it has missed five heartbeats.
          transport-failure-detector { heartbeat-interval = 1s, acceptable-heartbeat-pause = 5s }
        }
        """).WithFallback(ServiceSystem.Configuration).WithFallback(RegionProtocol.EncryptedConfiguration(caFile));
}
