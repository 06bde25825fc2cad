using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Actors.AkkaSupport;
using Actors.Contracts.Text;
using Actors.Tls;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;

namespace Actors.Server.Remoting;

/// <summary>Gives the actor system's transport its certificates.</summary>
/// <param name="peers">With whom it speaks.</param>
public sealed class TlsSetup(TlsCredentials credentials, PeerRoles peers) : Setup
{
    public TlsCredentials Credentials { get; } = credentials;

    public PeerRoles Peers { get; } = peers;

    /// <summary>Takes over the connections of callers without a certificate, if the transport admits them. While it is null, they are closed.</summary>
    internal Func<Stream, IPEndPoint, Task>? ServeAnonymous { get; set; }
}

/// <summary>
/// Connects actor systems by mutual TLS. With Akka's own transport (1.5.74), an actor system that dials a peer with a certificate it refuses terminates
/// itself, and certificates cannot be replaced while it runs. Here such a peer cannot be reached, and that is all.
/// </summary>
/// <remarks>
/// Each connection has a thread for reading and one for writing, as there are few: heartbeats between servers must not wait for the thread pool, which all
/// requests and entities share.
/// </remarks>
public sealed class TlsTransport : Transport
{
    private static readonly TimeSpan ShutdownWithin = TimeSpan.FromSeconds(5);

    /// <summary>Connections that have not shown a certificate yet. More are closed at once.</summary>
    private readonly ConnectionQuota _handshakes = new(total: 64, perAddress: 16);

    private readonly TlsSetup _tls;
    private readonly bool _admitsAnonymous;
    private readonly ILoggingAdapter _log;
    private readonly TimeSpan _connectWithin;
    private readonly string _publicHost;
    private readonly TaskCompletionSource<IAssociationEventListener> _associations = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<TlsAssociation, bool> _open = [];
    private volatile bool _isStopping;
    private Socket? _listener;
    private Address? _address;

    /// <summary>Called by Akka.</summary>
    public TlsTransport(ActorSystem system, Config config)
    {
        (System, Config) = (system, config);
        _tls = system.Settings.Setup.Get<TlsSetup>() is { HasValue: true } setup ? setup.Value : throw new ConfigurationException($"{nameof(TlsTransport)} needs a {nameof(TlsSetup)}.");
        _log = Logging.GetLogger(system, GetType());
        _connectWithin = config.GetTimeSpan("connection-timeout");
        _admitsAnonymous = config.GetBoolean("admit-anonymous");
        _publicHost = config.GetString("public-hostname");
        MaximumPayloadBytes = config.GetByteSize("maximum-frame-size") ?? throw new ConfigurationException("maximum-frame-size is missing.");
    }

    /// <summary>The same as without TLS: the addresses of servers do not change.</summary>
    public override string SchemeIdentifier => "tcp";

