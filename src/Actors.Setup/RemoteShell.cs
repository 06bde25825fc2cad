using System.Net;
using System.Text;
using Actors.Contracts.Text;
using Actors.Machine;
using Actors.Tls;

namespace Actors.Setup;

/// <summary>Runs the steps of <c>steps.sh</c> as root on a machine. The system's <c>ssh</c> brings the user's keys, jump hosts and known hosts.</summary>
internal sealed class RemoteShell(SetupSession session, string destination)
{
    private const int SshFailed = 255;
    private const int MaxOutputBytes = 1024 * 1024;
    private const int ShownLines = 15;
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(30);

    public static string Steps { get; } = ReadSteps();

    /// <summary>A line of a script that calls a step.</summary>
    public static string Step(string name, params IEnumerable<string> arguments) => string.Join(' ', arguments.Select(ShellWord.Quote).Prepend(name));

    public static string Encode(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    /// <summary>Runs a script. It travels on standard input, so that its tokens appear in no list of processes.</summary>
    /// <returns>Its standard output.</returns>
    /// <exception cref="SetupException">It failed, or the machine cannot be reached.</exception>
    public async Task<string> RunAsync(params IEnumerable<string> lines)
    {
        using var script = new MemoryStream(Encoding.UTF8.GetBytes($"{Steps}\n{{\n{string.Join('\n', lines)}\n}} </dev/null\n"));
        return await RunAsRootAsync("sh -s", script).ConfigureAwait(false);
    }

    public async Task InstallAsync(DebianPackage package)
    {
        await using var content = File.OpenRead(package.Path);
        await RunAsRootAsync("sh -c \"mkdir -p /var/cache/actors && cat >/var/cache/actors/actors.deb\"", content).ConfigureAwait(false);
        await RunAsync(Step("install_package", package.Sha256)).ConfigureAwait(false);
    }

    /// <exception cref="SetupException">The machine cannot be reached, or the user cannot become root.</exception>
    public async Task<MachineFacts> ExamineAsync()
    {
        var (text, now) = (await RunAsync("facts").ConfigureAwait(false), session.Host.Time.GetUtcNow());
        var settings = await SshAsync(["-G", "--", destination], Stream.Null).ConfigureAwait(false);
        var host = settings.Split('\n').Select(line => line.Trim().Split(' ', 2)).First(words => words[0] == "hostname")[1];
        var addresses = await FirstServers.AddressesOfAsync(host, session.Cancellation).ConfigureAwait(false);
        var outside = addresses.Where(address => address.AddressFamily == IPAddress.Any.AddressFamily && !IPAddress.IsLoopback(address));
        return new MachineFacts(destination, text, now) { Host = host, PublicAddress = outside.Select(address => address.ToString()).Min(StringComparer.Ordinal) };
    }

    private Task<string> RunAsRootAsync(string command, Stream input)
    {
        string[] options = ["-T", "-o", "ConnectTimeout=20", "-o", "ServerAliveInterval=15", "-o", $"BatchMode={(session.Host.CanPrompt ? "no" : "yes")}"];
        return SshAsync([.. options, "--", destination, $"sh -c '$([ $(id -u) = 0 ] || echo sudo -n) {command}'"], input);
    }

    private async Task<string> SshAsync(string[] arguments, Stream input)
    {
        var ssh = new HostCommand("ssh", arguments) { Within = Deadline, MaxOutputBytes = MaxOutputBytes, KeepsOnlyEnd = true };
        try
        {
            var outcome = await ssh.RunAsync(input, session.Cancellation).ConfigureAwait(false);
            return outcome.ExitCode == 0 ? outcome.Output.Trim() : throw Failure(Explain(outcome), outcome.Error);
        }
        catch (HostCommandException e) when (e.Failure == CommandFailure.TimedOut)
        {
            throw Failure($"A step on {destination} did not end within {Deadline.TotalMinutes} minutes.", e.Error);
        }
        catch (HostCommandException e)
        {
            throw new SetupException("Cannot run ssh. Install the client of OpenSSH.", e);
        }
    }

    private string Explain(CommandOutcome ssh)
    {
        if (ssh.ExitCode == SshFailed) return $"Cannot connect to {destination}. Check that \"ssh {destination}\" works.";
        return LastLines(ssh.Error).Contains("sudo:", StringComparison.Ordinal)
            ? $"{destination} must be root, or have sudo without a password."
            : $"A step on {destination} failed. Correct the cause, and repeat the command.";
    }

    private static SetupException Failure(string summary, string errors) => new($"{summary}\n  {LastLines(errors)}".TrimEnd());

    private static string LastLines(string text) => string.Join("\n  ", text.Trim().Split('\n', StringSplitOptions.TrimEntries).TakeLast(ShownLines));

    private static string ReadSteps()
    {
        using var reader = new StreamReader(typeof(RemoteShell).Assembly.GetManifestResourceStream("machine-steps.sh")!);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }
}
