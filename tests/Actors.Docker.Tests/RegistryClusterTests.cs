using System.Diagnostics;
using System.Security.Cryptography;
using Actors.Testing;
using Actors.Testing.Tiers;
using Docker.DotNet.Models;
using Xunit;

namespace Actors.Docker.Tests;

/// <summary>Images that three servers store.</summary>
[Collection(EngineCollection.Name)]
[Needs(Need.Night)]
public sealed class RegistryClusterTests(EngineFixture engine, PodmanFixture podman) : IAsyncLifetime, IClassFixture<PodmanFixture>
{
    private const int LargeBytes = 48 << 20;

    private readonly ThreeServers _region = new() { WithoutDatabase = true, Clients = 0 };

    public Task InitializeAsync() => _region.InitializeAsync();

    public Task DisposeAsync() => _region.DisposeAsync();

    [Fact]
    public async Task An_acknowledged_image_survives_killed_servers_and_lost_disks()
    {
        await RegistryAgent.RunAsync("docker", "tag", EngineFixture.Busybox, Name(0, "tools:1"));
        await RegistryAgent.RunAsync("docker", "push", Name(0, "tools:1"));

        // A second push is under way when its server is killed.
        await ImportRandomAsync(Name(0, "large:1"));
        using var push = Process.Start(new ProcessStartInfo("docker", ["push", Name(0, "large:1")]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        await UploadBeginsAsync(0, push.WaitForExitAsync());
        await _region.KillServerAsync(0);
        push.Kill();
        await push.WaitForExitAsync();

        await RegistryAgent.RunAsync("docker", "rmi", Name(0, "tools:1"));
        await Eventually.IsSoAsync(async () => (await RegistryAgent.TryAsync("docker", "pull", Name(1, "tools:1"))).ExitCode == 0, "the image can be pulled from another server", TimeSpan.FromMinutes(4));
        await RegistryAgent.RunAsync("docker", "tag", Name(0, "large:1"), Name(1, "large:1"));
        await RegistryAgent.RunAsync("docker", "push", Name(1, "large:1"));

        Directory.Delete(Path.Combine(_region.DataOf(0), "images"), recursive: true);
        _region.StartServer(0);
        var whole = SizeOf(Path.Combine(_region.DataOf(1), "images", "blobs"));
        await Eventually.Despite<IOException>().IsSoAsync(
            () => Task.FromResult(SizeOf(Path.Combine(_region.DataOf(0), "images", "blobs")) >= whole),
            "the server copied what it lacked",
            TimeSpan.FromMinutes(4));
        foreach (var image in (string[])[Name(1, "tools:1"), Name(0, "large:1"), Name(1, "large:1")])
            await RegistryAgent.TryAsync("docker", "rmi", image);
    }

    [Fact]
    public async Task Podman_and_the_SDK_finish_their_uploads_when_the_leader_is_killed()
    {
        using var folder = new TemporaryFolder();
        await File.WriteAllBytesAsync(folder.At("large.tar"), (await RandomLayerAsync()).ToArray());
        await PodmanAsync("import", folder.At("large.tar"), "large:1");
        var (leader, other, third) = await RolesAsync(askedOf: 0);
        await PodmanAsync("push", "--tls-verify=false", "docker.io/actors-test/busybox:1", Name(other, "base:1"));

        await KillDuringAsync(leader, other, PodmanAsync("push", "--tls-verify=false", "large:1", Name(other, "large:1")));
        await PodmanAsync("rmi", "large:1");
        await PodmanAsync("pull", "--tls-verify=false", Name(third, "large:1"));

        _region.StartServer(leader);
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await _region.Servers[leader].GetAsync("/v1/jobs")) is not null, "the server is back", TimeSpan.FromMinutes(4));
        await _region.WaitForMembersAsync();
        (leader, other, third) = await RolesAsync(other);
        await KillDuringAsync(leader, other, SdkProject.PublishAsync(folder.At("hello"), _region.Servers[other].Address, "default/base:1", RandomNumberGenerator.GetBytes(LargeBytes)));
        await PodmanAsync("pull", "--tls-verify=false", Name(third, "hello:1"));
    }

    private Task<string> PodmanAsync(params string[] arguments) => RegistryAgent.RunAsync("podman", [.. podman.Global, .. arguments]);

    private async Task<(int Leader, int Other, int Third)> RolesAsync(int askedOf)
    {
        var leader = await _region.LeaderAsync(askedOf);
        return (leader, (leader + 1) % 3, (leader + 2) % 3);
    }

    private async Task KillDuringAsync(int killed, int receiver, Task upload)
    {
        await UploadBeginsAsync(receiver, upload);
        await _region.KillServerAsync(killed);
        await upload;
    }

    // Looks often, on a thread that no other test can occupy: a quiet machine takes the whole layer in a fraction of a second.
    private async Task UploadBeginsAsync(int server, Task upload)
    {
        if (await Task.Factory.StartNew(() => WatchUpload(server, upload), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))
            return;

        await upload;
        Assert.Fail("the upload ended before it was seen");
    }

    private bool WatchUpload(int server, Task upload)
    {
        while (SizeOf(Path.Combine(_region.DataOf(server), "images", "uploads")) < 1 << 20)
        {
            if (upload.IsCompleted)
                return false;

            Thread.Sleep(5);
        }

        return true;
    }

    private string Name(int server, string image) => $"{_region.Servers[server].Address}/default/{image}";

    private static long SizeOf(string folder) => Directory.Exists(folder) ? new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0) : 0;

    private async Task ImportRandomAsync(string name) =>
        await engine.Client.Images.CreateImageAsync(new ImagesCreateParameters { FromSrc = "-", Repo = name }, await RandomLayerAsync(), new AuthConfig(), new Progress<JSONMessage>());

    /// <summary>Makes a layer that cannot be compressed.</summary>
    private static async Task<MemoryStream> RandomLayerAsync()
    {
        var tar = new MemoryStream();
        await using (var writer = new System.Formats.Tar.TarWriter(tar, leaveOpen: true))
            await writer.WriteEntryAsync(new System.Formats.Tar.PaxTarEntry(System.Formats.Tar.TarEntryType.RegularFile, "random") { DataStream = new MemoryStream(RandomNumberGenerator.GetBytes(LargeBytes)) });

        tar.Position = 0;
        return tar;
    }
}
