using System.Text;
using Actors.Agent;
using Actors.Agent.Configuration;
using Actors.Agent.Security;
using Actors.Hocon;
using Actors.Testing;
using Akka.Configuration;

namespace Actors.Cli.Tests.Config;

public sealed class SeedNodeSpecs
{
    private const string Two = """akka.cluster.seed-nodes = ["akka.tcp://actors@one:4648", "akka.ssl.tcp://actors@[fd00::2]:4648"]""";

    private readonly List<string> _warnings = [];

    [Fact]
    public async Task The_server_joins_its_seed_nodes_instead_of_Akka()
    {
        var settings = await ReadAsync($"{Two}\nakka.cluster.gossip-interval = 1s");

        Assert.Equal(["one:4648", "[fd00::2]:4648"], settings.Server.Seeds);
        var akka = ConfigurationFactory.ParseString(settings.AkkaConfig);
        Assert.Empty(akka.GetStringList("akka.cluster.seed-nodes"));
        Assert.Equal("1s", akka.GetString("akka.cluster.gossip-interval"));
        Assert.Empty(_warnings);
    }

    [Fact]
    public async Task The_key_join_wins_with_a_warning()
    {
        Assert.Equal(["other:4648"], (await ReadAsync($"{Two}\nactors.server.join = [\"other:4648\"]")).Server.Seeds);
        Assert.Contains("has no effect", Assert.Single(_warnings));
    }

    [Theory]
    [InlineData("[]")]
    [InlineData("[\"akka.tcp://actors@127.0.0.1:4648\"]")]
    public async Task A_server_without_other_seed_nodes_stays_alone(string seeds) =>
        Assert.Empty((await ReadAsync($"akka.cluster.seed-nodes = {seeds}")).Server.Seeds);

    [Theory]
    [InlineData("[\"one:4648\"]")]
    [InlineData("[\"akka.tcp://shop@one:4648\"]")]
    [InlineData("[\"akka.tcp://actors@one\"]")]
    [InlineData("\"akka.tcp://actors@one:4648\"")]
    public async Task Other_values_are_refused(string seeds) =>
        Assert.Contains("expected a list such as", (await Assert.ThrowsAsync<AgentException>(() => ReadAsync($"akka.cluster.seed-nodes = {seeds}"))).Message);

    [Fact]
    public async Task The_port_of_the_plain_transport_gets_a_warning_in_an_encrypted_region()
    {
        var settings = await ReadAsync("akka.remote.dot-netty.tcp.port = 4053");

        Assert.Empty(AkkaKeys.FindIgnored(settings));
        Assert.Contains("ports.cluster", Assert.Single(AkkaKeys.FindIgnored(settings with { Tls = settings.Tls with { Rpc = true } })));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_server_with_its_own_CA_names_the_folder_to_delete_unless_it_had_a_region(bool hadRegion)
    {
        using var folder = new TemporaryFolder("seeds-");
        using var output = new StringWriter();
        if (hadRegion)
            Directory.CreateDirectory(folder.At("data/server"));
        var alone = await ReadAsync("actors { bind-addr = 127.0.0.1, tls.auto = true, server { bootstrap-expect = 3, storage.kind = raft } }");
        alone = alone with { DataDir = folder.At("data") };

        foreach (var settings in (AgentSettings[])[alone, alone with { Server = alone.Server with { Seeds = ["127.0.0.1:1"] } }])
            await AutomaticTls.PrepareAsync(settings, joinToken: null, output, TimeProvider.System, CancellationToken.None);

        Assert.Equal(!hadRegion, output.ToString().Contains($"delete {folder.At("data")}"));
    }

    [Fact]
    public async Task A_server_whose_seed_nodes_have_another_port_names_the_key_before_it_waits()
    {
        using var folder = new TemporaryFolder("seeds-");
        using var output = new StringWriter();
        var settings = await ReadAsync("""actors { tls.auto = true, ports.http = 1, server.join = ["127.0.0.1:4053"] }""");
        settings = settings with { DataDir = folder.At("data") };
        var canceled = new CancellationToken(canceled: true);

        await Assert.ThrowsAnyAsync<Exception>(() => AutomaticTls.PrepareAsync(settings, joinToken: null, output, TimeProvider.System, canceled));

        Assert.Contains("set actors.ports.cluster", output.ToString());
    }

    [Theory]
    [InlineData("127.0.0.11", true)]
    [InlineData("127.0.0.12", false)]
    [InlineData("0.0.0.0", true)]
    public async Task A_seed_node_at_another_address_of_the_machine_is_another_server(string bind, bool isThis)
    {
        var settings = await ReadAsync($"actors.bind-addr = \"{bind}\"");

        Assert.Equal(isThis, await AutomaticTls.IsThisAsync(settings, "127.0.0.11:4648", CancellationToken.None));
    }

    [Fact]
    public async Task A_server_that_shares_the_address_of_the_first_seed_node_asks_for_a_token()
    {
        using var folder = new TemporaryFolder("seeds-");
        var settings = await ReadAsync("""actors { tls.auto = true, ports { http = 1, cluster = 3 }, server.join = ["127.0.0.1:2", "127.0.0.1:3"] }""");
        settings = settings with { DataDir = folder.At("data") };

        var joining = AutomaticTls.PrepareAsync(settings, joinToken: null, TextWriter.Null, TimeProvider.System, CancellationToken.None);

        Assert.Contains("-join-token", (await Assert.ThrowsAsync<AgentException>(() => joining)).Message);
    }

    [Fact]
    public async Task A_first_seed_node_that_closes_the_connection_is_asked_again_until_it_answers_without_encryption()
    {
        using var folder = new TemporaryFolder("seeds-");
        using var first = SilentServer.Hanging();
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var settings = await ReadAsync($$"""actors { tls.auto = true, ports.http = {{first.Address.Port}}, server.join = ["127.0.0.1:4053"] }""");
        settings = settings with { DataDir = folder.At("data") };

        var joining = AutomaticTls.PrepareAsync(settings, joinToken: null, TextWriter.Null, TimeProvider.System, deadline.Token);
        await AnswerAsync("");
        var secondAttempt = AnswerAsync("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n");

        var refusal = await Assert.ThrowsAsync<AgentException>(() => joining);
        Assert.Contains("answers without encryption", refusal.Message);
        await secondAttempt;

        async Task AnswerAsync(string answer)
        {
            using var connection = await first.AcceptAsync(deadline.Token);
            await connection.ReceiveAsync(new byte[16 * 1024], deadline.Token);
            await connection.SendAsync(Encoding.ASCII.GetBytes(answer), deadline.Token);
        }
    }

    [Fact]
    public async Task Servers_that_each_list_themselves_first_agree_on_the_first_one()
    {
        var settings = await ReadAsync("""akka.cluster.seed-nodes = ["akka.tcp://actors@b:4648", "akka.tcp://actors@a:4648"]""");

        Assert.Equal(["a:4648", "b:4648"], settings.Server.Seeds);
    }

    private Task<AgentSettings> ReadAsync(string text)
    {
        var settings = SettingsReader.Apply(new AgentSettings { ServerEnabled = true }, HoconReader.ReadText(text, "test.hocon", _ => null));
        return AkkaKeys.ApplySeedNodesAsync(settings, _warnings.Add, CancellationToken.None);
    }
}
