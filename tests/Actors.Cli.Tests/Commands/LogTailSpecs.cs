using Actors.Cli.Tests.Targets;

namespace Actors.Cli.Tests.Commands;

public sealed class LogTailSpecs : TwoRegions
{
    private static readonly string Frames = string.Concat(Enumerable.Repeat("   at Shop.Orders.Load()\n", 30));

    [Theory]
    [InlineData("fail: Kestrel[13]\n      SqliteException: no such table: Plants\n")]
    [InlineData("Unhandled exception. System.IO.IOException: Disk full\n   at Save()\n--- End of stack trace from previous location ---\n")]
    [InlineData("DbUpdateException: Cannot save\n ---> Npgsql.PostgresException: 42P01\n\nPOSITION: 22\n")]
    public async Task An_exception_is_shown_from_its_first_line(string beginning)
    {
        var run = await ShowAsync($"Started\n{beginning}{Frames}Request finished\n");

        Assert.Equal($"{beginning}{Frames}Request finished\n", run.Output.Replace("db[0] | ", ""));
        Assert.Contains("add -n", run.Error);
    }

    [Theory]
    [InlineData("plain\n", "", 10)]
    [InlineData("   at Load()\n", "-n 3", 3)]
    [InlineData("   at Load()\n", "-tail", 10)]
    [InlineData("", "", 0)]
    public async Task Plain_lines_and_given_amounts_are_exact(string line, string flags, int expected)
    {
        var run = await ShowAsync(string.Concat(Enumerable.Repeat(line, 30)), flags);

        Assert.Equal((0, expected), (run.ExitCode, run.Output.Count(letter => letter == '\n')));
    }

    [Theory]
    [InlineData("No path to node: it is not connected", 1, "cannot be reached")]
    [InlineData("no such file", 0, "")]
    public async Task A_missing_log_is_an_error_only_if_its_node_does_not_answer(string answer, int exitCode, string error)
    {
        AddInstances(Prod.Answers($"/v1/client/fs/logs/{Db}", answer, 404));

        var run = await RunAsync("logs shop/db");

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains(error, run.Error);
    }

    private Task<PbmRun> ShowAsync(string log, string flags = "")
    {
        AddInstances(Prod.Answers($"/v1/client/fs/logs/{Db}", log));
        return RunAsync($"logs -stdout {flags} shop/db", terminal: TextReader.Null);
    }
}
