using System.Diagnostics;

namespace Actors.Testing;

/// <summary>Runs <c>pbm</c> on the first host of an encrypted region, whose agent answers its own machine without a certificate.</summary>
/// <param name="commandLineOf">The program with its arguments, such as <see cref="PbmProcess.CommandLineOf"/>.</param>
public sealed class HostCommands(TestHosts hosts, Func<string[], string[]> commandLineOf)
{
    // Three servers that share a seventh of a core need four minutes to form a region.
    private static readonly TimeSpan RegionTimeout = TimeSpan.FromMinutes(8);

    /// <summary>The management token, or empty before <see cref="BootstrapAsync"/>.</summary>
    public string Token { get; private set; } = "";

    /// <summary>Waits until the region exists, and creates the token for all later commands.</summary>
    public async Task BootstrapAsync()
    {
        var anyCertificate = new HttpClientHandler { ServerCertificateCustomValidationCallback = (_, _, _, _) => true };
        using var api = new AgentApi($"https://{hosts.Address(0)}:4646", anyCertificate);
        Token = await api.BootstrapAsync(RegionTimeout);
    }

    /// <returns>Its standard output.</returns>
    /// <exception cref="ProgramFailedException">The command failed.</exception>
    public async Task<string> RunAsync(params string[] arguments)
    {
        var words = commandLineOf(arguments);
        var (program, all) = hosts.On(0, words[0], words[1..]);
        var start = new ProcessStartInfo(program, all) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["NOMAD_ADDR"] = $"http://{hosts.Address(0)}:4646";
        start.Environment["NOMAD_TOKEN"] = Token;

        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
            throw new ProgramFailedException($"pbm {string.Join(' ', arguments)} ended with {process.ExitCode}:\n{output}{await errors}");
        return output;
    }

    /// <summary>Runs a command that fails while the region has no leader, until it succeeds.</summary>
    /// <returns>Its standard output, trimmed.</returns>
    public async Task<string> RunWhenAvailableAsync(params string[] arguments) =>
        (await WaitAsync(arguments, _ => true, $"pbm {string.Join(' ', arguments)} succeeds")).Trim();

    /// <summary>Runs a command until it succeeds with the expected output.</summary>
    public Task<string> WaitAsync(string[] arguments, Func<string, bool> isExpected, string what) =>
        Eventually.Despite<ProgramFailedException>().BecomesAsync(() => RunAsync(arguments), isExpected, what, RegionTimeout);
}
