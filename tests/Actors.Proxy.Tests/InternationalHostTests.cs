using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Actors.Ingress;
using Actors.Testing;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace Actors.Proxy.Tests;

/// <summary>Hosts with other letters than ASCII, which browsers send in Punycode.</summary>
public sealed class InternationalHostTests
{
    private const string Ascii = "xn--mnchen-3ya.example";

    [Theory]
    [InlineData(Ascii)]
    [InlineData("MÜnchen.example")]
    public async Task Both_spellings_lead_to_the_service_which_sees_the_host_as_it_was_sent(string host)
    {
        await using var proxy = await RunningProxy.StartAsync();
        var port = await proxy.ServeAsync(context => context.Response.WriteAsync($"{context.Request.Headers.Host} {context.Request.Headers["X-Forwarded-Host"]}"));
        await proxy.TellAsync(RunningProxy.Instance("web", port, ("ingress", $"https://{host}")));
        using var client = proxy.Client();

        Assert.Equal($"{Ascii} {Ascii}", await client.GetStringAsync($"https://{Ascii}/"));
        Assert.Contains($"Location: https://{Ascii}:", await proxy.SendRawAsync($"GET / HTTP/1.1\r\nHost: {Ascii}\r\nConnection: close\r\n\r\n"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("xn--0.example", "404")]
    [InlineData("shop.test.", "200")]
    public async Task An_unusual_host_gets_a_regular_answer(string host, string status)
    {
        await using var proxy = await RunningProxy.StartAsync();
        await proxy.TellAsync(RunningProxy.Instance("web", await proxy.ServeAsync("web"), ("ingress", "http://shop.test")));

        Assert.StartsWith($"HTTP/1.1 {status} ", await proxy.SendRawAsync($"GET / HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_automatic_certificate_is_validated_and_used()
    {
        using var company = new CompanyAuthority();
        var pair = company.Make(Ascii);
        await using var proxy = await RunningProxy.StartAsync();
        var (files, answer) = (new AcmeFiles(proxy.Folder), $"token.{new string('a', 43)}");
        Directory.CreateDirectory(files.Directory);
        await File.WriteAllTextAsync(files.ChallengeOf(Ascii), answer);
        await File.WriteAllTextAsync(files.CertificateOf(Ascii), $"{pair.Key}\n{pair.Certificate}");
        await proxy.TellAsync(RunningProxy.Instance("web", await proxy.ServeAsync("web"), ("ingress", "https://münchen.example")));
        using var client = proxy.Client();
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, proxy.HttpsPort);
        await using var stream = new SslStream(socket.GetStream(), leaveInnerStreamOpen: false, (_, _, _, _) => true);

        await stream.AuthenticateAsClientAsync(Ascii);

        Assert.NotEqual(stream.RemoteCertificate!.Subject, stream.RemoteCertificate.Issuer);
        Assert.Equal(answer, await client.GetStringAsync($"http://{Ascii}/.well-known/acme-challenge/token"));
    }

    [Theory]
    [InlineData("münchen.example", Ascii)]
    [InlineData(Ascii, "münchen.example")]
    [InlineData("*.münchen.example", "www." + Ascii)]
    public void An_explanation_knows_both_spellings(string written, string asked)
    {
        var table = IngressRules.Routes([RunningProxy.Instance("web", 1, ("ingress", written))], withTags: false);

        Assert.EndsWith(Ascii, RouteFinder.Explain(table, new Uri($"http://{asked}/")).Route?.Address.Host, StringComparison.Ordinal);
    }
}
