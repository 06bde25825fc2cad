using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Tests.Support;

namespace Actors.Scheduling.Tests.Feasibility;

/// <summary>A system job in a region with a Linux node and a Windows node.</summary>
public class SystemSpecs
{
    [Theory]
    [InlineData("raw_exec", "/bin/sh", "linux")]
    [InlineData("raw_exec", "bash", "linux")]
    [InlineData("raw_exec", "${NOMAD_TASK_DIR}/app/Shop.Web", "linux")]
    [InlineData("raw_exec", "C:/tools/run", "windows")]
    [InlineData("raw_exec", @"local\run.exe", "windows")]
    [InlineData("raw_exec", "local/run.cmd", "windows")]
    [InlineData("raw_exec", "PowerShell.exe", "windows")]
    [InlineData("raw_exec", "dotnet", "linux windows")]
    [InlineData("docker", "redis:7", "linux")]
    [InlineData("docker", "mcr.microsoft.com/dotnet/aspnet:10.0-nanoserver-ltsc2022", "windows")]
    [InlineData("docker", "mcr.microsoft.com/windows/server:ltsc2025", "windows")]
    public void A_task_runs_where_its_command_or_image_can(string driver, string what, string systems) => Assert.Equal(systems, Place(driver, what));

    [Fact]
    public void A_constraint_on_the_system_takes_precedence() =>
        Assert.Equal("windows", Place("docker", "shop:1", new Constraint { LeftTarget = "${attr.kernel.name}", Operand = "=", RightTarget = "windows" }));

    private static string Place(string driver, string what, params Constraint[] constraints)
    {
        var region = new Region();
        region.Add(NodeWith(1, "linux", driver), NodeWith(2, "windows", driver));
        var job = Any.Job(type: JobTypes.System, constraints: constraints);
        var task = job.TaskGroups[0].Tasks[0] with { Driver = driver, Config = EquatableMap.Of((driver == "docker" ? "image" : "command", ConfigValue.Of(what))) };
        job = region.Register(job with { TaskGroups = [job.TaskGroups[0] with { Tasks = [task] }] });
        region.Settle();
        return string.Join(' ', region.Live(job).Select(allocation => allocation.NodeName).Order());
    }

    private static Node NodeWith(int number, string system, string driver) => Any.Node(number) with
    {
        Name = system,
        ComputedClass = system,
        Attributes = new Dictionary<string, string> { ["kernel.name"] = system, ["driver.docker.os_type"] = system },
        Drivers = new Dictionary<string, DriverInfo> { [driver] = Any.Healthy(driver) },
    };
}
