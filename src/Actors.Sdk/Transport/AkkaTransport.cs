using System.Collections.Immutable;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Actors.Contracts;
using Actors.Contracts.Serialization;
using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Configuration;

namespace Actors.Sdk.Transport;

/// <summary>Sends messages through a ClusterClient, which stays connected to one server and moves to another when that one is gone.</summary>
internal sealed class AkkaTransport(IReadOnlyList<(string Host, int Port)> servers, string? token) : IAkkaTransport
{
    /// <summary>When none of the known servers answers for so long, their names are resolved again.</summary>
    private const string ReconnectTimeout = "20s";

    /// <summary>How long the first answer may take before the servers are asked whether they expect encryption.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly SemaphoreSlim _connecting = new(1);
    private volatile bool _isAnswered;
    private ActorSystem? _system;
    private (IActorRef Client, Task Stopped)? _connection;

    public bool IsEncrypted => false;

    public async Task<object> AskAsync(object request, bool isRepeated, CancellationToken cancellationToken)
    {
        IActorRef client;
        try
        {
            client = await ConnectAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException e)
        {
            return new CommandRefused(RefusalKind.Unavailable, $"Cannot connect to {string.Join(", ", servers.Select(server => $"{server.Host}:{server.Port}"))}: {e.Message}");
        }

        var send = new ClusterClient.Send(GatewayProtocol.ActorPath, ServiceSystem.WithToken(request, token), localAffinity: !isRepeated);
        var asked = client.Ask<object>(send, Timeout.InfiniteTimeSpan, cancellationToken);
        if (!_isAnswered && await Task.WhenAny(asked, Task.Delay(Patience, cancellationToken)).ConfigureAwait(false) != asked && await FindEncryptedAsync(cancellationToken).ConfigureAwait(false) is { } encrypted)
            return new CommandRefused(RefusalKind.Invalid, $"{encrypted} belongs to an encrypted region. Set ActorsOptions.CaFile or NOMAD_CACERT to the region's CA, a copy of tls/ca.pem of a server.");
        var answer = await asked.ConfigureAwait(false);
        _isAnswered = true;
        return answer;
    }

    public async ValueTask DisposeAsync()
    {
        if (_system is { } system)
            await system.Terminate().ConfigureAwait(false);
        _connecting.Dispose();
    }

    /// <summary>The first server that answers with a certificate; null: none does.</summary>
    private async Task<string?> FindEncryptedAsync(CancellationToken cancellationToken)
    {
        foreach (var (host, port) in servers)
        {
            var hasCertificate = false;
            try
            {
                using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
                patience.CancelAfter(Patience);
                using var connection = new TcpClient();
                await connection.ConnectAsync(host, port, patience.Token).ConfigureAwait(false);
                await using var stream = new SslStream(connection.GetStream());
                await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = host, RemoteCertificateValidationCallback = (_, _, _, _) => hasCertificate = true }, patience.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (e is SocketException or IOException or AuthenticationException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
            {
                // It expects no encryption, or a certificate that this service does not have.
            }

            if (hasCertificate)
                return $"{host}:{port}";
        }

        return null;
    }

    private async Task<IActorRef> ConnectAsync(CancellationToken cancellationToken)
    {
        if (_connection is { Stopped.IsCompleted: false } connected)
            return connected.Client;

        await _connecting.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_connection is { Stopped.IsCompleted: false } ready)
                return ready.Client;

            var addresses = await ResolveAsync(cancellationToken).ConfigureAwait(false);
            _system ??= ActorSystem.Create("actors-service", ConfigurationFor(OwnAddress(addresses)));
            var contacts = addresses.Select(address => ActorPath.Parse($"akka.tcp://actors@{address.Host}:{address.Port}/system/receptionist"));
            var client = _system.ActorOf(ClusterClient.Props(ClusterClientSettings.Create(_system).WithInitialContacts(contacts.ToImmutableHashSet())));
            _connection = (client, client.WatchAsync(CancellationToken.None));
            return client;
        }
        finally
        {
            _connecting.Release();
        }
    }

    /// <summary>A server takes messages only under the address that it advertises: its IP address, unless it was configured with a name. Both are tried.</summary>
    private async Task<IReadOnlyList<(string Host, int Port)>> ResolveAsync(CancellationToken cancellationToken)
    {
        var addresses = new List<(string Host, int Port)>(servers);
        SocketException? problem = null;
        foreach (var (host, port) in servers.Where(server => !IPAddress.TryParse(server.Host, out _)))
        {
            try
            {
                foreach (var address in await Dns.GetHostAddressesAsync(host, AddressFamily.InterNetwork, cancellationToken).ConfigureAwait(false))
                    addresses.Add((address.ToString(), port));
            }
            catch (SocketException e)
            {
                // The other servers may be known.
                problem = e;
            }
        }

        return addresses.Any(address => IPAddress.TryParse(address.Host, out _)) ? addresses : throw problem ?? new SocketException((int)SocketError.HostNotFound);
    }

    /// <summary>The address of this machine on the way to the servers, which know each of their peers by its address. No packet is sent.</summary>
    private static IPAddress OwnAddress(IReadOnlyList<(string Host, int Port)> addresses)
    {
        var server = addresses.First(address => IPAddress.TryParse(address.Host, out _));
        var target = IPAddress.Parse(server.Host);
        using var socket = new Socket(target.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        socket.Connect(target, server.Port);
        return ((IPEndPoint)socket.LocalEndPoint!).Address;
    }

    private static Config ConfigurationFor(IPAddress own) => ConfigurationFactory.ParseString($$"""
        akka {
          remote {
            retry-gate-closed-for = 500ms
            dot-netty.tcp { hostname = "{{own}}", port = 0, connection-timeout = 5s }
          }
          cluster.client.reconnect-timeout = {{ReconnectTimeout}}
        }
        """).WithFallback(ServiceSystem.Configuration).WithFallback(RegionProtocol.Configuration);
}
