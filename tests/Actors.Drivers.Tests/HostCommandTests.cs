using System.Diagnostics;
using Actors.Machine;
using Xunit;

namespace Actors.Drivers.Tests;

public sealed class HostCommandTests
{
    [Fact]
    public async Task A_program_gets_input_and_environment_and_returns_both_outputs()
    {
        var command = new HostCommand("sh", "-c", "cat; echo $WORD >&2; exit 3") { Environment = { ["WORD"] = "wrong" } };
        var outcome = await command.RunAsync("größe", default);
        Assert.Equal((3, "größe", "wrong\n"), (outcome.ExitCode, outcome.Output, outcome.Error));
    }

    [Fact]
    public async Task A_program_need_not_read_its_input() =>
        Assert.Equal(0, (await new HostCommand("true").RunAsync(new string('x', 1 << 20), default)).ExitCode);

    [Theory]
    [InlineData("no-such-program", "", 30, CommandFailure.NotStarted)]
    [InlineData("sleep", "600", 0.1, CommandFailure.TimedOut)]
    [InlineData("yes", "", 600, CommandFailure.TooMuchOutput)]
    public async Task A_failure_has_a_kind(string program, string argument, double seconds, CommandFailure expected)
    {
        var command = new HostCommand(program, argument) { Within = TimeSpan.FromSeconds(seconds) };
        Assert.Equal(expected, (await Assert.ThrowsAsync<HostCommandException>(() => command.RunAsync(default))).Failure);
    }

    [Fact]
    public async Task Cancellation_is_no_timeout()
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromMilliseconds(100));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => new HostCommand("sleep", "600").RunAsync(stop.Token));
    }

    [Fact]
    public async Task Only_the_end_of_a_long_output_can_be_kept() =>
        Assert.Equal("100000\n", (await new HostCommand("seq", "100000") { MaxOutputBytes = 7, KeepsOnlyEnd = true }.RunAsync(default)).Output);

    [Fact]
    public async Task A_child_that_keeps_an_output_open_does_not_delay_the_result()
    {
        var command = new HostCommand("sh", "-c", "sleep 600 >/dev/null & echo $!") { OutputWithin = TimeSpan.FromSeconds(2) };
        using var child = Process.GetProcessById(int.Parse((await command.RunAsync(default)).Output));
        child.Kill();
    }
}