    /// <summary>The configuration of an actor system that uses this transport. It also needs a <see cref="TlsSetup"/>.</summary>
    /// <param name="bind">The IP address that it listens on.</param>
    /// <param name="host">The host under which others reach it.</param>
    /// <param name="port">0: any free one.</param>
    /// <param name="admitsAnonymous">Callers without a certificate are not refused, but go to <see cref="TlsSetup.ServeAnonymous"/>. They never reach the actor system.</param>
    public static Config ConfigFor(string bind, string host, int port, long maxFrameBytes, TimeSpan connectWithin, bool admitsAnonymous = false) => ConfigurationFactory.ParseString(string.Create(CultureInfo.InvariantCulture, $$"""
        akka.remote {
          enabled-transports = ["akka.remote.tls"]
          tls {
            transport-class = "{{typeof(TlsTransport).AssemblyQualifiedName}}"
            applied-adapters = []
            hostname = "{{bind}}"
            public-hostname = "{{host}}"
            port = {{port}}
            maximum-frame-size = {{maxFrameBytes}}b
            connection-timeout = {{connectWithin.TotalMilliseconds}}ms
            admit-anonymous = {{(admitsAnonymous ? "on" : "off")}}
          }
        }
        """));

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var bind = IPAddress.Parse(Config.GetString("hostname"));
        var listener = new Socket(bind.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        if (bind.Equals(IPAddress.IPv6Any))
            listener.DualMode = true;
        listener.Bind(new IPEndPoint(bind, Config.GetInt("port")));
        listener.Listen();
        _listener = listener;
        _address = new Address(SchemeIdentifier, System.Name, _publicHost, ((IPEndPoint)listener.LocalEndPoint!).Port);
        TlsAssociation.Start("accept", () => Accept(listener));
        return Task.FromResult((_address, _associations));
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override Task<AssociationHandle> Associate(Address remoteAddress)
    {
        var connected = new TaskCompletionSource<AssociationHandle>(TaskCreationOptions.RunContinuationsAsynchronously);
        TlsAssociation.Start("read", () => Dial(remoteAddress, connected));
        return connected.Task;
    }

    public override async Task<bool> Shutdown()
    {
        _isStopping = true;
        _listener?.Dispose();
        _associations.TrySetCanceled();
        foreach (var association in _open.Keys)
            association.Close();
        try
        {
            await Task.WhenAll(_open.Keys.Select(association => association.Closed)).WaitAsync(ShutdownWithin).ConfigureAwait(false);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private void Accept(Socket listener)
    {
        // Akka completes it when it can take connections.
        Task.WhenAny(_associations.Task).GetAwaiter().GetResult();
        while (!_isStopping)
        {
            try
            {
                var socket = listener.Accept();
                var caller = CallerOf(socket);
                if (_handshakes.TryTake(caller.Address) is { } handshake)
                    TlsAssociation.Start("read", () => Admit(socket, caller, handshake));
                else
                    socket.Dispose();
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // One connection may fail while it is accepted, or all because there are no file handles left.
                if (!_isStopping)
                    Thread.Sleep(TimeSpan.FromMilliseconds(10));
            }
        }
    }

    private static IPEndPoint CallerOf(Socket socket)
    {
        var caller = (IPEndPoint)socket.RemoteEndPoint!;
        return caller.Address.IsIPv4MappedToIPv6 ? new IPEndPoint(caller.Address.MapToIPv4(), caller.Port) : caller;
    }

    private void Admit(Socket socket, IPEndPoint caller, IDisposable handshake)
    {
        SslStream stream;
        try
        {
            stream = TlsAssociation.Shake(socket, _connectWithin, ssl => ssl.AuthenticateAsServer(_admitsAnonymous ? _tls.Credentials.AcceptOrAnonymous(_tls.Peers, caller) : _tls.Credentials.Accept(_tls.Peers, caller)));
        }
        catch (Exception e) when (TlsAssociation.IsFailure(e))
        {
            _log.Debug("A connection was refused: {Reason}", e.GetBaseException().Message);
            socket.Dispose();
            return;
        }
        finally
        {
            handshake.Dispose();
        }

        if (stream.IsMutuallyAuthenticated)
        {
            var association = Open(socket, stream, new Address(SchemeIdentifier, System.Name, HostText.Bracket(caller.Address.ToString()), caller.Port));
            _associations.Task.GetAwaiter().GetResult().Notify(new InboundAssociation(association));
            association.Read();
        }
        else if (_tls.ServeAnonymous is { } serve)
        {
            _ = serve(stream, caller);
        }
        else
        {
            stream.Dispose();
        }
    }

    private void Dial(Address remote, TaskCompletionSource<AssociationHandle> connected)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        TlsAssociation association;
        try
        {
            var peer = $"{remote.Host}:{remote.Port}";
            var stream = TlsAssociation.Shake(socket, _connectWithin, ssl => ssl.AuthenticateAsClient(_tls.Credentials.Connect(_tls.Peers, peer)), () => socket.Connect(remote.Host, remote.Port ?? 0));
            association = Open(socket, stream, remote);
        }
        catch (Exception e) when (TlsAssociation.IsFailure(e))
        {
            socket.Dispose();
            connected.TrySetException(new InvalidAssociationException($"Cannot connect to {remote}: {e.GetBaseException().Message}", e));
            return;
        }

        connected.TrySetResult(association);
        association.Read();
    }

    private TlsAssociation Open(Socket socket, Stream stream, Address remote)
    {
        var association = new TlsAssociation(_address!, remote, socket, stream, MaximumPayloadBytes);
        _open[association] = true;
        association.Closed.ContinueWith(_ => _open.TryRemove(association, out var _), TaskScheduler.Default);
        if (_isStopping)
            association.Close();
        return association;
    }
}
