using System.Diagnostics;
using Actors.Client.Hosting;
using Actors.Client.State;
using Actors.Client.Volumes;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Machine;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>Host volumes that are asked for while the client runs.</summary>
[Needs(Need.Root)]
public sealed class VolumeTests
{
    private static readonly HostVolume Volume = new()
    {
        Id = "0d3a1f2e-6f0c-4a7e-9d0a-3b7d4c1f5e22",
        Name = "database",
        Namespace = "default",
        RequestedCapabilities = [new HostVolumeCapability(VolumeModes.FileSystem, VolumeModes.Writer)],
        Parameters = EquatableMap.Of(("mode", "0750"), ("uid", "12345"), ("gid", "54321")),
    };

    [Fact]
    public async Task A_volume_is_made_shown_kept_over_a_restart_and_removed()
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        var path = Path.Combine(client.Data, "host_volumes", Volume.Id);

        Assert.Equal((200, ""), await AskAsync(client, StreamMethods.CreateVolume, Volume));
        File.WriteAllText(Path.Combine(path, "kept"), "kept");
        Assert.Equal((200, ""), await AskAsync(client, StreamMethods.CreateVolume, Volume));

        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute | UnixFileMode.GroupRead | UnixFileMode.GroupExecute, File.GetUnixFileMode(path));
        var shown = new HostVolumeInfo(path, false) { Id = Volume.Id, Namespace = "default", Capabilities = Volume.RequestedCapabilities };
        await TestClient.Until(() => Shown(client) == shown with { Parameters = Volume.Parameters }, "the node shows the volume");

        await client.DropAsync();
        client.Server.Registered.Clear();
        await client.StartAgainAsync();
        await TestClient.Until(() => Shown(client)?.Id == Volume.Id, "the node shows the volume again");
        Assert.Equal("kept", File.ReadAllText(Path.Combine(path, "kept")));

        await Process.Start("sh", ["-c", "touch \"$0/$(printf 'caf\\351')\"", path]).WaitForExitAsync();
        Assert.Equal((200, ""), await AskAsync(client, StreamMethods.DeleteVolume, Volume));
        Assert.Equal((200, ""), await AskAsync(client, StreamMethods.DeleteVolume, Volume));
        Assert.False(Directory.Exists(path));
        var kept = Path.Combine(client.Data, "host_volumes", "replaced", Volume.Id);
        Assert.Equal("kept", File.ReadAllText(Path.Combine(kept, "data", "kept")));

        await client.Server.AskAsync(StreamMethods.DeleteVolume, VolumeArguments.ToDelete(Volume, destroys: true));
        Assert.False(Directory.Exists(kept));
        await TestClient.Until(() => client.Server.Registered.LastOrDefault() is { HostVolumes.Count: 0 }, "the node shows the volume no more");
    }

    [Theory]
    [InlineData(true, 0, false)]
    [InlineData(false, 0, true)]
    [InlineData(true, 9, true)]
    public async Task Replaced_data_goes_with_its_volume_only_if_the_servers_ask_for_it_and_know_the_generation(bool erases, long generation, bool stays)
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        await AskAsync(client, StreamMethods.CreateVolume, Volume);
        var own = Directory.CreateDirectory(Path.Combine(client.Data, "host_volumes", "replaced", $"{Volume.Id}.3", "data")).Parent!.FullName;
        var other = Directory.CreateDirectory(Path.Combine(client.Data, "host_volumes", "replaced", $"{Guid.NewGuid()}", "data")).FullName;

        await client.Server.AskAsync(StreamMethods.DeleteVolume, new VolumeArguments { Volume = Volume with { Generation = generation }, ErasesCopies = erases });

        Assert.Equal((stays, true), (Directory.Exists(own), Directory.Exists(other)));
    }

    [Fact]
    public async Task The_node_reports_a_volume_as_empty_until_a_file_is_stored_in_it()
    {
        await using var client = await TestClient.StartAsync(o => o with { FingerprintInterval = TimeSpan.FromMilliseconds(200) });
        await client.ReadyAsync();
        await AskAsync(client, StreamMethods.CreateVolume, Volume);
        var path = Path.Combine(client.Data, "host_volumes", Volume.Id);
        Directory.CreateDirectory(Path.Combine(path, "lost+found"));
        await TestClient.Until(() => EmptyVolumes() == Volume.Id, "the node reports the empty volume");

        File.WriteAllText(Path.Combine(path, "table"), "row");

        await TestClient.Until(() => EmptyVolumes() is null, "the node reports no empty volume");

        string? EmptyVolumes() => client.Server.Registered.LastOrDefault()?.Attributes.GetValueOrDefault("unique.storage.empty_volumes");
    }

    [Fact]
    public async Task What_was_deleted_while_the_node_was_away_is_removed_when_it_is_back_and_no_allocation_uses_it_any_more()
    {
        var directory = Directory.CreateTempSubdirectory("actors-volume-").FullName;
        await using var client = await TestClient.StartAsync(o => o with { CollectInterval = TimeSpan.FromSeconds(1) });
        await client.ReadyAsync();
        var registered = Volume with { Id = "1d3a1f2e-6f0c-4a7e-9d0a-3b7d4c1f5e22", Name = "registered", HostPath = directory };
        await AskAsync(client, StreamMethods.CreateVolume, Volume);
        await AskAsync(client, StreamMethods.RegisterVolume, registered);
        var (allocation, job) = Uses(Volume.Name);
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        var path = Path.Combine(client.Data, "host_volumes", Volume.Id);
        await TestClient.Until(() => File.Exists(Path.Combine(path, "x")), "the task writes to its volume");
        await client.DropAsync();

        client.Server.DeletedVolumes = [Volume.Id, registered.Id];
        await client.StartAgainAsync();
        await TestClient.Until(() => client.Server.Registered.Last().HostVolumes.Keys.SequenceEqual([Volume.Name]), "the registered directory to be let go of");
        Assert.True(File.Exists(Path.Combine(path, "x")));
        client.Server.Stop(allocation.Id);

        await TestClient.Until(() => !Directory.Exists(path) && client.Server.Registered.Last().HostVolumes.Count == 0, "the volume to go when its allocation has ended");
        Assert.True(File.Exists(Path.Combine(client.Data, "host_volumes", "replaced", Volume.Id, "data", "x")));
        Assert.True(Directory.Exists(directory));
        Directory.Delete(directory);
    }

    [Theory]
    [InlineData(StreamMethods.DeleteVolume, "is in use by allocation")]
    [InlineData(VolumeMethods.Seal, "is in use by allocation")]
    [InlineData(VolumeMethods.Export, "Task main cannot be frozen")]
    public async Task A_task_uses_its_volume_also_before_a_restarted_agent_has_found_it(string method, string refusal)
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        await AskAsync(client, StreamMethods.CreateVolume, Volume);
        var (allocation, job) = Uses(Volume.Name);
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        await client.DropAsync();

        // An agent that may be a copy waits some seconds for the servers' answer before it looks for its tasks.
        await using (var store = ClientStore.Open(Path.Combine(client.Data, "client", "state.db"))) await store.SaveFactAsync("instance", "another");
        client.Server.Forget(allocation.Id, tell: false);
        client.Server.Registration = new TaskCompletionSource().Task;
        await client.StartAgainAsync();
        object arguments = method == StreamMethods.DeleteVolume ? new VolumeArguments { Volume = Volume } : new VolumeWork([Volume]);
        var (_, error, _) = await client.Server.AskAsync(method, arguments);
        client.Server.Registration = Task.CompletedTask;

        Assert.Contains(refusal, error, StringComparison.Ordinal);
        Assert.True(Directory.Exists(Path.Combine(client.Data, "host_volumes", Volume.Id)));
    }

    [Fact]
    public async Task A_directory_that_was_made_for_a_volume_that_nobody_remembers_is_removed_and_one_with_something_in_it_is_not()
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        await client.DropAsync();
        string[] left = [.. new[] { Volume.Id, "1d3a1f2e-6f0c-4a7e-9d0a-3b7d4c1f5e22", "operators-own" }.Select(name => Path.Combine(client.Data, "host_volumes", name))];
        foreach (var path in left) Directory.CreateDirectory(path);
        File.WriteAllText(Path.Combine(left[1], "x"), "");

        await client.StartAgainAsync();

        Assert.Equal([false, true, true], left.Select(Directory.Exists));
    }

    [Fact]
    public async Task A_registered_directory_is_shown_and_left_as_it_is_when_it_is_let_go()
    {
        var directory = Directory.CreateTempSubdirectory("actors-volume-").FullName;
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        var there = Volume with { HostPath = directory };

        Assert.Equal((400, $"host_path: this node has no directory \"{directory}/none\""), await AskAsync(client, StreamMethods.RegisterVolume, there with { HostPath = directory + "/none" }));
        Assert.Equal((200, ""), await AskAsync(client, StreamMethods.RegisterVolume, there));
        await TestClient.Until(() => Shown(client)?.Path == directory, "the node shows the directory");
        Assert.Equal((200, ""), await AskAsync(client, StreamMethods.DeleteVolume, there));

        Assert.True(Directory.Exists(directory));
        Directory.Delete(directory);
    }

    [Fact]
    public async Task A_volume_is_not_removed_while_an_allocation_uses_it()
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        await AskAsync(client, StreamMethods.CreateVolume, Volume with { Name = "database[0]" });
        var (allocation, job) = Uses("database", perAllocation: true);
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);

        var (status, error) = await AskAsync(client, StreamMethods.DeleteVolume, Volume with { Name = "database[0]" });
        Assert.Equal(409, status);
        Assert.Contains(allocation.Id.ToString(), error, StringComparison.Ordinal);

        var written = Path.Combine(client.Data, "host_volumes", Volume.Id, "x");
        await TestClient.Until(() => File.Exists(written) && new FileInfo(written).Length > 0, "the task writes to its volume");
        client.Server.Stop(allocation.Id);
        await client.Until(allocation.Id, AllocationClientStatus.Complete);
        Assert.Equal("kept\n", File.ReadAllText(written));
        Assert.Equal((200, ""), await AskAsync(client, StreamMethods.DeleteVolume, Volume with { Name = "database[0]" }));
    }

    [Theory]
    [InlineData("not-a-uuid", "database", 400, "expected a UUID")]
    [InlineData("../../../../etc/passwd", "database", 400, "expected a UUID")]
    [InlineData("1d3a1f2e-6f0c-4a7e-9d0a-3b7d4c1f5e22", "database", 409, "has a volume \"database\" already")]
    [InlineData("1d3a1f2e-6f0c-4a7e-9d0a-3b7d4c1f5e22", "configured", 409, "by its configuration")]
    public async Task A_volume_that_can_not_be_is_refused(string id, string name, int status, string reason)
    {
        await using var client = await TestClient.StartAsync(o => o with { HostVolumes = new Dictionary<string, HostVolumeOptions> { ["configured"] = new(Path.GetTempPath()) } });
        await client.ReadyAsync();
        await AskAsync(client, StreamMethods.CreateVolume, Volume);

        var answer = await AskAsync(client, StreamMethods.CreateVolume, Volume with { Id = id, Name = name });

        Assert.Equal(status, answer.Status);
        Assert.Contains(reason, answer.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_update_neither_resets_the_mode_nor_creates_a_missing_directory()
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        await AskAsync(client, StreamMethods.CreateVolume, Volume);
        var path = Path.Combine(client.Data, "host_volumes", Volume.Id);
        File.SetUnixFileMode(path, UnixFileMode.UserRead);

        await AskAsync(client, StreamMethods.CreateVolume, Volume);
        Assert.Equal(UnixFileMode.UserRead, File.GetUnixFileMode(path));

        Directory.Delete(path);
        Assert.Equal(409, (await AskAsync(client, StreamMethods.CreateVolume, Volume)).Status);
        Assert.False(Directory.Exists(path));
    }

    [Fact]
    public async Task A_writer_waits_for_a_stopping_writer_of_another_job()
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        await AskAsync(client, StreamMethods.CreateVolume, Volume);
        var folder = Path.Combine(client.Data, "host_volumes", Volume.Id);
        var (old, oldJob) = Uses(Volume.Name, script: "trap '' TERM INT; touch srv/x; until [ -e srv/release ]; do sleep 0.1; done");
        client.Server.Want(old, oldJob.With(group => group with { Tasks = [group.Tasks[0] with { KillTimeout = TestClient.Patience }] }));
        await TestClient.Until(() => File.Exists(Path.Combine(folder, "x")), "the first writer runs");
        var job = Uses(Volume.Name).Job with { Id = "renamed" };
        var next = Given.Allocation(job);

        client.Server.Stop(old.Id);
        client.Server.Want(next, job);

        var waiting = await client.UntilReport(next.Id, report => report.TaskStates["main"].Events.Count > 1, "the second event");
        Assert.EndsWith("to end, which uses volume database", waiting.TaskStates["main"].Events[1].DisplayMessage);
        File.WriteAllText(Path.Combine(folder, "release"), "");
        await client.Until(next.Id, AllocationClientStatus.Running);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_power_cut_a_writer_waits_for_a_server_but_not_for_ever(bool isServerBack)
    {
        await using var client = await TestClient.StartAsync(o => o with { VolumeStartWait = TimeSpan.FromSeconds(isServerBack ? 600 : 1) });
        await client.ReadyAsync();
        await AskAsync(client, StreamMethods.CreateVolume, Volume);
        var starts = Path.Combine(client.Data, "host_volumes", Volume.Id, "starts");
        var (allocation, job) = Uses(Volume.Name, script: "echo >>srv/starts; exec sleep 600");
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        await TestClient.Until(() => File.Exists(starts), "the writer runs");
        using var supervisor = Process.GetProcessById(ProcessTable.Find(client.PidOf(allocation.Id, "main"))!.Parent);
        await client.DropAsync();
        supervisor.Kill(entireProcessTree: true);
        client.Server.IsAway = true;

        await client.StartAgainAsync();
        if (isServerBack)
        {
            await TestClient.Until(() => client.Status.Allocations == 1, "the allocation is restored");
            client.Server.Stop(allocation.Id);
            client.Server.IsAway = false;
            var ended = await client.Until(allocation.Id, AllocationClientStatus.Complete);
            Assert.Single(ended.TaskStates["main"].Events, happened => happened.Type == TaskEventTypes.Started);
        }

        await TestClient.Until(() => File.ReadAllLines(starts).Length == (isServerBack ? 1 : 2), "the writer has started as often as it may");
        client.Server.IsAway = false;
    }

    [Fact]
    public async Task A_replaced_copy_has_the_time_of_its_last_write()
    {
        await using var client = await TestClient.StartAsync();
        var root = Path.Combine(client.Data, "other_volumes");
        var folder = Directory.CreateDirectory(Path.Combine(root, Volume.Id)).FullName;
        var written = new DateTime(2020, 1, 1, 21, 5, 37, DateTimeKind.Utc);
        File.WriteAllText(Path.Combine(folder, "rows"), "newest");
        File.SetLastWriteTimeUtc(Path.Combine(folder, "rows"), written);
        Directory.SetLastWriteTimeUtc(folder, written.AddDays(-1));
        var directories = new VolumeDirectories(root, TimeProvider.System);

        directories.SetAside(Volume.Id, generation: 0, isKept: false);

        Assert.Equal(written, Assert.Single(directories.FindCopies(offered: [])).At?.UtcDateTime);
    }

    [Fact]
    public async Task Data_that_was_not_handed_over_is_kept_until_it_is_restored_or_discarded()
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        await AskAsync(client, StreamMethods.CreateVolume, Volume);
        File.WriteAllText(Path.Combine(client.Data, "host_volumes", Volume.Id, "rows"), "newest");

        await client.Server.AskAsync(VolumeMethods.Retire, new VolumeWork([Volume with { Generation = 5 }]));
        var copy = await TestClient.Until(() => client.Server.Registered.Last().VolumeCopies?.Single(), "the node reports its copy");
        Assert.Equal((0, true), (copy.Generation, copy.IsKept));
        Directory.SetLastWriteTimeUtc(Path.GetDirectoryName(copy.Path)!, DateTime.UtcNow.AddDays(-8));
        new VolumeDirectories(Path.Combine(client.Data, "host_volumes"), TimeProvider.System).RemoveExpired();

        Assert.Equal((200, ""), await AskAsync(client, StreamMethods.DiscardVolumeCopy, Volume));
        await TestClient.Until(() => client.Server.Registered.Last().VolumeCopies is [{ IsKept: false }], "the copy will expire");

        Assert.Equal((200, ""), await AskAsync(client, StreamMethods.ReserveVolumeCopy, Volume));
        var restore = new VolumeOperation("restore", VolumeOperationKind.Restore, DateTimeOffset.UtcNow) { CopyGeneration = 0 };
        await client.Server.AskAsync(VolumeMethods.Activate, new VolumeWork([Volume with { Generation = 6, Data = new VolumeData { Operation = restore } }]));
        var shown = await TestClient.Until(() => Shown(client), "the node offers the copy");
        Assert.Equal("newest", File.ReadAllText(Path.Combine(shown.Path, "rows")));
        Assert.Null(client.Server.Registered.Last().VolumeCopies);
    }

    [Fact]
    public async Task A_directory_that_the_agent_does_not_remember_is_reported_and_not_taken_while_a_process_uses_it()
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        await client.DropAsync();
        var found = Volume with { Id = Guid.NewGuid().ToString(), Generation = 7 };
        var path = Directory.CreateDirectory(Path.Combine(client.Data, "host_volumes", $"{found.Id}.7")).FullName;
        await File.WriteAllTextAsync(Path.Combine(path, "rows"), "");
        using var user = Process.Start(new ProcessStartInfo("cat") { WorkingDirectory = path, RedirectStandardInput = true })!;

        await client.StartAgainAsync();

        var copy = await TestClient.Until(() => client.Server.Registered.Last().VolumeCopies?.Single(), "the node reports the directory");
        Assert.Equal(new VolumeCopy(found.Id, 7, path) { IsKept = true }, copy);
        Assert.StartsWith($"Process {user.Id} ", (await AskAsync(client, StreamMethods.ReserveVolumeCopy, found)).Error);
        user.StandardInput.Close();
        await user.WaitForExitAsync();
        Assert.Equal((200, ""), await AskAsync(client, StreamMethods.ReserveVolumeCopy, found));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_expired_lease_is_reported_as_a_stop_unless_the_machine_has_rebooted(bool hasRebooted)
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        await AskAsync(client, StreamMethods.CreateVolume, Volume);
        var (allocation, job) = Uses(Volume.Name, script: "exec sleep 600");
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        await client.DropAsync();
        var primary = Directory.CreateDirectory(Path.Combine(client.Data, "host_volumes", "primaries", Volume.Id));
        File.WriteAllText(Path.Combine(primary.FullName, "lease"), "0 5 another\n");

        // The process stays, so that its exit cannot overtake the check of the lease.
        if (hasRebooted) File.WriteAllText(Path.Combine(client.Data, "alloc", allocation.Id.ToString(), ".control", "boot"), "another");
        await client.StartAgainAsync();

        var waiting = await client.UntilReport(allocation.Id, report => HasEvent(report, "Waiting for Volume"), "the task waits for a lease");
        Assert.Equal(!hasRebooted, HasEvent(waiting, TaskEventTypes.LeaseExpired));

        static bool HasEvent(AllocationReport report, string type) => report.TaskStates["main"].Events.Any(happened => happened.Type == type);
    }

    private static (Allocation Allocation, Job Job) Uses(string volume, bool perAllocation = false, string script = "echo kept >srv/x; sleep 600")
    {
        var job = Given.Batch(Given.Shell("main", script) with { VolumeMounts = [new VolumeMount { Volume = "data", Destination = "/srv" }] });
        var group = job.TaskGroups[0] with { Volumes = EquatableMap.Of(("data", new VolumeRequest { Type = "host", Source = volume, PerAlloc = perAllocation })) };
        job = job with { TaskGroups = [group] };
        return (Given.Allocation(job), job);
    }

    private static HostVolumeInfo? Shown(TestClient client) => client.Server.Registered.LastOrDefault()?.HostVolumes.GetValueOrDefault(Volume.Name);

    private static async Task<(int Status, string Error)> AskAsync(TestClient client, string method, HostVolume volume)
    {
        var (status, error, _) = await client.Server.AskAsync(method, new VolumeArguments { Volume = volume });
        return (status, error);
    }
}
