using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts.Jobs;

namespace Actors.Commands.Variables;

/// <summary><c>pbm var lock</c>: runs a program while it holds the lock of a variable.</summary>
internal static class VarLockCommand
{
    private const int DefaultRetries = 5;
    private static readonly TimeSpan DefaultTime = TimeSpan.FromSeconds(15);

    public static Command Make() => new(
        "var lock",
        "<path> <program> [argument ...]",
        "Run a program while holding the lock of a variable, so that it runs only once in the region. If the lock is held by another program, wait for it. If the lock is lost, the program is stopped.\n\n  pbm var lock locks/backup ./backup.sh",
        [
            Flag.Duration("ttl", "Lifetime of the lock. It is renewed continuously, and lost after twice this time without renewal. Default: 15s."),
            Flag.Duration("delay", "Time until a lost lock can be acquired again. Default: 15s."),
            Flag.Number("max-retry", "n", "Number of attempts to acquire the lock. Default: 5."),
            Flag.Switch("shell", "Run the program in a shell. Default: true for a single argument, such as './a && ./b'."),
        ],
        2,
        int.MaxValue,
        RunAsync)
    { FlagsFirst = true };

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var ttl = invocation.Flags.Duration("ttl") ?? DefaultTime;
        var path = invocation.Arguments[0];
        var id = await AcquireAsync(invocation, api, path, ttl).ConfigureAwait(false);
        try
        {
            return await RunAsync(invocation, api, path, id, ttl).ConfigureAwait(false);
        }
        finally
        {
            // Also after Ctrl-C: others need not wait until the lock is lost.
            await ReleaseAsync(invocation, api, path, id).ConfigureAwait(false);
        }
    }

    private static async Task<string> AcquireAsync(Invocation invocation, ApiClient api, string path, TimeSpan ttl)
    {
        var retries = invocation.Flags.Number("max-retry", DefaultRetries, 0);
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                var delay = invocation.Flags.Duration("delay") ?? DefaultTime;
                return (await api.Variables.AcquireLockAsync(path, ttl, delay, invocation.Cancellation).ConfigureAwait(false)).Id;
            }
            catch (ApiException e) when (e.IsConflict)
            {
                if (attempt == retries) throw new CommandFailedException($"the lock of variable \"{path}\" is held by another process", 1, e);
                await invocation.Cli.Error.WriteLineAsync($"The lock of variable \"{path}\" is held by another process. Retrying in {GoDuration.Format(ttl * 1.1)}.").ConfigureAwait(false);
                await Task.Delay(ttl * 1.1, invocation.Cli.Time, invocation.Cancellation).ConfigureAwait(false);
            }
        }
    }

    private static async Task<int> RunAsync(Invocation invocation, ApiClient api, string path, string id, TimeSpan ttl)
    {
        using var program = Start(invocation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(invocation.Cancellation);
        var ended = program.WaitForExitAsync(CancellationToken.None);
        var lost = KeepAsync(invocation, api, path, id, ttl, stop.Token);
        if (await Task.WhenAny(ended, lost).ConfigureAwait(false) == lost)
        {
            program.Kill(entireProcessTree: true);
            await ended.ConfigureAwait(false);
            await lost.ConfigureAwait(false);
        }

        await stop.CancelAsync().ConfigureAwait(false);
        await lost.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return program.ExitCode;
    }

    private static Process Start(Invocation invocation)
    {
        var words = invocation.Arguments.Skip(1).ToList();

        // A shell would take several arguments apart again.
        var start = !(invocation.Flags.Choice("shell") ?? words.Count == 1) ? new ProcessStartInfo(words[0], words.Skip(1)) : OperatingSystem.IsWindows() ? new ProcessStartInfo("cmd.exe", ["/c", string.Join(' ', words)]) : new ProcessStartInfo("/bin/sh", ["-c", string.Join(' ', words)]);
        start.WorkingDirectory = invocation.Cli.WorkingDirectory;
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw new CommandFailedException($"cannot run {words[0]}: {e.Message}", 1, e);
        }
    }

    // Ends only when the lock is lost. A region that does not answer for a moment is asked again until then.
    private static async Task KeepAsync(Invocation invocation, ApiClient api, string path, string id, TimeSpan ttl, CancellationToken stop)
    {
        var renewed = invocation.Cli.Time.GetTimestamp();
        while (true)
        {
            await Task.Delay(ttl * 0.7, invocation.Cli.Time, stop).ConfigureAwait(false);
            try
            {
                await api.Variables.RenewLockAsync(path, id, stop).ConfigureAwait(false);
                renewed = invocation.Cli.Time.GetTimestamp();
            }
            catch (Exception e) when (e is ApiException { Status: HttpStatusCode.Conflict or HttpStatusCode.NotFound or HttpStatusCode.Forbidden } || (e is ApiException or CommandFailedException && invocation.Cli.Time.GetElapsedTime(renewed) > ttl * 2))
            {
                throw new CommandFailedException($"the lock of variable \"{path}\" was lost, so the program was ended: {e.Message}", 1, e);
            }
            catch (Exception e) when (e is ApiException or CommandFailedException)
            {
                await invocation.Cli.Error.WriteLineAsync($"Cannot renew the lock of variable \"{path}\": {e.Message}. Retrying.").ConfigureAwait(false);
            }
        }
    }

    private static async Task ReleaseAsync(Invocation invocation, ApiClient api, string path, string id)
    {
        try
        {
            await api.Variables.ReleaseLockAsync(path, id, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ApiException or CommandFailedException)
        {
            await invocation.Cli.Error.WriteLineAsync($"The lock of variable \"{path}\" was not released: {e.Message}").ConfigureAwait(false);
        }
    }
}
