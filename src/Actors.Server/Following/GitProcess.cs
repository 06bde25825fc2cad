using System.Text;
using System.Text.RegularExpressions;
using Actors.Machine;

namespace Actors.Server.Following;

/// <summary>The repository cannot be read. The message contains no secrets.</summary>
public sealed class GitException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>git ended with an error, within its limits.</summary>
    internal bool IsExitCode { get; init; }
}

/// <param name="Deadline">For one look at the repository, with all its commands.</param>
/// <param name="MaxBytes">For what is downloaded.</param>
public sealed record GitLimits(TimeSpan Deadline, long MaxBytes)
{
    public static GitLimits Default { get; } = new(TimeSpan.FromMinutes(2), 200 << 20);
}

/// <summary>Runs git in a private directory, without the machine's git settings. Credentials are passed in the environment and in files, never in arguments.</summary>
internal sealed partial class GitProcess : IDisposable
{
    private const int MaxOutputBytes = 16 << 20;

    private static readonly TimeSpan MeasureEvery = TimeSpan.FromMilliseconds(100);
    private static readonly string[] Inherited = ["PATH", "SSL_CERT_FILE", "SSL_CERT_DIR", "https_proxy", "HTTPS_PROXY", "http_proxy", "no_proxy", "NO_PROXY", "SystemRoot"];

    private readonly FollowSource _source;
    private readonly string _work;
    private readonly GitLimits _limits;
    private readonly TimeProvider _time;
    private readonly long _began;

    public GitProcess(FollowSource source, string work, GitLimits limits, TimeProvider time)
    {
        (_source, _work, _limits, _time, _began) = (source, Path.GetFullPath(work), limits, time, time.GetTimestamp());
        Dispose();
        PrivateFiles.CreateDirectory(_work);
        foreach (var (name, text) in new[] { ("key", source.SshKey), ("known_hosts", source.KnownHosts), ("ca.pem", source.CaCert) }.Where(file => file.Item2.Length > 0))
        {
            using var file = PrivateFiles.Create(Path.Combine(_work, name));
            file.Write(Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\n").TrimEnd() + "\n"));
        }
    }

    private string Authorization => Convert.ToBase64String(Encoding.UTF8.GetBytes($"{(_source.Username.Length > 0 ? _source.Username : "git")}:{_source.Password}"));

    public void Dispose()
    {
        if (Directory.Exists(_work)) Directory.Delete(_work, recursive: true);
    }

    /// <returns>The command's output.</returns>
    /// <exception cref="GitException">It failed, or exceeded a limit.</exception>
    public async Task<byte[]> RunAsync(IReadOnlyList<string> arguments, string input, CancellationToken cancellationToken)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = CommandOf(arguments).RunAsync(input, abort.Token);
        try
        {
            await WatchLimitsAsync(running).ConfigureAwait(false);
            var git = await running.ConfigureAwait(false);
            return git.ExitCode == 0 ? git.OutputBytes : throw new GitException(Explain(git.Error, git.ExitCode)) { IsExitCode = true };
        }
        catch (HostCommandException e) when (e.Failure == CommandFailure.NotStarted)
        {
            throw new GitException("Cannot start git on the leader. Install git 2.31 or later on all servers.", e);
        }
        catch (HostCommandException)
        {
            throw new GitException($"git printed more than {MaxOutputBytes >> 20} MiB. Follow a folder with fewer or smaller files.");
        }
        finally
        {
            await abort.CancelAsync().ConfigureAwait(false);
            await Task.WhenAny(running).ConfigureAwait(false);
        }
    }

