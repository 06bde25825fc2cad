using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Deploy;

namespace Actors.Commands;

/// <summary>A local port that leads to the servers. It adds the encryption and checks their certificate, but signs nobody in.</summary>
internal sealed class WebPageTunnel : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ApiClient _api;

    public WebPageTunnel(ApiClient api)
    {
        _api = api;
        _listener.Start();
    }

    // Browsers send a cookie to every port of its host, so other local servers would get the token from "localhost".
    public Uri Address => new($"http://{App.NameOf(_api.ContextName ?? "region")}.actors.localhost:{((IPEndPoint)_listener.LocalEndpoint).Port}");

    public async Task RunAsync(Invocation invocation)
    {
        var errors = TextWriter.Synchronized(invocation.Cli.Error);
        await invocation.Cli.Out.FlushAsync().ConfigureAwait(false);
        await errors.WriteLineAsync("The address works until Ctrl-C.").ConfigureAwait(false);
        var connections = new List<Task>();
        try
        {
            while (true)
            {
                var accepted = await _listener.AcceptSocketAsync(invocation.Cancellation).ConfigureAwait(false);
                connections.Add(ForwardAsync(accepted, errors, invocation.Cancellation));
                connections.RemoveAll(connection => connection.IsCompleted);
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose() => _listener.Dispose();

    private async Task ForwardAsync(Socket accepted, TextWriter errors, CancellationToken cancellation)
    {
        await using var browser = new NetworkStream(accepted, ownsSocket: true);
        try
        {
            await using var server = await _api.OpenConnectionAsync(cancellation).ConfigureAwait(false);
            await Task.WhenAny(browser.CopyToAsync(server, cancellation), server.CopyToAsync(browser, cancellation)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException)
        {
            await errors.WriteLineAsync($"Cannot reach {_api.Address}: {e.Message}").ConfigureAwait(false);
        }
    }
}
