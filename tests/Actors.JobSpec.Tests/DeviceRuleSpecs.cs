using Actors.Contracts.Jobs;
using Xunit;

namespace Actors.JobSpec.Tests;

public sealed class DeviceRuleSpecs
{
    [Theory]
    [InlineData("8000", true)]
    [InlineData("8000 MiB", false)]
    public void A_constraint_on_memory_needs_a_unit(string value, bool warns)
    {
        var constraint = new Constraint { LeftTarget = "${device.attr.memory}", Operand = ">=", RightTarget = value };
        var device = new RequestedDevice { Name = "gpu", Constraints = [constraint] };
        var task = new JobTask { Name = "train", Driver = "docker", Resources = new() { Devices = [device] } };

        var found = JobValidator.Validate(new Job { Id = "train", TaskGroups = [new TaskGroup { Name = "main", Tasks = [task] }] });

        Assert.Equal(warns, found.Any(diagnostic => diagnostic.Message.Contains("has no unit", StringComparison.Ordinal)));
    }
}
