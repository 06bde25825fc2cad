using System.Text;
using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using Actors.Setup;

namespace Actors.Commands.Machines;

/// <summary>Reads the certificate and backup options of <c>pbm machine init</c>, and asks for missing ones on a terminal.</summary>
internal sealed class InitOptions(Invocation invocation, SetupSession session)
{
    private const string BucketScheme = "s3://";
    private const string DefaultRegion = "us-east-1";
    private const string KeyIdVariable = "AWS_ACCESS_KEY_ID";
    private const string SecretKeyVariable = "AWS_SECRET_ACCESS_KEY";

    private readonly CliContext _cli = invocation.Cli;

    public static IReadOnlyList<Flag> Flags { get; } =
    [
        Flag.Text("email", "address", "Turn on HTTPS certificates from Let's Encrypt with this contact address. You accept its terms by doing so."),
        Flag.Text(
            "backups",
            "target",
            $"Turn on backups to s3://bucket/prefix, or to a directory on the servers. A bucket needs {KeyIdVariable} and {SecretKeyVariable}, "
                + "which the servers store. It is tested before any machine is changed."),
        new("s3-endpoint", FlagKind.Text, "URL of the bucket's object store. Default: Amazon S3.", "url", "AWS_ENDPOINT_URL"),
        new("s3-region", FlagKind.Text, $"Region of the bucket. Default: {DefaultRegion}.", "name", "AWS_REGION"),
    ];

    // The standalone program could not test a bucket after asking for it.
    private bool CanAsk => _cli.IsInteractive && !invocation.Flags.IsOn(Confirmation.Yes.Name) && _cli.AgentCode is not null;

    /// <returns>The session's files, with the options.</returns>
    public async Task<SiteFiles> ReadAsync()
    {
        var email = ReadEmail();
        var target = ReadTarget();
        var bucket = target is not null && IsBucket(target) ? await OpenBucketAsync(target) : null;
        if (bucket is null && (invocation.Flags.Has("s3-endpoint") || invocation.Flags.Has("s3-region")))
            throw new UsageException("-s3-endpoint and -s3-region need -backups s3://bucket");
        if (bucket is null && target is not null)
            session.Host.Report("Backups", $"{target} on the servers. They are lost together with those machines.");
        if (email is not null)
            session.Host.Report("HTTPS", $"certificates from Let's Encrypt for {email}, under its terms: https://letsencrypt.org/repository/");
        return new InitialSettings(email, target, bucket).AddTo(session.Site);
    }

    private static bool IsBucket(string target) => target.StartsWith(BucketScheme, StringComparison.Ordinal);

    private string? ReadEmail()
    {
        var email = ReadOption("email", "E-mail address for HTTPS certificates from Let's Encrypt (Enter for none)");
        if (email is null)
            return null;
        var isValid = email.Split('@') is [not "", not ""] && !email.Any(char.IsWhiteSpace);
        return isValid ? email : throw new UsageException($"-email: found \"{email}\", expected an e-mail address");
    }

    private string? ReadTarget()
    {
        var target = ReadOption("backups", "Backup target, such as s3://my-bucket or /var/backups/actors (Enter for none)");
        if (target is null)
            return null;
        if (session.Site.Settings.BackupTarget is { } ofFile)
            throw new UsageException($"-backups: the configuration file already names the target {ofFile}. Leave out one of them");
        var isValid = IsBucket(target) ? target.Split('/')[2].Length > 0 : target.StartsWith('/');
        return isValid ? target : throw new UsageException($"-backups: found \"{target}\", expected s3://bucket/prefix or an absolute path on the servers");
    }

    private string? ReadOption(string flag, string question)
    {
        if (invocation.Flags.Text(flag) is { } given)
            return given;
        var hasFile = session.Site.ForAll is not null || session.Site.ForServers is not null;
        return hasFile ? null : Ask(question);
    }

    private async Task<BucketAccess> OpenBucketAsync(string target)
    {
        var agentCode = _cli.RequireAgentCode();
        var access = ReadAccess();
        try
        {
            await agentCode.CheckBucketAsync(target, access, invocation.Cancellation);
        }
        catch (IOException e)
        {
            var reason = e.Message.Replace(", see inner exception", $": {e.GetBaseException().Message}", StringComparison.Ordinal);
            throw new CommandFailedException(
                $"{reason.TrimEnd('.')}.\nNo machine was changed. Check that the bucket exists, its keys, -s3-region and -s3-endpoint.", 1, e);
        }

        session.Host.Report("Backups", $"{target} is writable. The servers will store the access key {access.KeyId}.");
        return access;
    }

    private BucketAccess ReadAccess()
    {
        var endpoint = invocation.Setting("s3-endpoint") ?? Ask("URL of the object store (Enter for Amazon S3)");
        if (endpoint is not null && !IsWebAddress(endpoint))
            throw new UsageException($"-s3-endpoint: found \"{endpoint}\", expected a URL such as https://s3.example.com");
        var region = invocation.Setting("s3-region") ?? Ask($"Region of the bucket (Enter for {DefaultRegion})") ?? DefaultRegion;
        var keyId = FindLastingKey(KeyIdVariable) ?? Ask("Access key ID");
        var secretKey = FindLastingKey(SecretKeyVariable) ?? Ask("Secret access key", isSecret: true);
        if (keyId is null || secretKey is null)
        {
            throw new CommandFailedException(
                $"The bucket needs keys that do not expire. Set {KeyIdVariable} and {SecretKeyVariable}, without AWS_SESSION_TOKEN. "
                + "To use an instance role, set the target with -server-config.");
        }

        return new BucketAccess(endpoint, region, keyId, secretKey);
    }

    private static bool IsWebAddress(string text) => Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https";

    // The keys of a session expire within hours, and the backups would stop then.
    private string? FindLastingKey(string variable) =>
        string.IsNullOrEmpty(_cli.Variable("AWS_SESSION_TOKEN")) ? NullIfBlank(_cli.Variable(variable)) : null;

    /// <returns>Null if the answer is empty, or nobody can be asked.</returns>
    private string? Ask(string question, bool isSecret = false)
    {
        if (!CanAsk)
            return null;
        _cli.Out.Write($"{question}: ");
        _cli.Out.Flush();
        var answer = isSecret && _cli.IsTerminal ? ReadWithoutEcho() : _cli.In.ReadLine();
        invocation.Cancellation.ThrowIfCancellationRequested();
        return NullIfBlank(answer);
    }

    private string ReadWithoutEcho()
    {
        var text = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace && text.Length > 0)
                text.Length--;
            else if (!char.IsControl(key.KeyChar))
                text.Append(key.KeyChar);
        }

        _cli.Out.WriteLine();
        return text.ToString();
    }

    private static string? NullIfBlank(string? text) => string.IsNullOrWhiteSpace(text) ? null : text.Trim();
}
