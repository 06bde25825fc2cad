using System.Net;
using System.Net.Sockets;
using System.Text;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Services;
using Actors.Ingress;
using Actors.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Actors.Proxy.Tests;

/// <summary>A proxy, told of its services as an agent does.</summary>
public sealed class RunningProxy : IAsyncDisposable
{
    private readonly List<ProxyHost> _hosts = [];
    private readonly TemporaryFolder _folder = new("proxy-");
    private readonly List<WebApplication> _instances = [];

    public static NodeId Node { get; } = NodeId.From(Guid.NewGuid());

    public int HttpPort { get; } = FreePorts.Take(1)[0];

    public int HttpsPort { get; } = FreePorts.Take(1)[0];

    public string Folder => _folder.Path;

    public ProxySettings Settings { get; private set; } = new();

    public static async Task<RunningProxy> StartAsync(Func<ProxySettings, ProxySettings>? change = null)
    {
        var proxy = new RunningProxy();
        var settings = new ProxySettings { NodeId = Node.ToString(), Datacenter = "dc1", Address = "127.0.0.1", HttpPort = proxy.HttpPort, HttpsPort = proxy.HttpsPort };
        proxy.Settings = change?.Invoke(settings) ?? settings;
        await proxy.StartAnotherAsync();
        return proxy;
    }

    /// <summary>Starts a proxy that takes over from the one before.</summary>
    public async Task StartAnotherAsync() => _hosts.Add(await ProxyHost.StartAsync(_folder.Path, $"v{_hosts.Count}", NullLoggerProvider.Instance, default));

    /// <summary>Ends the process of the first proxy that is still there.</summary>
    public async Task EndFirstAsync()
    {
        await _hosts[0].DisposeAsync();
        _hosts.RemoveAt(0);
    }

    public async Task<ProxyReply> AskAsync(ProxyRequest request)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(_folder.At(ProxyChannel.SocketName)));
        using var stream = new NetworkStream(socket);
        await ProxyChannel.WriteAsync(stream, request, ProxyJson.Default.ProxyRequest, default);
        return await ProxyChannel.ReadAsync(stream, ProxyJson.Default.ProxyReply, default);
    }

    public Task TellAsync(params ServiceRegistration[] instances) => TellAsync([], [], instances);

    public Task TellAsync(IReadOnlyList<JobClaim> claims, params ServiceRegistration[] instances) => TellAsync([], claims, instances);

    public Task TellAsync(IReadOnlyList<string> networks, params ServiceRegistration[] instances) => TellAsync(networks, [], instances);

    private async Task TellAsync(IReadOnlyList<string> networks, IReadOnlyList<JobClaim> claims, ServiceRegistration[] instances)
    {
        var services = instances.GroupBy(i => i.Service.Name).Select(service => new OfferedService(service.Key, [.. service])).ToList();
        Assert.Equal("", (await AskAsync(new ProxyRequest { Update = new ProxyUpdate(IsWhole: true, services, Settings, networks) { Claims = claims } })).Error);
    }

    public static ServiceRegistration Instance(string name, int port, params (string Key, string Value)[] meta) =>
        new(new JobId("default", name), AllocationId.From(Guid.NewGuid()), Node, new ServiceInstance(name, "web", "http", "127.0.0.1", port)
        {
            Ready = true,
            Meta = meta.Select(pair => KeyValuePair.Create(pair.Key, pair.Value)).ToEquatableMap(),
        })
        { Datacenter = "dc1" };

    /// <summary>Starts an HTTP server that stands for an instance, and returns its port.</summary>
    public async Task<int> ServeAsync(RequestDelegate answer, HttpProtocols protocols = HttpProtocols.Http1, Encoding? encoding = null)
    {
        var port = FreePorts.Take(1)[0];
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, port, endpoint => endpoint.Protocols = protocols);
            if (encoding is null) return;
            kestrel.RequestHeaderEncodingSelector = _ => encoding;
            kestrel.ResponseHeaderEncodingSelector = _ => encoding;
        });
        var app = builder.Build();
        app.UseWebSockets();
        app.Run(answer);
        await app.StartAsync();
        _instances.Add(app);
        return port;
    }

    public Task<int> ServeAsync(string answer) => ServeAsync(context => context.Response.WriteAsync(answer));

    /// <summary>Sends a request as it is written, and reads until the connection is closed.</summary>
    public async Task<string> SendRawAsync(string request)
    {
        using var socket = new TcpClient("127.0.0.1", HttpPort);
        await socket.GetStream().WriteAsync(Encoding.UTF8.GetBytes(request));
        using var reader = new StreamReader(socket.GetStream(), Encoding.UTF8);
        return await reader.ReadToEndAsync();
    }

    /// <summary>A client that finds every host at the proxy, and does not follow redirections.</summary>
    public HttpClient Client(int? port = null) => new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true },
        ConnectCallback = async (context, cancellationToken) =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, port ?? (context.DnsEndPoint.Port == 443 ? HttpsPort : HttpPort), cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        },
    });

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts) await host.DisposeAsync();
        foreach (var instance in _instances) await instance.DisposeAsync();
        _folder.Dispose();
    }
}
