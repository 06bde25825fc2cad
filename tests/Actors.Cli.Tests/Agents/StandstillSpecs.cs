using Actors.Agent.Runtime;

namespace Actors.Cli.Tests.Agents;

public sealed class StandstillSpecs
{
    [Theory]
    [InlineData(8.9, 9.5, "garbage collection took 8.9 s of it")]
    [InlineData(0.1, 0.2, "it used almost no processor time. It was suspended, other processes used all processors, or its threads waited for a disk")]
    [InlineData(0.5, 15, "its threads were busy and used 15.0 s of processor time")]
    public void The_reason_follows_from_what_the_agent_used(double collecting, double processor, string expected) =>
        Assert.Equal(expected, Standstills.Explain(TimeSpan.FromSeconds(10), new UsedTime(TimeSpan.FromSeconds(collecting), TimeSpan.FromSeconds(processor))));
}
