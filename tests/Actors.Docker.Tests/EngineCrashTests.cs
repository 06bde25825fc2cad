using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Drivers;
using Actors.Drivers.Docker;
using Actors.Machine;
using Actors.Testing;
using Actors.Testing.Tiers;
using Docker.DotNet;
using Docker.DotNet.Models;
using Xunit;

namespace Actors.Docker.Tests;

/// <summary>An engine that is killed after it has started a container, and before it has recorded that.</summary>
[Needs(Need.Night)]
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

            await WaitForEndAsync(task.Id);
        }
        finally
        {
            shim.Kill(entireProcessTree: true);
        }
    }

    [Fact]
    public async Task A_task_whose_start_was_cut_short_ends_only_with_its_processes()
    {
        using var folder = new TemporaryFolder("actors-runtime-");
        var (runtime, held) = (folder.At("runtime"), folder.At("held"));

        // This runtime starts a container, writes the shim's process ID to a file, and withholds its answer until that file is deleted.
        await File.WriteAllTextAsync(runtime, $"""
            #!/bin/sh
            case " $* " in *" start "*) runc "$@" ;; *) exec runc "$@" ;; esac
            echo $PPID > {held}.new && mv {held}.new {held}
            while [ -e {held} ]; do sleep 0.1; done
            """);
        File.SetUnixFileMode(runtime, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await using var engine = await OwnEngine.StartAsync(network: false, $"--add-runtime=held={runtime}", "--default-runtime=held");
        using var docker = new DockerClientBuilder().WithEndpoint(new Uri(engine.Endpoint)).Build();
        await Images.EnsureBusyboxAsync(docker);
        await using var client = await EngineOutageTests.Start(engine);
        var job = SleepingJob();
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        await TestClient.Until(() => File.Exists(held), "the container to start");
        using var shim = Process.GetProcessById(int.Parse(await File.ReadAllTextAsync(held), CultureInfo.InvariantCulture));
        try
        {
            var processes = ProcessTable.All().Where(process => process.Parent == shim.Id).Select(process => process.Pid).ToList();
            Assert.NotEmpty(processes);
            await engine.KillHardAsync();
            File.Delete(held);
            await TestClient.Until(
                () => client.Server.Latest.GetValueOrDefault(allocation.Id)?.TaskStates.GetValueOrDefault("main")?.Events
                    .Any(e => e.DisplayMessage.Contains("engine does not answer", StringComparison.Ordinal)) == true,
                "an event about the engine");
            var withoutEngine = client.Server.Latest[allocation.Id].TaskStates["main"].State;
            await engine.StartAgainAsync();

            await client.Until(allocation.Id, AllocationClientStatus.Failed);
            await Task.WhenAll(processes.Select(WaitForEndAsync));
            Assert.Empty(await docker.Containers.ListContainersAsync(new ContainersListParameters { All = true }));
            Assert.Equal(TaskRunState.Pending, withoutEngine);
        }
        finally
        {
            shim.Kill(entireProcessTree: true);
        }
    }

    private static Job SleepingJob() => Given.Job(new JobTask
    {
        Name = "main",
        Driver = "docker",
        Config = EquatableMap.Of(
            ("image", ConfigValue.Of(EngineFixture.Busybox)),
            ("network_mode", ConfigValue.Of("none")),
            ("command", ConfigValue.Of("sleep")),
            ("args", ConfigValue.Of([ConfigValue.Of("1000")]))),
    }).With(group => group with { RestartPolicy = new() { Attempts = 0, Interval = TimeSpan.FromMinutes(10), Mode = "fail" } });

    private static Task WaitForEndAsync(int process) => Eventually.IsSoAsync(
        () => Task.FromResult(ProcessTable.Find(process) is null or { IsZombie: true }), "the process has ended", TimeSpan.FromSeconds(30));
}