    private async Task WatchLimitsAsync(Task running)
    {
        do
        {
            await running.WaitAsync(MeasureEvery, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (MeasureBytes() > _limits.MaxBytes)
                throw new GitException($"The newest commit is larger than {_limits.MaxBytes >> 20} MiB. Keep the job files in a smaller repository.");
            if (!running.IsCompleted && _time.GetElapsedTime(_began) > _limits.Deadline)
                throw new GitException(
                    $"git did not finish within {_limits.Deadline.TotalSeconds:0} s. Check the connection from the leader to the git server.");
        }
        while (!running.IsCompleted);
    }

    private HostCommand CommandOf(IReadOnlyList<string> arguments)
    {
        var git = new HostCommand("git", arguments) { Directory = _work, Within = Timeout.InfiniteTimeSpan, MaxOutputBytes = MaxOutputBytes };
        var environment = git.Environment;
        foreach (var name in environment.Keys.Except(Inherited).ToList()) environment.Remove(name);
        environment["HOME"] = _work;
        environment["GIT_CEILING_DIRECTORIES"] = Path.GetDirectoryName(_work);
        environment["GIT_CONFIG_NOSYSTEM"] = environment["GIT_LITERAL_PATHSPECS"] = "1";
        environment["GIT_TERMINAL_PROMPT"] = "0";
        environment["GIT_ALLOW_PROTOCOL"] = "https:http:ssh:git";

        // A small download can unpack to an object of any size.
        environment["GIT_ALLOC_LIMIT"] = "128m";
        environment["GIT_SSH_COMMAND"] = """ssh -F none -i "$HOME/key" -o "UserKnownHostsFile=\"$HOME/known_hosts\"" -o StrictHostKeyChecking=yes -o IdentitiesOnly=yes -o BatchMode=yes""";

        // A redirect would take the credentials to an address that nobody chose.
        List<(string Key, string Value)> settings = [("http.followRedirects", "false"), ("core.bigFileThreshold", "8m"), ("pack.threads", "1"), ("gc.auto", "0"), ("maintenance.auto", "false")];
        if (_source.Password.Length > 0) settings.Add(("http.extraHeader", $"Authorization: Basic {Authorization}"));
        if (_source.CaCert.Length > 0) settings.Add(("http.sslCAInfo", Path.Combine(_work, "ca.pem")));
        environment["GIT_CONFIG_COUNT"] = $"{settings.Count}";
        foreach (var (i, (key, value)) in settings.Index()) (environment[$"GIT_CONFIG_KEY_{i}"], environment[$"GIT_CONFIG_VALUE_{i}"]) = (key, value);
        return git;
    }

    private string Explain(string errors, int exitCode)
    {
        if (errors.Contains("could not read Username", StringComparison.Ordinal) || errors.Contains("Authentication failed", StringComparison.Ordinal))
            return $"The git server {(_source.Password.Length > 0 ? "refused the credentials" : "requires credentials")}. Set them with: pbm follow update -username <name> -password-file <file> {_source.Name}";
        if (errors.Contains("Host key verification failed", StringComparison.Ordinal))
            return $"The ssh server's key is not among the known ones. If it was replaced on purpose: pbm follow update -known-hosts-file <file> {_source.Name}";
        if (_source.Password.Length > 0) errors = errors.Replace(Authorization, "***", StringComparison.Ordinal).Replace(_source.Password, "***", StringComparison.Ordinal);

        // The time until a connection failed differs each time, and each new text would be stored and logged.
        errors = Noise().Replace(errors, "");
        var hint = errors.Contains("returned error: 30", StringComparison.Ordinal) ? " Redirects are not followed: use the final URL, which usually ends with .git."
            : errors.Contains("certificate", StringComparison.Ordinal) ? " A private CA needs -git-ca-file."
            : "";
        return $"Cannot read the repository: {(errors.Trim().Length > 0 ? ForeignText.Line(errors).TrimEnd('.') : $"git ended with exit code {exitCode}")}.{hint}";
    }

    private long MeasureBytes()
    {
        try
        {
            return new DirectoryInfo(_work).EnumerateFiles("*", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint }).Sum(file => file.Length);
        }
        catch (IOException)
        {
            // git renamed a file meanwhile. The last measurement is made after it has ended.
            return 0;
        }
    }

    [GeneratedRegex(@" after \d+ ms|fatal: ")]
    private static partial Regex Noise();
}
