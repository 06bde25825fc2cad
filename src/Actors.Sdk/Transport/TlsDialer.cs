using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text;
using Actors.AkkaSupport;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Remote.Transport;

namespace Actors.Sdk.Transport;

/// <summary>Hears when a connection fails or ends. Akka tells the senders of messages nothing about it.</summary>
internal sealed class ConnectionSetup(Action<string, string?> ended) : Setup
{
    /// <summary>Gets the server, <c>host:port</c>, and why no connection could be made; null: there was one.</summary>
    public Action<string, string?> Ended { get; } = ended;
}

/// <summary>
/// The transport of Akka.Remote to the servers of an encrypted region. It opens no port and has no certificate. Akka's own transport (1.5.74) needs both, and
/// terminates the actor system when it refuses the certificate of a server.
/// </summary>
internal sealed class TlsDialer : Akka.Remote.Transport.Transport
{
    public const string Scheme = "tls";
    public const string NoTls = "It does not answer with TLS.";

    private const int MaxFrameBytes = 32 << 20;
    private const int AttemptsWithoutSetup = 5;

    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stopped = new();
    private readonly Action<string, string?>? _ended;
    private readonly string _caFile;
    private readonly Address _address;

    /// <summary>Called by Akka.</summary>
    public TlsDialer(ActorSystem system, Config config)
    {
        (System, Config, MaximumPayloadBytes) = (system, config, MaxFrameBytes);
        _caFile = Encoding.UTF8.GetString(Convert.FromHexString(config.GetString("ca-file-hex")));
        _ended = system.Settings.Setup.Get<ConnectionSetup>() is { HasValue: true } setup ? setup.Value.Ended : null;

        // Servers answer over the connection, whatever address the sender has.
        _address = new Address(Scheme, system.Name, "service", 1);
    }

    public override string SchemeIdentifier => Scheme;

    // A path may contain characters that HOCON reads differently.
    public static Config ConfigFor(string caFile) => ConfigurationFactory.ParseString($$"""
        akka.remote {
          enabled-transports = ["akka.remote.actors-tls"]
          # It covers all attempts to connect.
          handshake-timeout = 45s
          actors-tls {
            transport-class = "{{typeof(TlsDialer).AssemblyQualifiedName}}"
            applied-adapters = []
            ca-file-hex = "{{Convert.ToHexString(Encoding.UTF8.GetBytes(Path.GetFullPath(caFile)))}}"
          }
        }
        """);

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() => Task.FromResult((_address, new TaskCompletionSource<IAssociationEventListener>()));

    public override bool IsResponsibleFor(Address remote) => true;

    public override Task<AssociationHandle> Associate(Address remoteAddress)
    {
        var connected = new TaskCompletionSource<AssociationHandle>(TaskCreationOptions.RunContinuationsAsynchronously);
        TlsAssociation.Start("read", () => Dial(remoteAddress, connected));
        return connected.Task;
    }

    public override async Task<bool> Shutdown()
    {
        await _stopped.CancelAsync().ConfigureAwait(false);
        return true;
    }

    private void Dial(Address remote, TaskCompletionSource<AssociationHandle> connected)
    {
        // After a failed attempt, Akka drops the messages that waited for it. Only a caller with a ConnectionSetup hears of that, and sends them again.
        var attemptsLeft = _ended is null ? AttemptsWithoutSetup : 1;
        while (RunConnection(remote, connected) is { } failure)
        {
            var hasGivenUp = --attemptsLeft == 0 || !IsTransient(failure) || _stopped.Token.WaitHandle.WaitOne(RetryDelay);
            if (!hasGivenUp)
                continue;
            var reason = $"Cannot connect to {NameOf(remote)}: {Describe(failure)}";
            connected.SetException(new InvalidAssociationException(reason, failure));
            _ended?.Invoke(NameOf(remote), reason);
            return;
        }

        _ended?.Invoke(NameOf(remote), null);
    }

    /// <summary>Connects, and reads until the connection ends.</summary>
    /// <returns>Why no connection was made, or null.</returns>
    private Exception? RunConnection(Address remote, TaskCompletionSource<AssociationHandle> connected)
    {
        var host = remote.Host!.Trim('[', ']');
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using var stopping = _stopped.Token.Register(socket.Dispose);
        Stream stream;
        try
        {
            // The file is read each time, so that a new CA needs no restart.
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = host,
                CertificateChainPolicy = ServerCertificates.TrustOnly(_caFile),
                RemoteCertificateValidationCallback = ServerCertificates.Check,
            };
            stream = TlsAssociation.Shake(socket, ConnectWithin, ssl => Authenticate(ssl, options), () => socket.Connect(host, remote.Port ?? 0));
        }
        catch (Exception e) when (TlsAssociation.IsFailure(e) || e is CryptographicException or UnauthorizedAccessException)
        {
            return e;
        }

        using (stream)
        {
            var association = new TlsAssociation(_address, remote, socket, stream, MaxFrameBytes);
            connected.SetResult(association);
            association.Read();
        }

        return null;
    }

    private static string NameOf(Address server) => $"{server.Host}:{server.Port}";

    private static bool IsTransient(Exception failure) => IsTimeout(failure) || failure.InnerException is IOException or ObjectDisposedException;

    private static bool IsTimeout(Exception failure) => failure is ObjectDisposedException
        or SocketException { SocketErrorCode: SocketError.OperationAborted or SocketError.Interrupted or SocketError.ConnectionAborted };

    private static string Describe(Exception failure) => IsTimeout(failure) ? $"no answer within {ConnectWithin.TotalSeconds} s" : failure.Message;

    // An unencrypted server answers if its own handshake times out before this one. SslStream has no error code for that.
    private static bool IsPlainTextAnswer(Exception failure) =>
        failure is AuthenticationException && failure.Message.Contains("frame size", StringComparison.Ordinal);

    private static void Authenticate(SslStream stream, SslClientAuthenticationOptions options)
    {
        try
        {
            stream.AuthenticateAsClient(options);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException || IsPlainTextAnswer(e))
        {
            throw new AuthenticationException($"{NoTls} If its region is not encrypted, set ActorsOptions.CaFile to null, or unset NOMAD_CACERT.", e);
        }
    }
}
