using System.Net;
using System.Text;
using Actors.Api.Fixtures;
using Actors.Server;
using Actors.Server.Access;
using Actors.Server.Admission;
using Actors.Server.Variables;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Long.Tests.Fuzzing;

/// <summary>The HTTP API as a caller without a token reaches it: whatever it sends, the answer is no internal error.</summary>
internal sealed class HttpTarget : IAsyncDisposable
{
    private static readonly string[] Requests =
    [
        "GET /v1/agent/health?type=client\n\n",
        "GET /v1/status/leader?region=global&index=5&wait=1ms\n\n",
        "GET /v1/regions?pretty\n\n",
        "GET /v1/metrics?format=prometheus\n\n",
        "GET /v1/acl/auth-methods?prefix=a&per_page=2&next_token=x&filter=Name%20==%20%22a%22\n\n",
        "GET /.well-known/openid-configuration\n\n",
        "GET /v1/jobs?namespace=*&filter=Status%20matches%20%22a%22&per_page=5&reverse=true\n\n",
        "GET /v1/var/nomad/jobs/web?namespace=default\n\n",
        "GET /v1/event/stream?topic=Job:web&index=1\n\n",
        "GET /v1/acl/token/self\neyJhbGciOiJSUzI1NiIsImtpZCI6IjEifQ.eyJub21hZF9hbGxvY2F0aW9uX2lkIjoiNWU5ZjE4NDQifQ.c2ln\n",
        "PUT /v1/acl/token/onetime/exchange\n\n{\"OneTimeSecretID\": \"5e9f1844-e837-48ac-b27d-d56b7bada85c\"}",
        "PUT /v1/acl/login\n\n{\"AuthMethodName\": \"pipeline\", \"LoginToken\": \"eyJhbGciOiJSUzI1NiIsImtpZCI6IjEifQ.eyJpc3MiOiJhIn0.c2ln\"}",
        "PUT /v1/acl/oidc/auth-url\n\n{\"AuthMethodName\": \"company\", \"RedirectURI\": \"http://localhost:4649/oidc/callback\", \"ClientNonce\": \"n\"}",
        "PUT /v1/acl/oidc/complete-auth\n\n"
            + "{\"AuthMethodName\": \"company\", \"State\": \"s\", \"Code\": \"c\", \"ClientNonce\": \"n\", \"RedirectURI\": \"http://localhost\"}",
        "PUT /v1/message\n\n{\"Id\": 1}",
        "PUT /v1/search/fuzzy\n\n{\"Text\": \"web\", \"Context\": \"all\"}",
    ];

    private static readonly TimeSpan WaitFor = TimeSpan.FromMilliseconds(20);

    private readonly WebApplication _app;
    private readonly HttpClient _http;

    private HttpTarget(WebApplication app)
    {
        _app = app;
        _http = new HttpClient(new SocketsHttpHandler { RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1 })
        {
            BaseAddress = MemoryApi.AddressOf(app),
            Timeout = TimeSpan.FromSeconds(60),
        };
    }

    /// <summary>Starts the API with access control.</summary>
    public static async Task<HttpTarget> StartAsync(string folder)
    {
        var admission = new JobAdmission("global");
        var target = new HttpTarget(await MemoryApi.StartAsync(new InMemoryRegion(admission, TimeProvider.System), admission, services => services
            .AddActorsAccess(new AccessOptions { Enabled = true })
            .AddSingleton(new KeyringOptions { MasterKeyFile = Path.Combine(folder, "master-key") })));
        using var first = await target._http.PutAsync("/v1/acl/bootstrap", null);
        first.EnsureSuccessStatusCode();
        return target;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return _app.DisposeAsync();
    }

    /// <summary>As something to fuzz: a method and a path with its query, a line with a token, and a body.</summary>
    public FuzzTarget Target() => new("HTTP request without a valid token", [.. Requests.Select(Encoding.UTF8.GetBytes)], SendAsync);

    private async ValueTask SendAsync(byte[] input)
    {
        var parts = Encoding.Latin1.GetString(input).Split('\n', 3);
        var space = parts[0].IndexOf(' ', StringComparison.Ordinal);
        if (parts.Length < 3 || space < 1)
            return;
        if (!Uri.TryCreate(_http.BaseAddress!, parts[0][(space + 1)..], out var url) || url.Authority != _http.BaseAddress!.Authority)
            return;

        using var request = new HttpRequestMessage(parts[0].StartsWith('P') ? HttpMethod.Put : HttpMethod.Get, url);
        request.Headers.TryAddWithoutValidation("X-Nomad-Token", parts[1]);
        if (parts[2].Length > 0)
            request.Content = new ByteArrayContent(Encoding.Latin1.GetBytes(parts[2])) { Headers = { ContentType = new("application/json") } };
        var waits = url.Query.Contains("index", StringComparison.OrdinalIgnoreCase);
        HttpResponseMessage answer;
        try
        {
            using var patience = new CancellationTokenSource(waits ? WaitFor : _http.Timeout);
            answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, patience.Token);
        }
        catch (OperationCanceledException) when (waits)
        {
            // It waits for a change, as it was asked to.
            return;
        }

        using (answer)
        {
            if (answer.StatusCode != HttpStatusCode.InternalServerError)
                return;

            // Nomad answers some questions with 500, such as those about unknown regions.
            if ((await answer.Content.ReadAsStringAsync()).StartsWith("internal error", StringComparison.Ordinal))
                throw new InvalidDataException($"{parts[0].Split('?')[0]}: internal error");
        }
    }
}
