using System.Buffers;
using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Actors.Ingress;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Actors.Proxy;

/// <summary>Answers the validations of a certificate authority: HTTP-01 (RFC 8555) and TLS-ALPN-01 (RFC 8737). Other challenges pass on to the services.</summary>
internal sealed class AcmeGate(AcmeFiles files)
{
    private const string ChallengePath = "/.well-known/acme-challenge/";
    private const string IdentifierOid = "1.3.6.1.5.5.7.1.31";
    private static readonly SslApplicationProtocol Protocol = new("acme-tls/1");

    /// <summary>Answers before any address is looked up: the authority has no password, and is in no list of allowed callers.</summary>
    public Task HandleAsync(HttpContext context, RequestDelegate next) =>
        context.Request.Path.Value?.StartsWith(ChallengePath, StringComparison.Ordinal) == true ? AnswerAsync(context, next) : next(context);

    /// <summary>Notes whether a TLS connection is a validation. The handshake itself does not tell which protocols the caller offers.</summary>
    public async Task ReadHelloAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            if (Directory.Exists(files.Directory) && await IsValidationAsync(connection).ConfigureAwait(false)) connection.Features.Set(this);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            connection.Abort(new ConnectionAbortedException(e.Message));
            return;
        }

        await next(connection).ConfigureAwait(false);
    }

    /// <summary>The handshake for a validation; null: the connection is none, or the host has no challenge.</summary>
    public SslServerAuthenticationOptions? FindHandshake(ConnectionContext connection, string host)
    {
        if (connection.Features.Get<AcmeGate>() is null || FindKeyAuthorization(host) is not { } answer) return null;
        var digest = new AsnWriter(AsnEncodingRules.DER);
        digest.WriteOctetString(SHA256.HashData(Encoding.ASCII.GetBytes(answer)));
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = Certificates.Make(host, new X509Extension(IdentifierOid, digest.Encode(), critical: true)),
            ApplicationProtocols = [Protocol],
        };
    }

    private static async Task<bool> IsValidationAsync(ConnectionContext connection)
    {
        using var deadline = new CancellationTokenSource(TlsHello.Patience);
        var input = connection.Transport.Input;
        while (true)
        {
            var read = await input.ReadAsync(deadline.Token).ConfigureAwait(false);
            var isOffered = TlsHello.OffersOnly(read.Buffer.Slice(0, Math.Min(read.Buffer.Length, TlsHello.MaxLength)).ToArray(), Protocol.Protocol.Span);
            var isDecided = isOffered is not null || read.IsCompleted;
            input.AdvanceTo(read.Buffer.Start, isDecided ? read.Buffer.Start : read.Buffer.End);
            if (isDecided) return isOffered == true;
        }
    }

    private async Task AnswerAsync(HttpContext context, RequestDelegate next)
    {
        // A file is read, and this thread serves other connections.
        await Task.Yield();
        if (FindKeyAuthorization(RequestTarget.HostOf(context.Request)) is { } answer && context.Request.Path.Value == ChallengePath + AcmeFiles.TokenOf(answer))
        {
            context.Response.ContentType = "application/octet-stream";
            await context.Response.WriteAsync(answer, context.RequestAborted).ConfigureAwait(false);
            return;
        }

        await next(context).ConfigureAwait(false);
    }

    private string? FindKeyAuthorization(string host)
    {
        try
        {
            return AcmeFiles.IsHost(host) && File.Exists(files.ChallengeOf(host)) ? File.ReadAllText(files.ChallengeOf(host)) : null;
        }
        catch (IOException)
        {
            // The validation has just ended.
            return null;
        }
    }
}
