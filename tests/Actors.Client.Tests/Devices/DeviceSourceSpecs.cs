using Actors.Client.Devices;
using Actors.Contracts.Collections;
using Actors.Contracts.Nodes;
using Actors.Drivers;
using Actors.Testing;
using Xunit;

namespace Actors.Client.Tests.Devices;

/// <summary>What the built-in sources make of the answers of a machine.</summary>
public sealed class DeviceSourceSpecs : IDisposable
{
    private const string Card =
        "GPU-a, NVIDIA L4, 23034, 512, 550.54.15, 0, 00000000:01:00.0, 7, 2, 41, 27.61, 72.00, 2040, 6251, 4, 16, Enabled, Disabled, [N/A], [N/A], 0";

    private readonly TemporaryFolder _folder = new("devices-");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void An_NVIDIA_GPU_has_the_attributes_and_statistics_of_Nomad()
    {
        var listing = Parse(Card);

        var device = Assert.Single(listing.Devices);
        Assert.Equal(("nvidia/gpu/NVIDIA L4", new DeviceInstance("GPU-a") { Alias = "0" }), (device.ToString(), device.Instances.Single()));
        Assert.Equal(
            [
                "bar1=256 MiB", "cores_clock=2040 MHz", "display_state=Enabled", "driver_version=550.54.15", "memory=23034 MiB", "memory_clock=6251 MHz",
                "pci_bandwidth=32768 MB/s", "persistence_mode=Disabled", "power=72 W",
            ],
            device.Attributes.OrderBy(attribute => attribute.Key, StringComparer.Ordinal).Select(attribute => $"{attribute.Key}={attribute.Value}"));
        var statistics = listing.Statistics["GPU-a"];
        Assert.Equal((512, 23034), (statistics.Summary.IntNumeratorVal, statistics.Summary.IntDenominatorVal));
        Assert.Equal(28, statistics.Stats.Attributes["Power usage"].IntNumeratorVal);
        Assert.DoesNotContain("ECC L1 errors", statistics.Stats.Attributes.Keys);
        Assert.Null(listing.Problem);
    }

    [Theory]
    [InlineData("GPU-a, GB10, [N/A], [N/A], 580.95", null)]
    [InlineData("GPU-a, RTX 3060, 12288, 0, 550.1\nGPU-b, RTX 3060, 8192, 0, 550.1", 8192)]
    public void No_more_memory_is_offered_than_every_card_of_a_model_reports(string output, int? memory) =>
        Assert.Equal(memory, Parse(output).Devices.Single().MemoryMb);

