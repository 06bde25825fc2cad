using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Xunit;

namespace Actors.Client.Tests;

public sealed class PauseHookTests
{
    [Theory]
    [InlineData("/local/actors-pause", true)]
    [InlineData("sleep", false)]
    public void Only_a_container_that_runs_the_program_gets_it(string entrypoint, bool isWanted)
    {
        var task = new JobTask { Name = "done", Config = EquatableMap.Of(("entrypoint", ConfigValue.Of([ConfigValue.Of(entrypoint)]))) };

        Assert.Equal(isWanted, PauseHook.IsWantedBy(task));
    }
}
