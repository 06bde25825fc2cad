using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using Actors.Tls;

namespace Actors.Cli.Tests.Agents;

/// <summary>Automatic certificates from Pebble, the test server of Let's Encrypt. It runs on the first of two hosts, which reach nothing but each other.</summary>
[Needs(Need.Programs)]
public sealed class CertificatesJourney : IAsyncLifetime
{
    private const int ValidSeconds = 9;

    private const string Shop = """
        job "shop" {
          group "web" {
            service {
              name = "web"
              meta {
                ingress       = "https://shop.test, https://alpn.test, https://file.test, https://*.any.test"
                ingress_allow = "192.0.2.0/24"
              }
            }
            task "idle" {
              driver = "mock_driver"
              config { run_for = "1h" }
            }
          }
        }
        """;

    private TwoNodes _region = null!;
    private PbmProcess? _pebble;
    private PbmProcess? _dns;
    private TestAuthority _authority = null!;
    private TlsOptions _own = null!;

    public async Task InitializeAsync()
    {
        Assert.Null(RequiredPrograms.FindMissing(("pebble", "pebble")));
        _authority = new TestAuthority();
        _own = _authority.Make("server");
        _region = await TwoNodes.CreateAsync();
    }

    public async Task DisposeAsync()
    {
        foreach (var process in new[] { _pebble, _dns }.OfType<PbmProcess>()) await process.DisposeAsync();
        await _region.DisposeAsync();
        _authority.Dispose();
    }

    [Fact]
    public async Task Certificates_are_obtained_and_renewed_and_stay_while_the_authority_is_away_or_refuses()
    {
        // Validations for alpn.test reach the server's node, which has no port 80. All others reach the node that orders nothing, which has no port 443.
        _dns = Start("pebble-challtestsrv", "-defaultIPv4", _region.Hosts.Address(1), "-defaultIPv6", "", "-dns01", "127.0.0.1:8053", "-http01", "", "-https01", "", "-tlsalpn01", "", "-management", $"{_region.Hosts.Address(0)}:8055");
        using var dns = new AgentApi($"{_region.Hosts.Address(0)}:8055");
        await Eventually.DespiteHttpErrors.BecomesAsync(
            () => dns.PutAsync("/add-a", new JsonObject { ["host"] = "alpn.test", ["addresses"] = new JsonArray(_region.Hosts.Address(0)) }),
            _ => true,
            "the name server runs");
        await StartPebbleAsync();
        var files = Directory.CreateDirectory(_region.Folder.At("files")).FullName;
        foreach (var name in (string[])["file.test", "default"])
        {
            File.Copy(_own.CertFile!, Path.Combine(files, name + ".crt"));
            File.Copy(_own.KeyFile!, Path.Combine(files, name + ".key"));
        }

        await StartServerAsync("1s");
        await _region.StartAsync(1, $"client.ingress {{ https-port = 444, certificates = \"{files}\" }}");
        await _region.Api.ReadyAsync(nodes: 2, TwoNodes.Patience);
        await _region.Api.RunAsync(Shop);

        var first = await ServedAsync(1, "shop.test", IsOrdered);
        await ServedAsync(0, "shop.test", IsOrdered);
        await ServedAsync(1, "alpn.test", IsOrdered);
        await ServedAsync(0, "file.test", IsOrdered);
        Assert.Equal("CN=Test CA", (await ServedAsync(1, "file.test", _ => true)).Issuer.Split(',')[0]);
        await ServedAsync(1, "shop.test", certificate => IsOrdered(certificate) && certificate.NotAfter > first.NotAfter);

        await _pebble!.KillHardAsync();
        var last = await StatusAsync("Cannot reach the ACME server localhost:14000");
        var kept = await ServedAsync(1, "shop.test", certificate => certificate.NotAfter.ToUniversalTime() == ((DateTimeOffset)last["Expires"]!).UtcDateTime);

        // The new agent goes on counting the failures, so its first pause is at least twice its setting.
        await StartPebbleAsync("shop.test");
        await StartServerAsync("1h");
        var refused = await StatusAsync("rejectedIdentifier", nextAfter: DateTimeOffset.UtcNow.AddMinutes(90));
        Assert.True((int)refused["Attempts"]! > (int)last["Attempts"]!);
        for (var node = 0; node < 2; node++) Assert.Equal(kept, await ServedAsync(node, "shop.test", _ => true));

        var status = await _region.PbmAsync("ingress", "status");
        Assert.Contains("shop.test: The ACME server refused with status 400", status, StringComparison.Ordinal);
        Assert.Contains("*.any.test: Certificates for patterns of hosts need \"pbm ingress dns\"", status, StringComparison.Ordinal);
        Assert.Matches(@"shop\.test +(expired|valid, not renewed) +20\d\d-\S+ +20\d\d-", status);

        var variable = (string)refused["Variable"]!;
        Assert.DoesNotMatch("PRIVATE|shop", (await _region.Api.GetAsync($"/v1/var/{variable}")).ToJsonString());
        await StartPebbleAsync();
        await _region.Api.DeleteAsync($"/v1/var/{variable}");
        await ServedAsync(1, "shop.test", certificate => IsOrdered(certificate) && !certificate.Equals(kept));
    }

