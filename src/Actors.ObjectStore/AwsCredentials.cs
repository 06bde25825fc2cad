using System.Net;
using System.Text.Json;

namespace Actors.ObjectStore;

/// <summary>The node's credentials for Amazon, in the order of Amazon's own tools: the agent's environment, the file of <c>aws configure</c>, the role of the machine.</summary>
/// <param name="variables">The agent's environment.</param>
/// <param name="metadata">Where a machine of Amazon tells of itself; "": nobody is asked.</param>
/// <param name="within">How long its answer may take.</param>
public sealed class AwsCredentials(Func<string, string?> variables, string metadata, TimeSpan within)
{
    private const string Role = "/latest/meta-data/iam/security-credentials/";

    /// <summary>The credentials; null: the node has none.</summary>
    public async Task<S3Credentials?> FindAsync(CancellationToken cancellationToken) =>
        OfEnvironment() ?? OfFile() ?? (metadata.Length > 0 ? await OfMachineAsync(cancellationToken).ConfigureAwait(false) : null);

    private S3Credentials? OfEnvironment() =>
        variables("AWS_ACCESS_KEY_ID") is { Length: > 0 } id && variables("AWS_SECRET_ACCESS_KEY") is { Length: > 0 } secret ? new S3Credentials(id, secret, variables("AWS_SESSION_TOKEN") ?? "") : null;

    private S3Credentials? OfFile()
    {
        var path = variables("AWS_SHARED_CREDENTIALS_FILE") is { Length: > 0 } named ? named : variables("HOME") is { Length: > 0 } home ? Path.Combine(home, ".aws", "credentials") : "";
        if (!File.Exists(path)) return null;
        var profile = variables("AWS_PROFILE") is { Length: > 0 } chosen ? chosen : "default";
        var (section, values) = ("", new Dictionary<string, string>(StringComparer.Ordinal));
        foreach (var line in File.ReadLines(path).Select(line => line.Trim()).Where(line => line.Length > 0 && line[0] is not ('#' or ';')))
        {
            var mark = line.IndexOf('=', StringComparison.Ordinal);
            if (line[0] == '[') section = line.Trim('[', ']').Trim();
            else if (section == profile && mark > 0) values[line[..mark].Trim()] = line[(mark + 1)..].Trim();
        }

        return values.TryGetValue("aws_access_key_id", out var id) && values.TryGetValue("aws_secret_access_key", out var secret) ? new S3Credentials(id, secret, values.GetValueOrDefault("aws_session_token", "")) : null;
    }

    private async Task<S3Credentials?> OfMachineAsync(CancellationToken cancellationToken)
    {
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false, ConnectTimeout = within }) { BaseAddress = new Uri(metadata), Timeout = within, MaxResponseContentBufferSize = 64 * 1024 };
        try
        {
            using var permission = new HttpRequestMessage(HttpMethod.Put, "/latest/api/token") { Headers = { { "X-aws-ec2-metadata-token-ttl-seconds", "60" } } };
            using var permitted = await http.SendAsync(permission, cancellationToken).ConfigureAwait(false);
            if (permitted.StatusCode != HttpStatusCode.OK) return null;
            http.DefaultRequestHeaders.Add("X-aws-ec2-metadata-token", await permitted.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false));
            var role = (await http.GetStringAsync(Role, cancellationToken).ConfigureAwait(false)).Split('\n')[0].Trim();
            using var answer = JsonDocument.Parse(await http.GetStringAsync(Role + role, cancellationToken).ConfigureAwait(false));
            return new S3Credentials(Text("AccessKeyId"), Text("SecretAccessKey"), Text("Token"));

            string Text(string name) => answer.RootElement.GetProperty(name).GetString() ?? "";
        }
        catch (Exception e) when (e is HttpRequestException or JsonException or KeyNotFoundException or FormatException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            // No machine of Amazon, or one without a role.
            return null;
        }
    }
}
