using System.Net;
using System.Net.Sockets;
using System.Text;
using Actors.Contracts.Link;
using Actors.Ingress;
using Actors.Testing;
using Microsoft.AspNetCore.Http;
using Xunit;
using Yarp.ReverseProxy.Forwarder;

namespace Actors.Proxy.Tests;

public sealed class AbandonedRequestTests
{
    [Fact]
    public async Task Of_the_callers_that_leave_only_those_without_an_answer_count_as_errors()
    {
        await using var proxy = await RunningProxy.StartAsync();
        using var arrived = new SemaphoreSlim(0);
        var web = RunningProxy.Instance("web", await proxy.ServeAsync(HangAsync), ("ingress", "http://shop.test"));
        await proxy.TellAsync(web);
        (string Request, string Remainder)[] requests =
        [
            ("GET /hangs", "\r\n"),
            ("POST /posted", "Content-Length: 2\r\n\r\nab"),
            ("POST /chunks", "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n"),
            ("GET /events", "Accept: text/event-stream\r\n\r\n"),
            ("GET /stream", "\r\n"),
            ("POST /upload", "Transfer-Encoding: chunked\r\n\r\n4000\r\n" + new string('a', 10_000)),
        ];

        var callers = await Task.WhenAll(requests.Select(request => SendAsync(request.Request, request.Remainder)));
        await Task.Delay(TimeSpan.FromSeconds(4.2));
        Array.ForEach(callers, caller => caller.Dispose());

        var lines = await Eventually.BecomesAsync(ReadLogAsync, found => found.Count == requests.Length, "the requests are logged");
        var failed = lines.Select(line => line.Text.Split(' ')).Where(words => words[3] == "504").Select(words => words[2]);
        Assert.Equal(["shop.test/chunks", "shop.test/hangs", "shop.test/posted"], failed.Order(StringComparer.Ordinal));
        Assert.Equal(3, (await proxy.AskAsync(new ProxyRequest { Status = true })).Status!.Services.Single().Errors);

        Task<IReadOnlyList<FoundLine>> ReadLogAsync() =>
            Task.FromResult(new AccessLogFiles(proxy.Folder).Search(new LogSearch("default", web.JobId.Id, 10), default).Lines);

        async Task HangAsync(HttpContext context)
        {
            if (context.Request.Path == "/stream") await context.Response.Body.FlushAsync();
            arrived.Release();
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        }

        async Task<TcpClient> SendAsync(string request, string remainder)
        {
            var caller = new TcpClient();
            await caller.ConnectAsync(IPAddress.Loopback, proxy.HttpPort);
            await caller.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{request} HTTP/1.1\r\nHost: shop.test\r\n{remainder}"));
            Assert.True(await arrived.WaitAsync(TimeSpan.FromMinutes(1)));
            return caller;
        }
    }

    [Fact]
    public void A_caller_that_leaves_within_its_chunks_is_no_failure_whichever_error_comes_first()
    {
        var request = new DefaultHttpContext { Request = { Headers = { TransferEncoding = "chunked" } } }.Request;

        Assert.Equal(499, new AbandonedRequests().StatusOf(request, ForwarderError.RequestCanceled, TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(100)));
    }

    [Theory]
    [InlineData("/order", 30, 0, 100, 504)]
    [InlineData("/order", 1, 0, 100, 499)]
    [InlineData("/order", 30, 1_000_000, 100, 499)]
    [InlineData("/order", 30, 0, 600, 499)]
    [InlineData("/poll", 30, 0, 100, 499)]
    public void A_quick_cancel_a_large_upload_and_a_long_poll_are_no_failures(string path, int seconds, long bytes, int timeoutSeconds, int status)
    {
        var abandoned = new AbandonedRequests();
        abandoned.RecordAnswer(new DefaultHttpContext { Request = { Path = "/poll" } }, TimeSpan.FromSeconds(50));
        abandoned.RecordAnswer(new DefaultHttpContext { Request = { Path = "/order" } }, TimeSpan.FromSeconds(1));
        var request = new DefaultHttpContext { Request = { Path = path, ContentLength = bytes } }.Request;

        Assert.Equal(status, abandoned.StatusOf(request, ForwarderError.RequestCanceled, TimeSpan.FromSeconds(seconds), TimeSpan.FromSeconds(timeoutSeconds)));
    }
}
