using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Actors.Connection;
using Actors.Connection.Answers;
using Actors.Contracts;
using Actors.Contracts.Serialization;
using Actors.Deploy;
using Microsoft.Extensions.Configuration;

namespace Actors.Aspire.Deploying;

/// <summary>The HTTP API of the agent that the variables or the context of <c>pbm</c> name, for one namespace.</summary>
internal sealed class RegionApi : RegionClient
{
    private const int Attempts = 10;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private bool _hasAnswered;

    /// <exception cref="DeployException">A setting is invalid.</exception>
    public RegionApi(IConfiguration settings, string ns)
        : base(Connect(settings))
    {
        UseMachineToken(MachineToken.DefaultFile);
        Connection.Handler.AllowAutoRedirect = false;
        Connection.Http.Timeout = Deadline;
        Namespace = ns;
        Region = settings["NOMAD_REGION"] is { Length: > 0 } region ? region : null;
    }

    public static CommandContext NewContext() => new(Guid.NewGuid().ToString("D"), TimeProvider.System.GetUtcNow() + Deadline, null);

    /// <summary>Sends a request of the image store as it is.</summary>
    public Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellation) => Connection.Http.SendAsync(request, cancellation);

    /// <param name="what">Completes "Cannot …" in an error.</param>
    /// <returns>An empty answer if there is no such object.</returns>
    public async Task<Answer> FindAsync(string path, string what, CancellationToken cancellation)
    {
        try
        {
            return await CallAsync(() => GetAsync(path, cancellation), what, Attempts, cancellation).ConfigureAwait(false);
        }
        catch (DeployException e) when (e.InnerException is ApiException { Status: HttpStatusCode.NotFound })
        {
            return default;
        }
    }

    public Task<Answer> ChangeAsync(string path, JsonNode body, string what, CancellationToken cancellation) =>
        CallAsync(() => PutAsync(path, writer => body.WriteTo(writer), cancellation), what, attempts: 1, cancellation);

    /// <summary>Sends a command or a query. The region carries out a repeated command only once.</summary>
    public async Task<TAnswer> AskAsync<TAnswer>(object message, string what, CancellationToken cancellation)
    {
        byte[] body;
        using (WireClock.By(TimeProvider.System))
            body = Manifests.Write(message);
        var type = ("type", Manifests.Of(message));
        var answer = await CallAsync(() => PutAsync("/v1/message", body, cancellation, type), what, Attempts, cancellation).ConfigureAwait(false);
        return answer.MessageType is { } answered
            ? (TAnswer)GatewayProtocol.ReadAnswer(answered, JsonMarshal.GetRawUtf8Value(answer.Body))
            : throw Failure($"{Address} is not an agent. Set NOMAD_ADDR to the address of one. By default, agents listen on port 4646.");
    }

    protected override Exception Failure(string message, Exception? cause = null) => new DeployException(message, cause);

    protected override string Describe(HttpRequestException e) => DescribeUnreachable(e);

    private static AgentConnection Connect(IConfiguration settings)
    {
        try
        {
            var context = new ContextStore(name => settings[name]).Choose();
            return new AgentConnection(name => settings[name], context, Environment.CurrentDirectory, TimeProvider.System);
        }
        catch (ConnectionException e)
        {
            throw new DeployException($"Cannot use the context or the NOMAD_* variables: {e.Message}", e);
        }
    }

    private async Task<Answer> CallAsync(Func<Task<Answer>> call, string what, int attempts, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var answer = await call().ConfigureAwait(false);
                _hasAnswered = true;
                return answer;
            }
            catch (ApiException e)
            {
                _hasAnswered = true;
                var advice = e.Status is HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized ? " Set NOMAD_TOKEN to a token with this right." : "";
                if (attempt == attempts || e.Status <= HttpStatusCode.NotImplemented)
                    throw Failure($"Cannot {what}: {e.Body.TrimEnd('.')}.{advice}", e);
            }
            catch (Exception e) when (attempt < attempts && _hasAnswered && IsDisconnect(e))
            {
                // An agent that has answered before may be restarting.
            }
            catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
            {
                throw Failure(DescribeUnreachable(e), e);
            }

            await Task.Delay(Pause, cancellation).ConfigureAwait(false);
        }
    }

    private static bool IsDisconnect(Exception e) => e is HttpRequestException or DeployException { InnerException: HttpRequestException or SocketException };

    private string DescribeUnreachable(Exception failure)
    {
        var reason = Connection.CertificateProblem ?? failure.GetBaseException().Message;
        return $"Cannot reach the agent at {Address}: {reason.TrimEnd('.')}. {AdviceFor(failure)}";
    }

    private static string AdviceFor(Exception failure) => (failure as HttpRequestException)?.HttpRequestError switch
    {
        HttpRequestError.SecureConnectionError => "Set NOMAD_CACERT to the region's CA certificate, or use http:// in NOMAD_ADDR if the region is not encrypted.",
        HttpRequestError.ResponseEnded => "If the region is encrypted, use https:// in NOMAD_ADDR.",
        _ => "Set NOMAD_ADDR to the address of an agent.",
    };
}
