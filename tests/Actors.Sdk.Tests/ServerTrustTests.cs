using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Actors.Contracts.Queries;
using Actors.Testing;
using Actors.Tls;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Sdk.Tests;

/// <summary>A service that knows the region's CA sends its token to the region's servers only.</summary>
public sealed class ServerTrustTests : IDisposable
{
    private const string Token = "planted-token-7f3a";

    private readonly TestAuthority _region = new();
    private readonly TestAuthority _foreign = new("Other CA");
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<byte> _received = [];

    public void Dispose()
    {
        _listener.Dispose();
        _region.Dispose();
        _foreign.Dispose();
    }

    [Theory]
    [InlineData("unencrypted", "It does not answer with TLS. If its region is not encrypted, set ActorsOptions.CaFile to null")]
    [InlineData("unencrypted with an answer", "It does not answer with TLS. If its region is not encrypted, set ActorsOptions.CaFile to null")]
    [InlineData("client", "Its certificate is not for a server, but for client.global.nomad, localhost.")]
    [InlineData("foreign", "Its certificate was signed by CN=Other CA, which is not in ActorsOptions.CaFile")]
    [InlineData("expired", "Its certificate has expired")]
    public async Task Nothing_is_sent_to_another_peer(string peer, string reason)
    {
        var files = peer switch
        {
            "client" => _region.Make("client"),
            "foreign" => _foreign.Make("server"),
            "expired" => _region.Make("server", expired: true),
            _ => null,
        };
        _listener.Start();
        _ = AcceptAsync(files, answersInPlainText: peer == "unencrypted with an answer");
        await using var services = new ServiceCollection()
            .AddActors(o => (o.Servers, o.CaFile, o.Token, o.Timeout) = ([$"{_listener.LocalEndpoint}"], _region.CertificateFile, Token, TimeSpan.FromSeconds(1)))
            .BuildServiceProvider();
        var region = services.GetRequiredService<IRegionClient>();

        await Eventually.BecomesAsync(
            async () => (await Assert.ThrowsAsync<RegionException>(() => region.ReadAsync(new ListServers()))).Message,
            message => message.Contains($"Cannot connect to {_listener.LocalEndpoint}: {reason}", StringComparison.Ordinal),
            "the service says why it does not connect",
            TimeSpan.FromMinutes(1));

        // Without TLS, the peer gets the first message of the handshake.
        lock (_received)
        {
            Assert.Equal(files is null, _received.Count > 0);
            Assert.DoesNotContain(Token, Encoding.Latin1.GetString([.. _received]), StringComparison.Ordinal);
        }
    }

    private async Task AcceptAsync(TlsOptions? files, bool answersInPlainText)
    {
        using var credentials = files is null ? null : new TlsCredentials(files, "global", TimeProvider.System);
        while (true)
        {
            using var connection = await _listener.AcceptTcpClientAsync();
            try
            {
                await using var tls = new SslStream(connection.GetStream());
                if (credentials is not null)
                    await tls.AuthenticateAsServerAsync(credentials.Accept(PeerRoles.None, caller: null));
                var bytes = new byte[16 * 1024];
                var read = await (credentials is null ? connection.GetStream() : (Stream)tls).ReadAsync(bytes);
                lock (_received)
                    _received.AddRange(bytes.AsSpan(0, read));
                if (answersInPlainText)
                    await connection.GetStream().WriteAsync("not a handshake"u8.ToArray());
            }
            catch (Exception e) when (e is IOException or AuthenticationException)
            {
                // The service has refused the certificate.
            }
        }
    }
}
