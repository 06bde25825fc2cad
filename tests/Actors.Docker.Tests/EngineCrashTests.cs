using System.Diagnostics;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.Drivers;
using Actors.Drivers.Docker;
using Actors.Machine;
using Actors.Testing;
using Docker.DotNet;
using Docker.DotNet.Models;
using Xunit;

namespace Actors.Docker.Tests;

/// <summary>An engine that is killed after it has started a container, and before it has recorded that.</summary>
public sealed class EngineCrashTests
{
    [Fact]
    public async Task Removing_a_container_ends_the_processes_that_its_engine_has_forgotten()
    {
        var (node, allocation) = (new NodeId(Guid.NewGuid()), new AllocationId(Guid.NewGuid()));
        await using var engine = await OwnEngine.StartAsync(network: false);
        using var docker = new DockerClientBuilder().WithEndpoint(new Uri(engine.Endpoint)).Build();
        await Images.EnsureBusyboxAsync(docker);
        var container = await docker.Containers.CreateContainerAsync(new CreateContainerParameters
        {
            Image = EngineFixture.Busybox,
            Cmd = ["sleep", "1000"],
            Labels = new Dictionary<string, string> { ["com.hashicorp.nomad.node_id"] = $"{node}", ["com.hashicorp.nomad.alloc_id"] = $"{allocation}" },
            HostConfig = new HostConfig { NetworkMode = "none" },
        });
        var notStarted = await File.ReadAllBytesAsync(engine.RecordOf(container.ID));
        await docker.Containers.StartContainerAsync(container.ID, new ContainerStartParameters());
        using var task = Process.GetProcessById((int)(await docker.Containers.InspectContainerAsync(container.ID)).State!.Pid);
        using var shim = Process.GetProcessById(ProcessTable.All().Single(process => process.Pid == task.Id).Parent);
        try
        {
            await engine.KillHardAsync();
            await File.WriteAllBytesAsync(engine.RecordOf(container.ID), notStarted);
            await engine.StartAgainAsync();

            await using var driver = new DockerDriver(new JsonObject { ["endpoint"] = engine.Endpoint }, TimeProvider.System);
            await ((ILeftovers)driver).RemoveAsync(node, allocation, CancellationToken.None);

            await Eventually.IsSoAsync(
                () => Task.FromResult(ProcessTable.Find(task.Id) is null or { IsZombie: true }), "the process has ended", TimeSpan.FromSeconds(30));
        }
        finally
        {
            shim.Kill(entireProcessTree: true);
        }
    }
}
