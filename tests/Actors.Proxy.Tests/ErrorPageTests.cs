using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Actors.Contracts;
using Xunit;

namespace Actors.Proxy.Tests;

/// <summary>What visitors read when the ingress cannot pass their request on.</summary>
public sealed class ErrorPageTests
{
    [Theory]
    [InlineData(401)]
    [InlineData(403)]
    [InlineData(421)]
    [InlineData(502)]
    [InlineData(503)]
    [InlineData(508)]
    public async Task An_error_page_names_no_namespace_service_or_instance(int status)
    {
        await using var proxy = await RunningProxy.StartAsync();
        var port = status == 508 ? proxy.HttpPort : await proxy.ServeAsync(context =>
        {
            context.Abort();
            return Task.CompletedTask;
        });
        (string, string)[] meta = status switch
        {
            401 => [("ingress", "http://shop.test"), ("ingress_auth", $"ann:{BCrypt.Net.BCrypt.HashPassword("secret", workFactor: 4)}")],
            403 => [("ingress", "http://shop.test"), ("ingress_allow", "192.0.2.0/24")],
            421 => [("ingress", "tls://shop.test, https://other.test")],
            _ => [("ingress", "http://shop.test")],
        };
        var instance = RunningProxy.Instance("hidden-service", port, meta);
        await proxy.TellAsync(instance with { JobId = new JobId("hidden-namespace", "hidden-job"), Service = instance.Service with { Ready = status != 503 } });
        using var client = status == 421 ? ConnectedToOtherHost(proxy) : proxy.Client();

        using var answer = await client.GetAsync("http://shop.test/");

        var text = $"{answer.Headers.WwwAuthenticate} {await answer.Content.ReadAsStringAsync()}";
        Assert.Equal(status, (int)answer.StatusCode);
        Assert.DoesNotContain("hidden", text, StringComparison.Ordinal);
        Assert.DoesNotContain($":{port}", text, StringComparison.Ordinal);
    }

    /// <summary>As a browser that uses its connection to one host for another.</summary>
    private static HttpClient ConnectedToOtherHost(RunningProxy proxy) => new(new SocketsHttpHandler
    {
        UseProxy = false,
        ConnectCallback = async (_, cancellationToken) =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, proxy.HttpsPort, cancellationToken);
            var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
            await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "other.test", RemoteCertificateValidationCallback = (_, _, _, _) => true }, cancellationToken);
            return stream;
        },
    });
}
