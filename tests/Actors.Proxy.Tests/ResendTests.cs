using System.Net;
using System.Net.Sockets;
using System.Text;
using Actors.Testing;
using Xunit;

namespace Actors.Proxy.Tests;

/// <summary>A request is sent again only if that cannot do harm.</summary>
public sealed class ResendTests
{
    [Theory]
    [InlineData("POST", "")]
    [InlineData("PUT", "")]
    [InlineData("PATCH", "")]
    [InlineData("DELETE", "")]
    [InlineData("MOVE", "")]
    [InlineData("POST", "Content-Length: 0\r\n")]
    [InlineData("POST", "Content-Length: 0\r\nExpect: 100-continue\r\n")]
    [InlineData("POST", "Content-Length: 1\r\nExpect: 100-continue\r\n")]
    public async Task What_an_instance_has_received_is_not_sent_again(string method, string headers)
    {
        await using var proxy = await RunningProxy.StartAsync();
        using var instance = new Dropping();
        await proxy.TellAsync(RunningProxy.Instance("web", instance.Port, ("ingress", "http://shop.test")));
        var body = headers.Contains("Length: 1", StringComparison.Ordinal) ? "x" : "";

        var answer = await proxy.SendRawAsync($"{method} /pay HTTP/1.1\r\nHost: shop.test\r\nConnection: close\r\n{headers}\r\n{body}");

        Assert.Contains("HTTP/1.1 502 ", answer, StringComparison.Ordinal);
        Assert.Equal(1, instance.Requests);
    }

    [Fact]
    public async Task A_safe_request_is_sent_again()
    {
        await using var proxy = await RunningProxy.StartAsync();
        using var instance = new Dropping(answersFrom: 2);
        await proxy.TellAsync(RunningProxy.Instance("web", instance.Port, ("ingress", "http://shop.test")));
        using var client = proxy.Client();

        Assert.Equal("ok", await client.GetStringAsync("http://shop.test/"));
    }

    [Fact]
    public async Task Another_instance_gets_the_request_when_a_connection_is_never_accepted()
    {
        await using var proxy = await RunningProxy.StartAsync();
        using var silent = SilentServer.SwitchedOff();
        await proxy.TellAsync(
            RunningProxy.Instance("web", silent.Address.Port, ("ingress", "http://shop.test"), ("ingress_weight", "100")),
            RunningProxy.Instance("web", await proxy.ServeAsync("web"), ("ingress", "http://shop.test")));
        using var client = proxy.Client();

        var answer = await client.PostAsync("http://shop.test/", new StringContent("order"));

        Assert.Equal("web", await answer.Content.ReadAsStringAsync());
    }

    /// <summary>An instance that reads a request and closes the connection.</summary>
    private sealed class Dropping : IDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private int _requests;

        public Dropping(int answersFrom = int.MaxValue)
        {
            _listener.Start();
            _ = ServeAsync(answersFrom);
        }

        public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

        public int Requests => Volatile.Read(ref _requests);

        public void Dispose() => _listener.Dispose();

        private async Task ServeAsync(int answersFrom)
        {
            while (true)
            {
                using var socket = await _listener.AcceptSocketAsync();
                await socket.ReceiveAsync(new byte[8192]);
                if (Interlocked.Increment(ref _requests) >= answersFrom) await socket.SendAsync(Encoding.ASCII.GetBytes("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"));
            }
        }
    }
}
