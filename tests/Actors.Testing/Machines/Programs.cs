namespace Actors.Testing.Machines;

public static class Programs
{
    public static string Script(string name) => Path.Combine(AppContext.BaseDirectory, "Scripts", name);

    /// <returns>What the program printed.</returns>
    /// <exception cref="ProgramFailedException">It failed.</exception>
    public static async Task<string> RunAsync(string program, params string[] arguments)
    {
        var (exitCode, output) = await TryRunAsync(program, arguments);
        return exitCode == 0 ? output : throw new ProgramFailedException($"{program} {string.Join(' ', arguments)} ended with {exitCode}:\n{output}");
    }

    public static async Task<(int ExitCode, string Output)> TryRunAsync(string program, string[] arguments)
    {
        await using var process = PbmProcess.StartProgram(program, arguments);
        return (await process.EndAsync(TimeSpan.FromMinutes(10)), process.Output);
    }
}
