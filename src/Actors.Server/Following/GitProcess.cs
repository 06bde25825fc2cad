using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;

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
    private const int MaxErrorBytes = 1 << 20;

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
        if (OperatingSystem.IsWindows()) Directory.CreateDirectory(_work);
        else Directory.CreateDirectory(_work, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        foreach (var (name, text) in new[] { ("key", source.SshKey), ("known_hosts", source.KnownHosts), ("ca.pem", source.CaCert) }.Where(file => file.Item2.Length > 0))
        {
            var path = Path.Combine(_work, name);
            File.WriteAllText(path, text.ReplaceLineEndings("\n").TrimEnd() + "\n");
            if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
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
        using var git = Start(arguments);
        try
        {
            var output = ReadAsync(git.StandardOutput.BaseStream, MaxOutputBytes, cancellationToken);
            var errors = ReadAsync(git.StandardError.BaseStream, MaxErrorBytes, cancellationToken);
            var ended = Task.WhenAll(output, errors, WriteAsync(git.StandardInput, input), git.WaitForExitAsync(cancellationToken));
            do
            {
                await ended.WaitAsync(MeasureEvery, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                if (output.IsFaulted) await output.ConfigureAwait(false);
                if (errors.IsFaulted) await errors.ConfigureAwait(false);
                if (MeasureBytes() > _limits.MaxBytes) throw new GitException($"The newest commit is larger than {_limits.MaxBytes >> 20} MiB. Keep the job files in a smaller repository.");
                if (!ended.IsCompleted && _time.GetElapsedTime(_began) > _limits.Deadline) throw new GitException($"git did not finish within {_limits.Deadline.TotalSeconds:0} s. Check the connection from the leader to the git server.");
            }
            while (!ended.IsCompleted);

            await ended.ConfigureAwait(false);
            return git.ExitCode == 0
                ? await output.ConfigureAwait(false)
                : throw new GitException(Explain(Encoding.UTF8.GetString(await errors.ConfigureAwait(false)), git.ExitCode)) { IsExitCode = true };
        }
        finally
        {
            if (!git.HasExited) git.Kill(entireProcessTree: true);
            await git.WaitForExitAsync(CancellationToken.None).ConfigureAwait(false);
        }
    }

    private Process Start(IReadOnlyList<string> arguments)
    {
        var start = new ProcessStartInfo("git", arguments) { WorkingDirectory = _work, RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true };
        var environment = start.Environment;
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
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw new GitException("Cannot start git on the leader. Install git 2.31 or later on all servers.", e);
        }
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

    private static async Task WriteAsync(StreamWriter writer, string input)
    {
        try
        {
            await using (writer.ConfigureAwait(false)) await writer.WriteAsync(input).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // git has ended, and its exit code says why.
        }
    }

    private static async Task<byte[]> ReadAsync(Stream stream, int limit, CancellationToken cancellationToken)
    {
        using var all = new MemoryStream();
        var buffer = new byte[16 * 1024];
        while (await stream.ReadAsync(buffer, cancellationToken).ConfigureAwait(false) is var read and > 0)
        {
            if (all.Length + read > limit) throw new GitException($"git printed more than {limit >> 20} MiB. Follow a folder with fewer or smaller files.");
            all.Write(buffer, 0, read);
        }

        return all.ToArray();
    }

    [GeneratedRegex(@" after \d+ ms|fatal: ")]
    private static partial Regex Noise();
}
