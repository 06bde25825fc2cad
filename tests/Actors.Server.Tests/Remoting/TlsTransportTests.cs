using Actors.Server.Remoting;
using Actors.Server.Tests.Hosting;
using Actors.Testing;
using Actors.Tls;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Xunit;

namespace Actors.Server.Tests.Remoting;

public sealed class TlsTransportTests : IAsyncLifetime
{
    private readonly TestAuthority _region = new();
    private readonly List<ActorSystem> _systems = [];
    private readonly List<RefusedPeer> _refused = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_systems.Select(system => system.Terminate()));
        _region.Dispose();
    }

    [Fact]
    public async Task Messages_of_all_sizes_arrive_in_order()
    {
        var (one, other) = (Start(_region.Make("server")), Start(_region.Make("server")));
        var echo = Echo(one, other);
        var answers = await Task.WhenAll(Enumerable.Range(0, 200)
            .Select(i => echo.Ask<string>(new string((char)('a' + (i % 26)), i * i * 10), TestServer.Patience)));
        Assert.All(answers.Select((text, i) => (text, i)), answer => Assert.Equal(answer.i * answer.i * 10, answer.text.Length));
    }

    [Theory]
    [InlineData(true, "server", false, "expired on")]
    [InlineData(false, "client", false, "is not for a server of region global")]
    [InlineData(false, "server", true, "was not signed by a CA that this agent trusts")]
    public async Task A_peer_with_a_wrong_certificate_is_refused_and_named_and_all_others_keep_working(bool expired, string role, bool forged, string reason)
    {
        using var forger = new TestAuthority();
        var (one, other) = (Start(_region.Make("server")), Start(_region.Make("server")));
        var wrong = Start((forged ? forger : _region).Make(role, expired: expired) with { CaFile = _region.CertificateFile });

        // Both ways: who dials is the one that Akka's own transport would terminate.
        await Assert.ThrowsAsync<AskTimeoutException>(() => Echo(one, wrong).Ask<string>("hello", TimeSpan.FromSeconds(3)));
        await Assert.ThrowsAsync<AskTimeoutException>(() => Echo(wrong, one).Ask<string>("hello", TimeSpan.FromSeconds(3)));

        Assert.False(one.WhenTerminated.IsCompleted);
        Assert.False(wrong.WhenTerminated.IsCompleted);
        Assert.Equal("hello", await Echo(one, other).Ask<string>("hello", TestServer.Patience));
        await Eventually.IsSoAsync(() => Task.FromResult(IsNamed()), $"the peer is refused, because its certificate {reason}", TestServer.Patience);

        bool IsNamed()
        {
            lock (_refused)
                return _refused.Exists(refused => refused.Peer == $"127.0.0.1:{PortOf(wrong)}" && refused.Reason.StartsWith(reason, StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task A_new_certificate_is_used_without_a_restart()
    {
        var files = _region.Make("server", expired: true);
        var renewed = new TlsCredentials(files, "global", TimeProvider.System);
        var (one, other) = (Start(_region.Make("server")), Start(renewed));
        await Assert.ThrowsAsync<AskTimeoutException>(() => Echo(one, other).Ask<string>("hello", TimeSpan.FromSeconds(3)));

        _region.Make("server", into: files);
        Assert.True(renewed.Reload());
        await Eventually.Despite<AskTimeoutException>().IsSoAsync(
            async () => await Echo(one, other).Ask<string>("hello", TimeSpan.FromSeconds(3)) == "hello", "the peer with the new certificate answers");
    }

    private ActorSystem Start(TlsOptions files) => Start(new TlsCredentials(files, "global", TimeProvider.System));

    private ActorSystem Start(TlsCredentials credentials)
    {
        credentials.Refused += refused =>
        {
            lock (_refused)
                _refused.Add(refused);
        };
        var config = TlsTransport.ConfigFor("127.0.0.1", "127.0.0.1", 0, 8 << 20, TimeSpan.FromSeconds(10))
            .WithFallback(ConfigurationFactory.ParseString("akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote, remote.retry-gate-closed-for = 100ms }"));
        var system = ActorSystem.Create("test", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), new TlsSetup(credentials, PeerRoles.Server)));
        _systems.Add(system);
        system.ActorOf(Props.Create(() => new EchoActor()), "echo");
        return system;
    }

    private static ActorSelection Echo(ActorSystem from, ActorSystem to) => from.ActorSelection($"akka.tcp://test@127.0.0.1:{PortOf(to)}/user/echo");

    private static int PortOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress.Port!.Value;

    private sealed class EchoActor : ReceiveActor
    {
        public EchoActor() => ReceiveAny(message => Sender.Tell(message));
    }
}
