using System.Net;
using Actors.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Actors.Cli.Tests.Following;

/// <summary>A web server that can be switched off and on again at the same port.</summary>
internal abstract class LoopbackServer : IAsyncDisposable
{
    private readonly int _port = FreePorts.Take(1)[0];
    private WebApplication? _app;

    public string Host => $"127.0.0.1:{_port}";

    public Task StartAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, _port));
        _app = builder.Build();
        _app.Run(HandleAsync);
        return _app.StartAsync();
    }

    public async Task StopAsync()
    {
        if (_app is null) return;
        await _app.StopAsync();
        await _app.DisposeAsync();
        _app = null;
    }

    public virtual async ValueTask DisposeAsync() => await StopAsync();

    protected abstract Task HandleAsync(HttpContext context);
}
