using Actors.Client.Csi;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Machine;
using Grpc.Core;
using Xunit;

namespace Actors.Client.Tests.Csi;

public sealed class CsiMounterSpecs : CsiKit
{
    [Fact]
    public async Task A_shared_volume_is_unstaged_after_its_last_allocation_also_by_a_later_agent()
    {
        await RunPluginAsync();
        var first = await MountAsync("db");
        var second = await MountAsync("db");
        await RestartAgentAsync(first.AllocationId, second.AllocationId);
        await RunPluginAsync();

        await Node.Mounter.ReleaseAsync(first.AllocationId);
        Assert.DoesNotContain("unstage vol-db", Calls);
        Assert.True(await Node.Mounter.IsUsableAsync(second));

        await Node.Mounter.ReleaseAsync(second.AllocationId);
        Assert.Equal(["unpublish vol-db", "unpublish vol-db", "unstage vol-db"], Calls.TakeLast(3));
        Assert.Empty(Node.Records.Mounts);
    }

    [Fact]
    public async Task A_restarted_agent_needs_no_plugin_for_what_is_mounted_and_frees_what_no_allocation_uses()
    {
        await RunPluginAsync();
        var kept = await MountAsync("kept");
        await MountAsync("orphan");

        await RestartAgentAsync(kept.AllocationId);

        Assert.True(await Node.Mounter.IsUsableAsync(kept));
        await TestClient.Until(() => Node.Records.Mounts[1].Shown.Problem is not null, "the problem");
        await RunPluginAsync();
        await TestClient.Until(() => Node.Records.Mounts.Count == 1, "the release");
        Assert.Equal(["unpublish vol-orphan", "unstage vol-orphan"], Calls.TakeLast(2));
    }

    [Fact]
    public async Task A_release_waits_for_the_call_that_is_under_way_and_delays_no_other_volume()
    {
        await RunPluginAsync();
        var answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Before = call => call == "stage vol-slow" ? answer.Task : Task.CompletedTask;
        var mounting = MountAsync("slow");
        await UntilCalledAsync("stage vol-slow");

        var release = Node.Mounter.ReleaseAsync(Node.Records.Mounts[0].Shown.AllocationId);
        await MountAsync("other");
        Assert.Equal(CsiMountState.Releasing, Node.Records.Mounts[0].Shown.State);

        answer.SetResult();
        await Task.WhenAll(mounting, release);
        Assert.Equal(["stage vol-slow", "publish vol-slow", "unpublish vol-slow", "unstage vol-slow"], Calls.Where(call => call.EndsWith("slow", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_plugin_that_hangs_is_named_as_the_problem_of_its_mount()
    {
        await RunPluginAsync();
        var mount = await MountAsync("slow");
        var answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        var watching = Node.Mounter.WatchAsync(mount, "disks", answer.Task, CancellationToken.None);
        Time.Advance(TimeSpan.FromSeconds(20));

        await TestClient.Until(() => Node.Records.Mounts[0].Shown.Problem == "Plugin disks has not answered for more than 20 s", "the problem");
        answer.SetResult();
        await watching;
    }

    [Fact]
    public async Task A_success_without_a_mount_is_a_failure_and_its_files_are_not_deleted()
    {
        await RunPluginAsync();
        Publish = target => File.WriteAllText(Path.Combine(Directory.CreateDirectory(target).FullName, "rows"), "1");

        await Assert.ThrowsAsync<IOException>(() => MountAsync("db"));

        var mount = Node.Records.Mounts[0].Shown;
        await Node.Mounter.ReleaseAsync(mount.AllocationId);
        Assert.Empty(Node.Records.Mounts);
        Assert.True(File.Exists(Path.Combine(Node.Mounter.TargetOf(mount), "rows")));
    }

    [Fact]
    public async Task A_failing_plugin_is_shown_and_holds_a_volume_without_a_mount_for_one_minute()
    {
        await RunPluginAsync();
        var mount = await MountAsync("db");
        Before = _ => Fail(StatusCode.Internal, "broken");

        var release = Node.Mounter.ReleaseAsync(mount.AllocationId);
        await TestClient.Until(() => Node.Records.Mounts[0].Shown.Problem == "broken (Internal)", "the problem");

        var began = Time.GetUtcNow();
        await TestClient.Until(HasEndedLater, "the release");
        Assert.True(Time.GetUtcNow() - began >= TimeSpan.FromMinutes(1));
        Assert.Empty(Node.Records.Mounts);

        bool HasEndedLater()
        {
            Time.Advance(TimeSpan.FromSeconds(10));
            return release.IsCompleted;
        }
    }

    [Fact]
    public async Task No_secret_reaches_the_disk()
    {
        await RunPluginAsync();
        await MountAsync("db");

        var stored = string.Concat(Directory.GetFiles(Folder.At("client")).Select(File.ReadAllText));

        Assert.Contains("vol-db", stored);
        Assert.DoesNotContain(Password, stored);
    }

    [Theory]
    [InlineData("db[0]")]
    [InlineData("../../../escape")]
    [InlineData("nfs.example:/export#a b")]
    public async Task Any_ID_gives_a_plain_path_in_the_directory_of_its_plugin(string id)
    {
        await RunPluginAsync();

        var target = Node.Mounter.TargetOf(await MountAsync(id + new string('x', 300)));

        Assert.True(HostPaths.IsBeneath(Path.GetFullPath(target), Node.Paths.DirectoryOf("test")));
        Assert.Matches("^[A-Za-z0-9/-]+$", Path.GetRelativePath(Folder.Path, target));
    }

    [Fact]
    public void Shares_with_one_external_ID_are_staged_apart()
    {
        var one = Volume("nfs") with { Context = EquatableMap.Of(("share", "/a")) };

        Assert.Equal(CsiPaths.StagingOf(one), CsiPaths.StagingOf(one with { Namespace = "other", Id = "alias" }));
        Assert.NotEqual(CsiPaths.StagingOf(one), CsiPaths.StagingOf(one with { Context = EquatableMap.Of(("share", "/b")) }));
    }

    private async Task<CsiMount> MountAsync(string volume)
    {
        var access = new CsiAccess(CsiModes.MultiNodeMultiWriter, VolumeModes.FileSystem, IsReadOnly: false);
        var mount = new CsiMount("default", volume, "test", AllocationId.From(Guid.NewGuid()), access);
        await Node.Records.ChangeMountsAsync(all => all.Add(new MountRecord(mount)));
        await Node.Mounter.MountAsync(mount, new CsiGrant(Volume(volume), Secrets, EquatableMap<string>.Empty));
        return mount;
    }
}
