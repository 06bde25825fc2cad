using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Reflection;
using System.Security.Authentication;

namespace Actors.Connection;

/// <summary>The HTTP client with which <c>pbm</c> and Aspire reach a region: its servers, certificates and token.</summary>
public sealed class AgentConnection : IDisposable
{
    public const string DefaultAddress = "http://127.0.0.1:4646";
    public const string AddressVariable = "NOMAD_ADDR";
    public const string TokenHeader = "X-Nomad-Token";

    private const string UnixScheme = "unix";

    internal static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(10);

    private readonly Uri[] _servers;
    private readonly AgentTrust _trust;

    /// <summary>Null if there is only one server.</summary>
    private readonly ServerSelector? _selector;

    /// <param name="variable">Reads a <c>NOMAD_*</c> variable. These win over the context.</param>
    /// <param name="context">The result of <see cref="ContextStore.Choose"/>.</param>
    /// <param name="folder">Where relative paths start.</param>
    /// <exception cref="ConnectionException">A setting is invalid.</exception>
    public AgentConnection(Func<string, string?> variable, RegionContext? context, string folder, TimeProvider time)
    {
        _servers = context is null ? [ParseAddress(Setting(AddressVariable) ?? DefaultAddress)] : [.. context.Servers.Select(ParseAddress).Distinct()];
        _trust = AgentTrust.Read(Setting, context, folder, time);
        var isSocket = Address.Scheme == UnixScheme;
        Handler = new SocketsHttpHandler
        {
            AutomaticDecompression = DecompressionMethods.GZip,
            ConnectTimeout = ConnectWithin,
            UseProxy = false,
            SslOptions = _trust.Options(_servers),
            ConnectCallback = isSocket ? ConnectToSocketAsync : null,
        };
        _selector = _servers.Length > 1 && !isSocket ? new ServerSelector(_servers, Handler) : null;
        Http = new HttpClient(_selector ?? (HttpMessageHandler)Handler) { BaseAddress = isSocket ? new Uri("http://localhost") : Address };

        // Servers refuse a pbm that is older than the last release.
        Http.DefaultRequestHeaders.UserAgent.Add(new ProductInfoHeaderValue("pbm", OwnVersion));

        // A token that was read from a file of Windows ends with a carriage return.
        if ((Setting("NOMAD_TOKEN") ?? context?.Token)?.Trim() is { Length: > 0 } token)
            Http.DefaultRequestHeaders.Add(TokenHeader, token);

        string? Setting(string name) => variable(name) is { Length: > 0 } value ? value : null;
    }

    /// <summary>The version of this program, such as <c>0.6.1800</c>.</summary>
    public static string OwnVersion { get; } =
        typeof(AgentConnection).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    public HttpClient Http { get; }

    /// <summary>Can be changed until the first request.</summary>
    public SocketsHttpHandler Handler { get; }

    /// <summary>The server that was chosen last, or else the first one.</summary>
    public Uri Address => _selector?.Current ?? _servers[0];

    /// <summary>It trusts the CA of the region instead of those of the machine.</summary>
    public bool HasOwnAuthority => _trust.HasOwnAuthority;

    /// <summary>Why the latest certificate was refused, or null.</summary>
    public string? CertificateProblem => _trust.Problem;

    /// <exception cref="ConnectionException">The text is neither a URL nor <c>host:port</c>.</exception>
    public static Uri ParseAddress(string address)
    {
        var text = address.Contains("://", StringComparison.Ordinal) ? address : "http://" + address;
        return Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https" or UnixScheme
            ? uri
            : throw new ConnectionException($"found address \"{address}\", expected a URL such as {DefaultAddress}");
    }

    /// <summary>Without another token, uses that of the machine's administrators, if the agent runs on this machine and the user may read it.</summary>
    /// <returns>Advice for a user whom the agent rejects, or null.</returns>
    public string? UseMachineToken(string file)
    {
        if (_servers.Length > 1 || Http.DefaultRequestHeaders.Contains(TokenHeader))
            return null;
        var token = MachineToken.Find(file, Address);
        if (token is not null)
            Http.DefaultRequestHeaders.Add(TokenHeader, token);
        return MachineToken.Advice(file, Address, isUsed: token is not null);
    }

    /// <summary>A connection to a server whose certificate was checked, for another program's HTTP. It has no token.</summary>
    /// <exception cref="SocketException">No server answers.</exception>
    /// <exception cref="AuthenticationException">The certificate is not trusted.</exception>
    public async Task<Stream> OpenAsync(CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(ConnectWithin);

        // If no server answers, the connection below fails with the reason.
        if (_selector is not null)
            await ((Task)_selector.ChooseAsync(deadline.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var server = Address;
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        var plain = await ConnectAsync(socket, new DnsEndPoint(server.IdnHost, server.Port), deadline.Token).ConfigureAwait(false);
        if (server.Scheme != Uri.UriSchemeHttps)
            return plain;
        var stream = new SslStream(plain);
        try
        {
            var options = _trust.Options(_servers);
            options.TargetHost = server.IdnHost;
            await stream.AuthenticateAsClientAsync(options, deadline.Token).ConfigureAwait(false);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public void Dispose() => Http.Dispose();

    // The socket of a task, or one of a proxy.
    private ValueTask<Stream> ConnectToSocketAsync(SocketsHttpConnectionContext context, CancellationToken cancellation) =>
        ConnectAsync(new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified), new UnixDomainSocketEndPoint(Address.LocalPath), cancellation);

    private static async ValueTask<Stream> ConnectAsync(Socket socket, EndPoint target, CancellationToken cancellation)
    {
        try
        {
            await socket.ConnectAsync(target, cancellation).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}

/// <summary>The settings that lead to a region are invalid. The message says what to do.</summary>
public sealed class ConnectionException(string message, Exception? inner = null) : Exception(message, inner);
