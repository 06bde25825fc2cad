using Actors.DriverRun;
using Actors.Machine;
using Actors.Testing;

namespace Actors.Windows.Tests;

[Collection(nameof(Wine))]
public sealed class DriverSpecs(Wine wine)
{
    [Fact]
    public async Task The_Windows_build_meets_the_specification_of_raw_exec()
    {
        string[] beyondWine =
        [
            // Wine counts no processor time for job objects.
            nameof(RawExecSpecification.A_running_task_tells_what_it_uses),

            // Wine accepts their limits, and ignores them.
            nameof(RawExecSpecification.A_task_gets_no_more_memory_than_it_has_reserved),

            // Wine cannot resize a pseudo console.
            nameof(RawExecSpecification.A_command_with_a_terminal_sees_its_size_and_every_change_of_it),
        ];
        Assert.Contains(" passed, 0 failed", await wine.RunAsync([Path.Combine(Wine.Built, "run", "Actors.DriverRun.exe"), .. beyondWine]));
    }

    [Fact]
    public async Task The_implementation_for_macOS_meets_it_on_Linux()
    {
        string[] beyondDotnet =
        [
            nameof(RawExecSpecification.A_command_with_a_terminal_sees_its_size_and_every_change_of_it),
            nameof(RawExecSpecification.A_task_gets_no_more_memory_than_it_has_reserved),
        ];
        var portable = new Dictionary<string, string> { [ThisMachine.PortableVariable] = "1" };
        var run = PbmProcess.StartProgram(Path.Combine(AppContext.BaseDirectory, "Actors.DriverRun"), beyondDotnet, portable);
        Assert.Contains(" passed, 0 failed", await Wine.EndAsync(run));
    }
}
