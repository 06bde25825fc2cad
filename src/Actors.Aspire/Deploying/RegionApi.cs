using System.Net;
using System.Net.Sockets;
using Actors.Connection;
using Actors.Connection.Answers;
using Actors.Contracts;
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
        Namespace = ns;
        Region = settings["NOMAD_REGION"] is { Length: > 0 } region ? region : null;
    }

    public static CommandContext NewContext() => new(Guid.NewGuid().ToString("D"), TimeProvider.System.GetUtcNow() + Deadline, null);

    /// <summary>Sends a command or a query. The region carries out a repeated command only once.</summary>
    public Task<TAnswer> AskAsync<TAnswer>(object message, CancellationToken cancellation) =>
        RepeatAsync(() => Messages.AskAsync<TAnswer>(message, cancellation), cancellation);

    protected override Task<Answer> SendReadAsync(Func<Task<Answer>> read, CancellationToken cancellation) => RepeatAsync(read, cancellation);

    protected override Exception Failure(string message, Exception? cause = null) => new DeployException(message, cause);

    protected override string Describe(HttpRequestException e)
    {
        var reason = Connection.CertificateProblem ?? e.GetBaseException().Message;
        return $"Cannot reach the agent at {Address}: {reason.TrimEnd('.')}. {AdviceFor(e)}";
    }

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

    private async Task<T> RepeatAsync<T>(Func<Task<T>> call, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var answer = await call().ConfigureAwait(false);
                _hasAnswered = true;
                return answer;
            }
            catch (ApiException e) when (attempt < Attempts && e.Status > HttpStatusCode.NotImplemented)
            {
                _hasAnswered = true;
            }
            catch (DeployException e) when (attempt < Attempts && _hasAnswered && e.InnerException is HttpRequestException or SocketException or IOException)
            {
                // An agent that has answered before may be restarting.
            }

            await Task.Delay(Pause, cancellation).ConfigureAwait(false);
        }
    }

    private static string AdviceFor(HttpRequestException failure) => failure.HttpRequestError switch
    {
        HttpRequestError.SecureConnectionError => "Set NOMAD_CACERT to the region's CA certificate, or use http:// in NOMAD_ADDR if the region is not encrypted.",
        HttpRequestError.ResponseEnded => "If the region is encrypted, use https:// in NOMAD_ADDR.",
        _ => "Set NOMAD_ADDR to the address of an agent.",
    };
}
