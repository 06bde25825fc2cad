using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using Actors.Connection;

namespace Actors.Commands.Migration;

/// <summary>A read-only client of Nomad or Consul. It has its own variables, so it never sends the token of the target cluster.</summary>
internal sealed class SourceClient : RegionClient
{
    private readonly string _prefix;

    /// <param name="prefix">Replaces <c>NOMAD_</c> in the names of environment variables.</param>
    private SourceClient(string address, string prefix, CliContext cli)
        : base(Connect(address, prefix, cli))
    {
        _prefix = prefix;
        Connection.Handler.AllowAutoRedirect = false;
    }

    public static SourceClient OfNomad(string address, CliContext cli) => new(address, "SOURCE_NOMAD_", cli) { Namespace = "*" };

    public static SourceClient OfConsul(string address, CliContext cli)
    {
        var client = new SourceClient(address, "CONSUL_", cli);
        if (cli.Variable("CONSUL_HTTP_TOKEN") is { Length: > 0 } token)
            client.Connection.Http.DefaultRequestHeaders.TryAddWithoutValidation("X-Consul-Token", token.Trim());
        return client;
    }

    public Task<Answer> ListConsulKeysAsync(string escapedFolder, CancellationToken cancellation) =>
        GetAsync($"/v1/kv/{escapedFolder}", cancellation, ("recurse", "true"));

    protected override Task OnChangingAsync(string? jobNamespace, CancellationToken cancellation) =>
        throw new InvalidOperationException("The source of an import is read-only.");

    protected override Exception Failure(string message, Exception? cause = null) => new CommandFailedException(message, 1, cause);

    protected override string Describe(HttpRequestException e)
    {
        var problem = $"Cannot read from {Address}: {e.GetBaseException().Message.TrimEnd('.')}.";
        return Address.Scheme == Uri.UriSchemeHttps ? $"{problem} For TLS, set {_prefix}CACERT, {_prefix}CLIENT_CERT and {_prefix}CLIENT_KEY." : problem;
    }

    private static AgentConnection Connect(string address, string prefix, CliContext cli)
    {
        return new AgentConnection(Read, null, cli.WorkingDirectory, cli.Time);

        string? Read(string name) => name == AgentConnection.AddressVariable ? address : cli.Variable(name.Replace("NOMAD_", prefix, StringComparison.Ordinal));
    }
}