    [Fact]
    public void A_lost_GPU_does_not_hide_the_others()
    {
        var listing = Parse($"Unable to determine the device handle for GPU1: Unknown Error\n{Card}\nGPU-c, NVIDIA L4, 23034, [GPU requires reset]", 255);

        Assert.Equal([true, false], listing.Devices.Single().Instances.Select(instance => instance.Healthy));
        Assert.Contains("GPU1: Unknown Error", listing.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void The_file_of_an_NVIDIA_GPU_has_the_number_that_its_driver_names()
    {
        Write("0000:01:00.0/information", "Model: \t\t L4\nGPU UUID: \t GPU-a\nDevice Minor: \t 3\n");

        Assert.Equal("/dev/nvidia3", NvidiaAccess.FindFiles(["GPU-a"], _folder.Path).First().HostPath);
        Assert.Throws<DriverException>(() => NvidiaAccess.FindFiles(["GPU-b"], _folder.Path));
    }

    [Fact]
    public void Only_the_libraries_of_the_driver_are_mounted()
    {
        const string Cache = "\tlibcuda.so.1 (libc6) => /lib32/libcuda.so.1\n\tlibcuda.so.1 (libc6,x86-64) => /lib/libcuda.so.1\n"
            + "\tlibcudart.so.12 (libc6,x86-64) => /lib/libcudart.so.12\n";

        Assert.Equal([new TaskMount("/lib/libcuda.so.1", "/usr/local/nvidia/lib64/libcuda.so.1", true)], NvidiaAccess.ReadLibraries(Cache, "x86-64"));
    }

    [Theory]
    [InlineData("", "", "nvidia", "GPU-a", "gpu")]
    [InlineData("gpu,video", "", "", "GPU-a", "gpu,video")]
    [InlineData("gpu", "cdi", "cdi", "nvidia.com/gpu=GPU-a", "gpu")]
    public void The_request_to_Docker_names_only_the_assigned_GPUs(string capabilities, string asked, string driver, string id, string expected)
    {
        var meta = EquatableMap.Of(("gpu_capabilities", capabilities), ("gpu_driver", asked)).Where(entry => entry.Value.Length > 0).ToEquatableMap();

        var request = NvidiaAccess.RequestOf(["GPU-a"], meta);

        Assert.Equal((driver, id, expected), (request.Driver, request.Ids.Single(), string.Join(',', request.Capabilities)));
    }

    [Fact]
    public async Task A_render_node_is_known_by_its_PCI_address_and_AMD_gets_its_compute_file()
    {
        AddRenderNode("renderD128", "0000:00:02.0", "0x8086");
        AddRenderNode("renderD129", "0000:03:00.0", "0x1002");
        AddRenderNode("renderD130", "0000:04:00.0", "0x10de");
        Write("sys/0000:03:00.0/mem_info_vram_total", $"{8L << 30}\n");
        Write("dev/kfd", "");
        var source = new RenderNodes(_folder.Path, TimeProvider.System);

        var listing = await source.ListAsync(default);

        Assert.Equal(
            [("intel", "0000:00:02.0", null), ("amd", "0000:03:00.0", (int?)8192)],
            listing.Devices.Select(device => (device.Vendor, device.Instances.Single().Id, device.MemoryMb)));
        Assert.Equal(["/dev/dri/renderD129", "/dev/kfd"], (await source.ReserveAsync(["0000:03:00.0"], default))!.Files.Select(file => file.TaskPath));
        Assert.Null(await source.ReserveAsync(["0000:09:00.0"], default));
    }

    [Fact]
    public async Task Each_device_file_that_matches_is_offered_once()
    {
        File.CreateSymbolicLink(_folder.At("stick-a"), "/dev/null");
        File.CreateSymbolicLink(_folder.At("stick-b"), "/dev/null");
        File.CreateSymbolicLink(_folder.At("stick-c:1"), "/dev/zero");
        File.CreateSymbolicLink(_folder.At("stick-unplugged"), "/dev/no-such-device");
        Write("stick-plain", "");
        var source = new DeclaredDevices("zigbee", new DeclaredDevice { Paths = [_folder.At("stick-*")] }, preferred: []);

        var ids = (await source.ListAsync(default)).Devices.Single().Instances.Select(instance => instance.Id).ToList();

        Assert.Equal([_folder.At("stick-a"), _folder.At("stick-c:1")], ids);
        Assert.Equal(["/dev/zigbee/stick-a", "/dev/zigbee/stick-c_1"], (await source.ReserveAsync(ids, default))!.Files.Select(file => file.TaskPath));
        Assert.Null(await source.ReserveAsync([_folder.At("stick-unplugged")], default));
    }

    [Fact]
    public async Task A_device_that_two_declarations_match_belongs_to_the_more_specific_one()
    {
        File.CreateSymbolicLink(_folder.At("stick-zigbee"), "/dev/null");
        File.CreateSymbolicLink(_folder.At("stick-other"), "/dev/zero");
        var entries = new Dictionary<string, DeclaredDevice>
        {
            ["any"] = new() { Paths = [_folder.At("stick-*")] },
            ["zigbee"] = new() { Paths = [_folder.At("stick-zig*")] },
        };

        var listings = await Task.WhenAll(DeclaredDevices.SourcesOf(entries).Select(source => source.ListAsync(default)));

        var offered = listings.Select(listing => listing.Devices.Single()).Select(device => (device.Name, Path.GetFileName(device.Instances.Single().Id)));
        Assert.Equal([("zigbee", "stick-zigbee"), ("any", "stick-other")], offered);
    }

    private static DeviceListing Parse(string output, int exitCode = 0) => NvidiaSmi.Parse(output, exitCode, DateTimeOffset.UnixEpoch, _ => 256);

    private void AddRenderNode(string name, string address, string vendor)
    {
        Write($"dev/dri/{name}", "");
        Write($"sys/{address}/vendor", $"{vendor}\n");
        Directory.CreateDirectory(_folder.At($"sys/class/drm/{name}"));
        Directory.CreateSymbolicLink(_folder.At($"sys/class/drm/{name}/device"), $"../../../{address}");
    }

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_folder.At(path))!);
        File.WriteAllText(_folder.At(path), text);
    }
}
