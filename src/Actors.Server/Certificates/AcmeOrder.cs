using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.Ingress;
using Actors.Tls;
using Microsoft.AspNetCore.Http;

namespace Actors.Server.Certificates;

/// <summary>Orders the certificate of one host (RFC 8555, section 7.4).</summary>
/// <param name="challenges">The kinds of validation, the preferred one first.</param>
/// <param name="publish">Completes when the nodes answer with a key authorization.</param>
internal sealed class AcmeOrder(AcmeOptions options, string host, IReadOnlyList<string> challenges, Func<string, CancellationToken, Task> publish, TimeProvider time)
{
    private const int MaxChainLength = 24 * 1024;

    // Other hosts wait meanwhile.
    private static readonly TimeSpan Within = TimeSpan.FromMinutes(5);
    private static readonly Backoff Poll = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(8));

    /// <summary>The ID of the certificate that this one renews (RFC 9773), or null. Let's Encrypt exempts such orders from its limits.</summary>
    public string? Replaces { get; init; }

    /// <summary>Null if the region has no provider of DNS for the host.</summary>
    public DnsChallenge? Dns { get; init; }

    /// <returns>The new private key with its chain, and the end of its validity.</returns>
    /// <exception cref="AcmeException">There is no certificate.</exception>
    public async Task<(string Pem, DateTimeOffset Expires)> RunAsync(ECDsa accountKey, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(Within, time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        try
        {
            using var session = new AcmeSession(options, accountKey, time);
            await session.SignInAsync(deadline.Token).ConfigureAwait(false);
            return await OrderAsync(session, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or CryptographicException or ArgumentException or FormatException)
        {
            throw new AcmeException($"Cannot use the answer of the ACME server: {e.Message.TrimEnd('.')}. Check that server.acme.directory is the URL of an ACME directory.", e);
        }
        catch (TlsException e)
        {
            throw new AcmeException($"Cannot use server.acme.ca-file. {e.Message}", e);
        }
        catch (OperationCanceledException e) when (limit.IsCancellationRequested)
        {
            throw new AcmeException($"The ACME server did not finish the order within {Within.TotalMinutes} minutes.", e);
        }
    }

    private async Task<(string Pem, DateTimeOffset Expires)> OrderAsync(AcmeSession session, CancellationToken cancellationToken)
    {
        var created = await CreateAsync(session, session.FindUrl(RenewalInfo.Function) is null ? null : Replaces, cancellationToken).ConfigureAwait(false);
        foreach (var authorization in created.Json["authorizations"]?.AsArray() ?? []) await AuthorizeAsync(session, (string?)authorization ?? "", cancellationToken).ConfigureAwait(false);
        Expect(await WhileAsync(session, created.Location, created, "pending", cancellationToken).ConfigureAwait(false), "ready");

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(new X500DistinguishedName(""), key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build(critical: true));
        var finalized = await session.PostAsync(AcmeSession.Text(created.Json, "finalize"), new JsonObject { ["csr"] = Base64Url.EncodeToString(request.CreateSigningRequest()) }, cancellationToken).ConfigureAwait(false);
        var order = Expect(await WhileAsync(session, created.Location, finalized, "processing", cancellationToken).ConfigureAwait(false), "valid");
        return Check((await session.PostAsync(AcmeSession.Text(order, "certificate"), null, cancellationToken).ConfigureAwait(false)).Text, key);
    }

    private async Task<AcmeAnswer> CreateAsync(AcmeSession session, string? replaces, CancellationToken cancellationToken)
    {
        var order = new JsonObject { ["identifiers"] = new JsonArray(new JsonObject { ["type"] = "dns", ["value"] = host }) };
        if (replaces is not null) order["replaces"] = replaces;
        try
        {
            return await session.PostAsync(session.UrlOf("newOrder"), order, cancellationToken).ConfigureAwait(false);
        }
        catch (AcmeException e) when (replaces is not null && (e.IsRejection || e.Status == StatusCodes.Status500InternalServerError))
        {
            // An order that was interrupted may replace it already, or the account is another one now.
            return await CreateAsync(session, null, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task AuthorizeAsync(AcmeSession session, string url, CancellationToken cancellationToken)
    {
        var authorization = (await session.PostAsync(url, null, cancellationToken).ConfigureAwait(false)).Json;
        if (AcmeSession.Text(authorization, "status") == "valid") return;

        var offered = authorization["challenges"]?.AsArray() ?? [];
        var challenge = challenges.SelectMany(kind => offered.Where(one => AcmeSession.Text(one, "type") == kind)).FirstOrDefault()
            ?? throw new AcmeException($"The ACME server does not offer {string.Join(" or ", challenges)} for this host. Check server.acme.challenges.");
        var (type, answer) = (AcmeSession.Text(challenge, "type"), session.KeyAuthorization(AcmeSession.Text(challenge, "token")));
        if (!AcmeFiles.IsKeyAuthorization(answer)) throw new JsonException("the token of the challenge is not valid");
        await (type == AcmeOptions.Dns ? Dns!.PublishAsync(host, answer, cancellationToken) : publish(answer, cancellationToken)).ConfigureAwait(false);
        var begun = await session.PostAsync(AcmeSession.Text(challenge, "url"), [], cancellationToken).ConfigureAwait(false);

        authorization = await WhileAsync(session, url, new AcmeAnswer("""{"status":"pending"}""", "", begun.RetryAfter), "pending", cancellationToken).ConfigureAwait(false);
        if (AcmeSession.Text(authorization, "status") == "valid") return;
        var error = authorization["challenges"]?.AsArray().Select(one => one?["error"]).FirstOrDefault(found => found is not null);
        var port = type == AcmeOptions.Http ? PublicAddress.HttpPort : PublicAddress.HttpsPort;
        var advice = type == AcmeOptions.Dns
            ? $"The public name servers of {host} must be those of the provider in \"pbm ingress dns\""
            : $"Port {port} of {host} must lead to nodes of this region";
        throw new AcmeException($"Validation with {type} failed: {AcmeSession.Describe(error)}. {advice}.") { IsValidation = true };
    }

    /// <summary>Reads an order or an authorization until it has another status.</summary>
    private async Task<JsonNode> WhileAsync(AcmeSession session, string url, AcmeAnswer last, string status, CancellationToken cancellationToken)
    {
        for (var pause = Poll.First; AcmeSession.Text(last.Json, "status") == status; pause = Poll.After(pause))
        {
            if (last.RetryAfter > Within)
                throw new AcmeException("The ACME server needs more time for the order.") { RetryAfter = last.RetryAfter, IsAboutOrder = true };
            await Task.Delay(last.RetryAfter > pause ? last.RetryAfter.Value : pause, time, cancellationToken).ConfigureAwait(false);
            last = await session.PostAsync(url, null, cancellationToken).ConfigureAwait(false);
        }

        return last.Json;
    }

    private static JsonNode Expect(JsonNode order, string status) =>
        AcmeSession.Text(order, "status") == status ? order : throw new AcmeException($"The ACME server did not complete the order: {AcmeSession.Describe(order["error"])}.");

    /// <summary>A certificate that cannot be used must not replace one that can.</summary>
    private (string Pem, DateTimeOffset Expires) Check(string text, ECDsa key)
    {
        if (text.Length > MaxChainLength) throw new AcmeException($"The ACME server sent a chain of more than {MaxChainLength} characters.");
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(text);
        var pem = $"{key.ExportPkcs8PrivateKeyPem()}\n{chain.ExportCertificatePems()}\n";
        using var certificate = X509Certificate2.CreateFromPem(pem, pem);
        var expires = new DateTimeOffset(certificate.NotAfter.ToUniversalTime());
        return !certificate.MatchesHostname(host.Replace('*', 'a')) ? throw new AcmeException("The ACME server sent a certificate for another host.")
            : expires <= time.GetUtcNow() ? throw new AcmeException("The ACME server sent a certificate that has expired. Check the clocks of the servers.")
            : (pem, expires);
    }
}
