using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Actors.Ingress;
using Actors.Testing;
using Actors.Testing.Tiers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Xunit;

namespace Actors.Proxy.Tests;

public sealed class HttpTests
{
    [Fact]
    public async Task Requests_reach_the_service_that_has_their_address()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var (web, api) = (await proxy.ServeAsync("web"), await proxy.ServeAsync(context => context.Response.WriteAsync($"api {context.Request.Path}{context.Request.QueryString}")));
        await proxy.TellAsync(
            RunningProxy.Instance("web", web, ("ingress", "http://shop.test")),
            RunningProxy.Instance("api", api, ("ingress", "http://shop.test/api"), ("ingress_strip", "/api")));
        using var client = proxy.Client();

        Assert.Equal("web", await client.GetStringAsync("http://shop.test/anything"));
        Assert.Equal("api /a%20b?c=d", await client.GetStringAsync("http://shop.test/api/a%20b?c=d"));
        var unknown = await client.GetAsync("http://other.test/");
        Assert.Equal((HttpStatusCode.NotFound, "There is nothing at other.test.\n"), (unknown.StatusCode, await unknown.Content.ReadAsStringAsync()));
        Assert.True(unknown.Headers.Contains(RouteTable.NoRouteHeader));
    }

    [Fact]
    public async Task Services_learn_who_calls_and_callers_cannot_lie_about_it()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var port = await proxy.ServeAsync(Headers);
        await proxy.TellAsync(RunningProxy.Instance("web", port, ("ingress", "http://shop.test")));
        using var client = proxy.Client();
        client.DefaultRequestHeaders.Add("X-Forwarded-For", "1.2.3.4");
        client.DefaultRequestHeaders.Add("X-Forwarded-Proto", "https");
        client.DefaultRequestHeaders.Add("X_Forwarded_For", "1.2.3.4");
        client.DefaultRequestHeaders.Add("X-Real-IP", "1.2.3.4");

        Assert.Equal(
            "Host=shop.test|X-Forwarded-For=127.0.0.1|X-Forwarded-Proto=http|X-Forwarded-Host=shop.test|X-Forwarded-Port=80|Forwarded=for=127.0.0.1;host=\"shop.test\";proto=http",
            await client.GetStringAsync("http://shop.test/"));
    }

    [Fact]
    public async Task A_trusted_proxy_in_front_says_who_calls()
    {
        await using var proxy = await RunningProxy.StartAsync(settings => settings with { TrustedProxies = ["127.0.0.0/8"] });
        var port = await proxy.ServeAsync(Headers);
        await proxy.TellAsync(RunningProxy.Instance("web", port, ("ingress", "http://shop.test")));
        using var client = proxy.Client();
        client.DefaultRequestHeaders.Add("X-Forwarded-For", "1.2.3.4");
        client.DefaultRequestHeaders.Add("X-Forwarded-Proto", "https");
        client.DefaultRequestHeaders.Add("X-Forwarded-Port", "443");

        Assert.Contains("|X-Forwarded-For=1.2.3.4, 127.0.0.1|X-Forwarded-Proto=https|X-Forwarded-Host=shop.test|X-Forwarded-Port=443|", await client.GetStringAsync("http://shop.test/"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_that_reads_only_the_last_address_gets_that_of_the_visitor()
    {
        await using var proxy = await RunningProxy.StartAsync(settings => settings with { TrustedProxies = ["127.0.0.0/8"] });
        var port = await proxy.ServeAsync(Headers);
        await proxy.TellAsync(RunningProxy.Instance("web", port, ("ingress", "http://shop.test"), ("ingress_forwarded_for", "visitor")));
        using var client = proxy.Client();
        client.DefaultRequestHeaders.Add("X-Forwarded-For", "6.6.6.6, 1.2.3.4");

        Assert.Contains("|X-Forwarded-For=1.2.3.4|", await client.GetStringAsync("http://shop.test/"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET /a%2Fb/%FC?x=%2F HTTP/1.1", "/a%2Fb/%FC?x=%2F")]
    [InlineData("GET /strip/a%2Fb HTTP/1.1", "/a%2Fb")]
    [InlineData("GET /strip HTTP/1.1", "/")]
    [InlineData("GET /files/.github%2Fci.yml HTTP/1.1", "/files/.github%2Fci.yml")]
    [InlineData("GET /.../a%2Eb%2Bc%2F?x=/../ HTTP/1.1", "/.../a%2Eb%2Bc%2F?x=/../")]
    [InlineData("GET /%73trip/.a%2Fb HTTP/1.1", "/.a%2Fb")]
    [InlineData("GET /x/./../a%2Fb/c/.. HTTP/1.1", "/a%2Fb/")]
    [InlineData("GET /x/../strip/y HTTP/1.1", "/y")]
    [InlineData("GET /x/%2e%2e/strip/y HTTP/1.1", "/y")]
    public async Task A_path_reaches_the_service_as_it_was_sent(string request, string expected)
    {
        await using var proxy = await RunningProxy.StartAsync();
        var port = await proxy.ServeAsync(context => context.Response.WriteAsync(context.Features.Get<IHttpRequestFeature>()!.RawTarget));
        await proxy.TellAsync(
            RunningProxy.Instance("web", port, ("ingress", "http://shop.test")),
            RunningProxy.Instance("api", port, ("ingress", "http://shop.test/strip"), ("ingress_strip", "/strip")));

        Assert.Contains($"\r\n{expected}\r\n", await proxy.SendRawAsync($"{request}\r\nHost: shop.test\r\nConnection: close\r\n\r\n"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Headers_pass_whatever_their_encoding()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var port = await proxy.ServeAsync(context =>
        {
            context.Response.Headers["X-Name"] = context.Request.Headers["X-Name"];
            return Task.CompletedTask;
        }, encoding: Encoding.Latin1);
        await proxy.TellAsync(RunningProxy.Instance("web", port, ("ingress", "http://shop.test")));

        Assert.Contains("X-Name: Jürgen\r\n", await proxy.SendRawAsync("GET / HTTP/1.1\r\nHost: shop.test\r\nX-Name: Jürgen\r\nConnection: close\r\n\r\n"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Where_a_trusted_proxy_ends_tls_services_with_an_https_address_answer_and_see_the_caller()
    {
        await using var proxy = await RunningProxy.StartAsync(settings => settings with { TrustedProxies = ["127.0.0.0/8"] });
        var port = await proxy.ServeAsync(Headers);
        await proxy.TellAsync(RunningProxy.Instance("web", port, ("ingress", "https://shop.test"), ("ingress_allow", "1.2.3.0/24")));
        using var client = proxy.Client();
        client.DefaultRequestHeaders.Add("X-Forwarded-Proto", "https");
        client.DefaultRequestHeaders.Add("X-Forwarded-For", "6.6.6.6, 1.2.3.4");

        Assert.Equal(
            "Host=shop.test|X-Forwarded-For=6.6.6.6, 1.2.3.4, 127.0.0.1|X-Forwarded-Proto=https|X-Forwarded-Host=shop.test|X-Forwarded-Port=443|Forwarded=for=1.2.3.4;host=\"shop.test\";proto=https",
            await client.GetStringAsync("http://shop.test/"));

        client.DefaultRequestHeaders.Remove("X-Forwarded-For");
        client.DefaultRequestHeaders.Add("X-Forwarded-For", "1.2.3.4, 6.6.6.6");
        Assert.Equal(HttpStatusCode.Forbidden, (await client.GetAsync("http://shop.test/")).StatusCode);

        client.DefaultRequestHeaders.Remove("X-Forwarded-For");
        client.DefaultRequestHeaders.Add("X-Forwarded-For", "[2001:db8::1]:4711, 1.2.3.4:51234");
        Assert.Equal(HttpStatusCode.OK, (await client.GetAsync("http://shop.test/")).StatusCode);
    }

    [Fact]
    public async Task Another_instance_gets_what_could_not_be_sent_and_only_that()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var calls = 0;
        var port = await proxy.ServeAsync(async context =>
        {
            Interlocked.Increment(ref calls);
            using var reader = new StreamReader(context.Request.Body);
            var text = await reader.ReadToEndAsync();
            if (text == "break") context.Abort();
            else await context.Response.WriteAsync(text);
        });
        var dead = FreePorts.Take(2);
        await proxy.TellAsync(RunningProxy.Instance("web", dead[0], ("ingress", "http://shop.test")), RunningProxy.Instance("web", dead[1]), RunningProxy.Instance("web", port));
        using var client = proxy.Client();

        for (var i = 0; i < 20; i++) Assert.Equal("hello", await (await client.PostAsync("http://shop.test/", new StringContent("hello"))).Content.ReadAsStringAsync());
        calls = 0;
        Assert.Equal(HttpStatusCode.BadGateway, (await client.PostAsync("http://shop.test/", new StringContent("break"))).StatusCode);
        Assert.Equal(1, calls);
    }

    [Fact]
    public async Task Servers_that_end_each_connection_lose_no_request()
    {
        await using var proxy = await RunningProxy.StartAsync();
        using var server = new System.Net.Sockets.TcpListener(IPAddress.Loopback, 0);
        server.Start();
        _ = Task.Run(async () =>
        {
            while (true)
            {
                using var socket = await server.AcceptSocketAsync();
                await socket.ReceiveAsync(new byte[8192]);
                await socket.SendAsync("HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nok"u8.ToArray());
            }
        });
        await proxy.TellAsync(RunningProxy.Instance("web", ((IPEndPoint)server.LocalEndpoint).Port, ("ingress", "http://shop.test")));

        await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            using var client = proxy.Client();
            for (var i = 0; i < 500; i++) Assert.Equal("ok", await client.GetStringAsync("http://shop.test/"));
        }));
    }

    [Fact]
    public async Task Without_a_ready_instance_the_answer_says_so()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var instance = RunningProxy.Instance("web", 1, ("ingress", "http://shop.test"));
        await proxy.TellAsync(instance with { Service = instance.Service with { Ready = false } });
        using var client = proxy.Client();

        var answer = await client.GetAsync("http://shop.test/");

        Assert.Equal((HttpStatusCode.ServiceUnavailable, "1"), (answer.StatusCode, answer.Headers.RetryAfter?.ToString()));
        Assert.Equal("shop.test is not ready. Try again in a moment.\n", await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_service_that_sends_requests_back_is_found_out()
    {
        await using var proxy = await RunningProxy.StartAsync();
        await proxy.TellAsync(RunningProxy.Instance("web", proxy.HttpPort, ("ingress", "http://shop.test")));
        using var client = proxy.Client();

        var answer = await client.GetAsync("http://shop.test/");

        Assert.Equal((HttpStatusCode)508, answer.StatusCode);
        Assert.Contains("sends it back", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Headers_that_are_too_large_are_refused()
    {
        await using var proxy = await RunningProxy.StartAsync();
        await proxy.TellAsync(RunningProxy.Instance("web", await proxy.ServeAsync("web"), ("ingress", "http://shop.test")));
        using var client = proxy.Client();
        client.DefaultRequestHeaders.Add("X-Large", new string('x', 40_000));

        Assert.Equal(HttpStatusCode.RequestHeaderFieldsTooLarge, (await client.GetAsync("http://shop.test/")).StatusCode);
    }

    [Fact]
    public async Task WebSockets_pass()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var port = await proxy.ServeAsync(async context =>
        {
            using var socket = await context.WebSockets.AcceptWebSocketAsync();
            var buffer = new byte[100];
            var message = await socket.ReceiveAsync(buffer, default);
            await socket.SendAsync(buffer.AsMemory(0, message.Count), WebSocketMessageType.Text, true, default);
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, default);
        });
        await proxy.TellAsync(RunningProxy.Instance("web", port, ("ingress", "http://shop.test")));
        using var client = new ClientWebSocket();
        await client.ConnectAsync(new Uri("ws://shop.test/"), new HttpMessageInvoker(new SocketsHttpHandler { ConnectCallback = Connect }), default);

        await client.SendAsync("hello"u8.ToArray(), WebSocketMessageType.Text, true, default);
        var answer = new byte[100];
        var length = (await client.ReceiveAsync(answer, default)).Count;

        Assert.Equal("hello", Encoding.UTF8.GetString(answer, 0, length));

        async ValueTask<Stream> Connect(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
        {
            var socket = new System.Net.Sockets.Socket(System.Net.Sockets.SocketType.Stream, System.Net.Sockets.ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, proxy.HttpPort, cancellationToken);
            return new System.Net.Sockets.NetworkStream(socket, ownsSocket: true);
        }
    }

    [Fact]
    public async Task Grpc_passes_with_and_without_TLS()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var port = await proxy.ServeAsync(async context =>
        {
            context.Response.DeclareTrailer("grpc-status");
            await context.Response.WriteAsync($"{context.Request.Protocol} {context.Request.Scheme}");
            context.Response.AppendTrailer("grpc-status", "0");
        }, HttpProtocols.Http2);
        await proxy.TellAsync(RunningProxy.Instance("web", port, ("ingress", "http://shop.test, https://shop.test"), ("ingress_protocol", "h2c")));
        using var client = proxy.Client();

        foreach (var scheme in (string[])["http", "https"])
        {
            var answer = await client.SendAsync(new HttpRequestMessage(HttpMethod.Post, $"{scheme}://shop.test/") { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact });
            Assert.Equal("HTTP/2 http", await answer.Content.ReadAsStringAsync());
            Assert.Equal("0", answer.TrailingHeaders.GetValues("grpc-status").Single());
        }
    }

    [Fact]
    public async Task Http_leads_to_https_where_a_service_has_only_that()
    {
        await using var proxy = await RunningProxy.StartAsync();
        await proxy.TellAsync(RunningProxy.Instance("web", await proxy.ServeAsync("web"), ("ingress", "https://shop.test")));
        using var client = proxy.Client();

        var answer = await client.GetAsync("http://shop.test/a%2B%2F?b=c");

        Assert.Equal((HttpStatusCode.PermanentRedirect, $"https://shop.test:{proxy.HttpsPort}/a%2B%2F?b=c"), (answer.StatusCode, answer.Headers.Location?.ToString()));
        Assert.Equal("web", await client.GetStringAsync("https://shop.test/"));
    }

    [Fact]
    public async Task Hosts_have_the_certificates_of_the_operator()
    {
        using var folder = new TemporaryFolder();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var made = new CertificateRequest("CN=operator", key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllTextAsync(folder.At("_.shop.test.crt"), made.ExportCertificatePem());
        await File.WriteAllTextAsync(folder.At("_.shop.test.key"), key.ExportPkcs8PrivateKeyPem());
        await using var proxy = await RunningProxy.StartAsync(settings => settings with { Certificates = folder.Path });
        await proxy.TellAsync(RunningProxy.Instance("web", await proxy.ServeAsync("web"), ("ingress", "https://*.test")));

        Assert.Equal("CN=operator", await SubjectAsync(proxy, "www.shop.test"));
        Assert.Equal("CN=other.test", await SubjectAsync(proxy, "other.test"));
    }

    [Fact]
    public async Task A_certificate_is_sent_with_those_between_it_and_its_CA()
    {
        using var company = new CompanyAuthority();
        using var folder = new TemporaryFolder();
        var pair = company.Make("shop.test");
        await File.WriteAllTextAsync(folder.At("shop.test.crt"), pair.Certificate);
        await File.WriteAllTextAsync(folder.At("shop.test.key"), pair.Key);
        await using var proxy = await RunningProxy.StartAsync(settings => settings with { Certificates = folder.Path });
        await proxy.TellAsync(RunningProxy.Instance("web", await proxy.ServeAsync("web"), ("ingress", "https://shop.test")));
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, proxy.HttpsPort);
        await using var stream = new SslStream(client.GetStream());
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.Add(company.Root);

        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "shop.test", CertificateChainPolicy = trust });

        Assert.True(stream.IsAuthenticated);
    }

    [Fact]
    public async Task A_connection_without_requests_is_kept_as_long_as_the_operator_says()
    {
        await using var proxy = await RunningProxy.StartAsync(settings => settings with { KeepAlive = TimeSpan.FromSeconds(1) });
        await proxy.TellAsync(RunningProxy.Instance("web", await proxy.ServeAsync("web"), ("ingress", "http://shop.test")));

        Assert.Contains("web", await proxy.SendRawAsync("GET / HTTP/1.1\r\nHost: shop.test\r\n\r\n").WaitAsync(TimeSpan.FromSeconds(90)), StringComparison.Ordinal);
        Assert.True(new ProxySettings().KeepAlive > TimeSpan.FromMinutes(10));
    }

    [Fact]
    public async Task A_certificate_for_another_host_is_reported()
    {
        using var folder = new TemporaryFolder();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var made = new CertificateRequest("CN=other.test", key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllTextAsync(folder.At("default.crt"), made.ExportCertificatePem());
        await File.WriteAllTextAsync(folder.At("default.key"), key.ExportPkcs8PrivateKeyPem());
        await using var proxy = await RunningProxy.StartAsync(settings => settings with { Certificates = folder.Path });
        await proxy.TellAsync(RunningProxy.Instance("web", await proxy.ServeAsync("web"), ("ingress", "https://shop.test")));

        Assert.Equal("CN=other.test", await SubjectAsync(proxy, "shop.test"));
        Assert.Contains("default.crt is not valid for shop.test", Assert.Single((await proxy.AskAsync(new ProxyRequest { Status = true })).Status!.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Of_two_services_with_the_same_address_one_gets_the_requests()
    {
        await using var proxy = await RunningProxy.StartAsync();
        await proxy.TellAsync(RunningProxy.Instance("b", await proxy.ServeAsync("b"), ("ingress", "http://shop.test")), RunningProxy.Instance("a", await proxy.ServeAsync("a"), ("ingress", "http://shop.test")));
        using var client = proxy.Client();

        for (var i = 0; i < 5; i++) Assert.Equal("a", await client.GetStringAsync("http://shop.test/"));
        var unknown = await client.GetAsync("http://other.test/");
        Assert.Equal((HttpStatusCode.NotFound, "There is nothing at other.test.\n"), (unknown.StatusCode, await unknown.Content.ReadAsStringAsync()));
    }

    [Fact]
    public async Task Only_users_with_a_password_get_in()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var hash = BCrypt.Net.BCrypt.HashPassword("se:cret", workFactor: 4);
        await proxy.TellAsync(RunningProxy.Instance("web", await proxy.ServeAsync("web"), ("ingress", "http://shop.test"), ("ingress_auth", $"bob:{hash}, ann:{hash}")));
        using var client = proxy.Client();

        Assert.Equal("Basic", Assert.Single((await client.GetAsync("http://shop.test/")).Headers.WwwAuthenticate).Scheme);
        Assert.Equal(HttpStatusCode.Unauthorized, await AskAsync("ann:wrong"));
        Assert.Equal(HttpStatusCode.Unauthorized, await AskAsync("eve:se:cret"));
        Assert.Equal(HttpStatusCode.OK, await AskAsync("ann:se:cret"));
        Assert.Equal(HttpStatusCode.OK, await AskAsync("ann:se:cret"));

        async Task<HttpStatusCode> AskAsync(string user)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "http://shop.test/") { Headers = { Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(user))) } };
            return (await client.SendAsync(request)).StatusCode;
        }
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task Whoever_guesses_passwords_keeps_nobody_else_waiting()
    {
        var rule = RuleReader.Read(new Dictionary<string, string> { ["ingress"] = "http://shop.test", ["ingress_auth"] = $"ann:{BCrypt.Net.BCrypt.HashPassword("secret", workFactor: 9)}" });
        var signIn = new SignIn();

        // Callers share 256 queues by the hash code of their address, which differs from process to process.
        var other = Enumerable.Range(2, 100).Select(i => $"10.0.0.{i}").First(address => QueueOf(address) != QueueOf("10.0.0.1"));
        var guesses = Enumerable.Range(0, 100).Select(i => AskAsync($"ann:{i}", "10.0.0.1")).ToList();

        Assert.True(await AskAsync("ann:secret", other));

        Assert.True(guesses.Count(guess => guess.IsCompleted) < 50);
        Assert.DoesNotContain(true, await Task.WhenAll(guesses));

        static uint QueueOf(string address) => (uint)IPAddress.Parse(address).GetHashCode() % 256;

        Task<bool> AskAsync(string user, string caller) =>
            signIn.IsAcceptedAsync(rule, $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(user))}", IPAddress.Parse(caller), CancellationToken.None).AsTask();
    }

    [Fact]
    public async Task A_user_stays_with_an_instance_as_long_as_it_is_there()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var instances = new List<Contracts.Services.ServiceRegistration>();
        for (var i = 0; i < 4; i++) instances.Add(RunningProxy.Instance("web", await proxy.ServeAsync($"{i}"), ("ingress", "http://shop.test"), ("ingress_sticky", "cookie")));
        await proxy.TellAsync([.. instances]);
        using var client = proxy.Client();

        var first = await client.GetAsync("http://shop.test/");
        var name = await first.Content.ReadAsStringAsync();
        client.DefaultRequestHeaders.Add("Cookie", first.Headers.GetValues("Set-Cookie").Single().Split(';')[0]);
        for (var i = 0; i < 20; i++) Assert.Equal(name, await client.GetStringAsync("http://shop.test/"));

        instances.RemoveAt(int.Parse(name, System.Globalization.CultureInfo.InvariantCulture));
        await proxy.TellAsync([.. instances]);
        var next = await client.GetAsync("http://shop.test/");
        Assert.NotEqual(name, await next.Content.ReadAsStringAsync());
        Assert.Single(next.Headers.GetValues("Set-Cookie"));
    }

    [Fact]
    public async Task Canaries_get_their_share()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var (old, canary) = (await proxy.ServeAsync("old"), await proxy.ServeAsync("canary"));
        await proxy.TellAsync(RunningProxy.Instance("web", old, ("ingress", "http://shop.test")), RunningProxy.Instance("web", canary, ("ingress_weight", "10")));
        using var client = proxy.Client();

        var canaries = 0;
        for (var i = 0; i < 1000; i++) canaries += await client.GetStringAsync("http://shop.test/") == "canary" ? 1 : 0;

        // Six standard deviations from 100.
        Assert.InRange(canaries, 43, 157);
        var counted = (await proxy.AskAsync(new ProxyRequest { Status = true })).Status!.Services.Single();
        Assert.Equal(("web", 1000, 0, 1000), (counted.Name, counted.Requests, counted.Errors, counted.Buckets.Sum()));
    }

    private static async Task<string?> SubjectAsync(RunningProxy proxy, string host)
    {
        using var client = new System.Net.Sockets.TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, proxy.HttpsPort);
        await using var stream = new SslStream(client.GetStream(), leaveInnerStreamOpen: false, (_, _, _, _) => true);
        await stream.AuthenticateAsClientAsync(host);
        return stream.RemoteCertificate?.Subject;
    }

    private static Task Headers(HttpContext context) => context.Response.WriteAsync(string.Join('|',
        ((string[])["Host", "X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host", "X-Forwarded-Port", "Forwarded"]).Select(name => $"{name}={context.Request.Headers[name]}")
        .Concat(((string[])["X_Forwarded_For", "X-Real-IP"]).Where(context.Request.Headers.ContainsKey))));
}
