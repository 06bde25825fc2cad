using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using Actors.Tls;

namespace Actors.Cli.Tests.Certificates;

/// <summary>A server without nodes orders certificates from authorities that validate nothing.</summary>
[Needs(Need.Programs, Need.Night)]
public sealed class AuthorityJourney : IAsyncLifetime
{
    private const string HmacKey = "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wG44nMEtx3MUAsUDkMTQ12W-_8";
    private const string Binding = $"eab {{ key-id = kid-1, hmac-key = \"{HmacKey}\" }}";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly TemporaryFolder _folder = new("actors-acme-");
    private readonly TestAuthority _authority = new();
    private readonly int[] _ports = FreePorts.Take(4);
    private TlsOptions _tls = null!;
    private TestAgent? _agent;
    private AgentApi _api = null!;

    public Task InitializeAsync()
    {
        (_tls, _api) = (_authority.Make("server"), new AgentApi($"127.0.0.1:{_ports[0]}"));
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        if (_agent is not null) await _agent.DisposeAsync();
        _api.Dispose();
        _authority.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Certificates_are_renewed_when_the_authority_suggests_it()
    {
        await using var acme = new FakeAcmeServer(_tls);
        await acme.StartAsync();
        await StartServerAsync($"{acme.Url}/directory", $"retry = 1s, {Binding}");

        await AskForAsync("backwards.test", "shop.test", "revoked.test", "replaced.test");

        foreach (var host in (string[])["shop.test", "revoked.test", "replaced.test"])
            await StatusAsync(host, status => (DateTimeOffset?)status["NextAttempt"] is { } next && next >= acme.Window && next <= acme.Window.AddHours(1));
        var orders = acme.Orders.ToLookup(order => order.Host, order => order.Replaces);
        Assert.Equal([false], orders["shop.test"]);
        Assert.Equal([false, true], orders["revoked.test"]);
        Assert.Equal([false, true, false], orders["replaced.test"]);
        var fallback = await StatusAsync("backwards.test", HasCertificate);
        Assert.InRange((DateTimeOffset)fallback["NextAttempt"]!, acme.Window.AddDays(49), acme.Window.AddDays(51));
    }

    [Fact]
    public async Task A_paused_host_holds_up_no_other()
    {
        await using var acme = new FakeAcmeServer(_tls);
        await acme.StartAsync();
        await StartServerAsync($"{acme.Url}/directory", "retry = 1h");
        await AskForAsync("paused.test");
        var paused = await StatusAsync("paused.test", status => (string?)status["Problem"] is { Length: > 0 });

        await AskForAsync("shop.test");

        await StatusAsync("shop.test", HasCertificate);
        Assert.Contains(FakeAcmeServer.UnpauseLink, (string)paused["Problem"]!, StringComparison.Ordinal);
        Assert.Single(acme.Orders, order => order.Host == "paused.test");
    }

    [Fact]
    public async Task An_authority_that_requires_an_external_account_gets_its_binding()
    {
        Assert.Null(RequiredPrograms.FindMissing(("pebble", "pebble")));
        await File.WriteAllTextAsync(_folder.At("pebble.json"), $$"""
            { "pebble": {
              "listenAddress": "127.0.0.1:{{_ports[3]}}", "certificate": "{{_tls.CertFile}}", "privateKey": "{{_tls.KeyFile}}",
              "externalAccountBindingRequired": true, "externalAccountMACKeys": { "kid-1": "{{HmacKey}}" }
            } }
            """);
        var environment = new Dictionary<string, string> { ["PEBBLE_VA_NOSLEEP"] = "1", ["PEBBLE_VA_ALWAYS_VALID"] = "1" };
        await using var pebble = PbmProcess.StartProgram("pebble", ["-strict", "-config", _folder.At("pebble.json")], environment);
        var directory = $"https://127.0.0.1:{_ports[3]}/dir";

        await StartServerAsync(directory, "retry = 1s");
        await AskForAsync("shop.test");
        await StatusAsync("shop.test", status => ((string?)status["Problem"] ?? "").Contains("server.acme.eab", StringComparison.Ordinal));

        await StartServerAsync(directory, $"retry = 1s, {Binding}");
        await AskForAsync("shop.test", "blog.test");
        foreach (var host in (string[])["shop.test", "blog.test"])
            await StatusAsync(host, HasCertificate);
        Assert.DoesNotContain(HmacKey, _agent!.Output + await _api.GetAsync("/v1/agent/self"), StringComparison.Ordinal);
    }

    private static bool HasCertificate(JsonNode status) => (DateTimeOffset?)status["Expires"] > DateTimeOffset.UtcNow;

    private async Task StartServerAsync(string directory, string settings)
    {
        if (_agent is not null) await _agent.DisposeAsync();
        await File.WriteAllTextAsync(_folder.At("agent.hocon"), $$"""
            actors {
              server.acme { directory = "{{directory}}", ca-file = "{{_authority.CertificateFile}}", {{settings}} }
            }
            """);
        _agent = await TestAgent.StartAsync(_ports, "-dev", "-client=false", "-config", _folder.At("agent.hocon"), "-data-dir", _folder.At($"{Guid.NewGuid()}"));
        await _api.ReadyAsync(within: Patience);
    }

    private Task<JsonNode> AskForAsync(params string[] hosts) => _api.RunAsync($$"""
        job "{{hosts[0]}}" {
          group "web" {
            service {
              name = "{{hosts[0].Split('.')[0]}}"
              meta { ingress = "{{string.Join(", ", hosts.Select(host => $"https://{host}"))}}" }
            }
            task "idle" { driver = "mock_driver" }
          }
        }
        """);

    private async Task<JsonNode> StatusAsync(string host, Func<JsonNode, bool> isRight) => (await Eventually.DespiteHttpErrors.BecomesAsync(
        async () => (await _api.GetAsync("/v1/ingress/routes")).AsArray().FirstOrDefault(route => (string?)route!["Host"] == host)?["Certificate"],
        status => status is not null && isRight(status),
        $"the certificate of {host} has the expected status",
        Patience))!;
}