    private static bool IsOrdered(X509Certificate2 certificate) => certificate.Issuer.StartsWith("CN=Pebble Intermediate CA", StringComparison.Ordinal);

    private Task StartServerAsync(string retry) => _region.StartAsync(0, $$"""
        client.ingress.http-port = 81
        server.acme { directory = "https://localhost:14000/dir", email = "ann@example.com", ca-file = "{{_authority.CertificateFile}}", retry = {{retry}} }
        """);

    private async Task StartPebbleAsync(params string[] refused)
    {
        if (_pebble is not null) await _pebble.DisposeAsync();
        var file = _region.Folder.At("pebble.json");
        await File.WriteAllTextAsync(file, $$"""
            { "pebble": {
              "listenAddress": "127.0.0.1:14000", "certificate": "{{_own.CertFile}}", "privateKey": "{{_own.KeyFile}}", "httpPort": 80, "tlsPort": 443,
              "certificateValidityPeriod": {{ValidSeconds}}, "domainBlocklist": [{{string.Join(',', refused.Select(host => $"\"{host}\""))}}]
            } }
            """);
        var pebble = _pebble = Start("pebble", "-strict", "-config", file, "-dnsserver", "127.0.0.1:8053");
        await Eventually.BecomesAsync(() => Task.FromResult(pebble.Output), output => output.Contains("ACME directory available", StringComparison.Ordinal), "Pebble runs", TwoNodes.Patience);
    }

    private PbmProcess Start(string program, params string[] arguments)
    {
        var (command, all) = _region.Hosts.InNetworkOf(0, program, arguments);
        return PbmProcess.StartProgram(command, all, new Dictionary<string, string> { ["PEBBLE_VA_NOSLEEP"] = "1", ["PEBBLE_WFE_NONCEREJECT"] = "20" });
    }

    /// <summary>Waits until the certificate of shop.test has a problem.</summary>
    private Task<JsonNode> StatusAsync(string problem, DateTimeOffset? nextAfter = null) => Eventually.DespiteHttpErrors.BecomesAsync(
        async () => (await _region.Api.GetAsync("/v1/ingress/routes")).AsArray()
            .FirstOrDefault(route => (string?)route!["Host"] == "shop.test")?["Certificate"] ?? new JsonObject(),
        certificate => (string?)certificate["Problem"] is { } found && found.Contains(problem, StringComparison.Ordinal)
            && (nextAfter is null || (DateTimeOffset?)certificate["NextAttempt"] > nextAfter),
        $"the problem is \"{problem}\"",
        TwoNodes.Patience);

    /// <summary>Waits until a node answers with the right certificate. One from Pebble must be for the host, and come with its intermediate.</summary>
    private async Task<X509Certificate2> ServedAsync(int node, string host, Func<X509Certificate2, bool> isRight)
    {
        try
        {
            return await Eventually.Despite<SocketException>().Or<IOException>().Or<AuthenticationException>().BecomesAsync(
                GreetAsync, isRight, $"node {node} has the certificate of {host}", TwoNodes.Patience);
        }
        catch (TimeoutException e)
        {
            throw new TimeoutException($"{e.Message}\n{await _region.PbmAsync("ingress", "status")}", e);
        }

        async Task<X509Certificate2> GreetAsync()
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync(_region.Hosts.Address(node), 443 + node);
            await using var tls = new SslStream(connection.GetStream(), false, (_, certificate, chain, errors) =>
                !IsOrdered((X509Certificate2)certificate!) || (!errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) && chain!.ChainElements.Count == 2));
            await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = host, AllowTlsResume = false });
            return X509CertificateLoader.LoadCertificate(tls.RemoteCertificate!.GetRawCertData());
        }
    }
}
