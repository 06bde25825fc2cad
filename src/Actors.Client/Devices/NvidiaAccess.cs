using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Devices;

/// <summary>What a task needs in order to use NVIDIA GPUs. Docker leaves that to NVIDIA's toolkit. Other drivers get the files themselves.</summary>
internal static partial class NvidiaAccess
{
    public const string Smi = "nvidia-smi";

    /// <summary>The GPUs that NVIDIA's container runtime passes to a container.</summary>
    public const string VisibleDevices = "NVIDIA_VISIBLE_DEVICES";

    /// <summary>The GPUs that CUDA uses, of those that the process can open.</summary>
    public const string CudaDevices = "CUDA_VISIBLE_DEVICES";

    /// <summary>CUDA images look for the driver's libraries and programs below this directory.</summary>
    private const string DriverDirectory = "/usr/local/nvidia";

    private static readonly string[] ToolkitPrograms = ["nvidia-container-runtime-hook", "nvidia-cdi-hook"];
    private static readonly string[] SharedFiles = ["/dev/nvidiactl", "/dev/nvidia-uvm", "/dev/nvidia-uvm-tools", "/dev/nvidia-modeset"];

    public static bool HasToolkit() => ToolkitPrograms.Any(program => HostPrograms.Find(program) is not null);

    public static GpuRequest RequestOf(IReadOnlyList<string> ids, EquatableMap<string> meta)
    {
        var capabilities = GpuMeta.Capabilities.Read(meta);
        var driver = GpuMeta.Driver.Read(meta) switch
        {
            GpuMeta.Cdi => GpuMeta.Cdi,
            null when capabilities.Count > 0 => "",
            _ => GpuMeta.Nvidia,
        };
        var options = GpuMeta.Options.Read(meta).Select(option => option.Split('=', 2)).DistinctBy(option => option[0]);
        return new GpuRequest(
            driver == GpuMeta.Cdi ? [.. ids.Select(id => $"nvidia.com/gpu={id}")] : ids,
            driver,
            capabilities.Count > 0 ? capabilities : [GpuMeta.Type],
            options.ToDictionary(option => option[0], option => option[^1]));
    }

    /// <summary>The device files of some GPUs. The number of a file is not the GPU's index in <c>nvidia-smi</c>, so the driver is asked.</summary>
    /// <exception cref="DriverException">The driver does not know one of them.</exception>
    public static IEnumerable<TaskDevice> FindFiles(IReadOnlyList<string> ids, string driverDirectory = "/proc/driver/nvidia/gpus")
    {
        var descriptions = (Directory.Exists(driverDirectory) ? Directory.GetDirectories(driverDirectory) : [])
            .Select(gpu => File.ReadAllText(Path.Combine(gpu, "information"))).ToList();
        return [.. ids.Select(FileOf).Concat(SharedFiles.Where(File.Exists)).Select(path => new TaskDevice(path, path))];

        string FileOf(string id) => DeviceMinor().Match(descriptions.Find(text => text.Contains(id, StringComparison.Ordinal)) ?? "") is { Success: true } minor
            ? $"/dev/nvidia{minor.Groups[1].Value}"
            : throw new DriverException($"The NVIDIA driver does not list {id} in {driverDirectory}", recoverable: true);
    }

    /// <summary>Loads the module that CUDA needs. A program on the host would do that itself, but an isolated task cannot.</summary>
    public static async Task LoadModulesAsync(CancellationToken cancellationToken)
    {
        if (File.Exists("/dev/nvidia-uvm") || HostPrograms.Find("nvidia-modprobe") is not { } program) return;
        await new HostCommand(program, "--unified-memory", "--create-nvidia-device-file=0").RunAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The libraries of the node's driver, which no image can bring because they must have the version of the kernel module.</summary>
    public static async Task<IReadOnlyList<TaskMount>> FindMountsAsync(CancellationToken cancellationToken)
    {
        var ldconfig = new HostCommand(HostPrograms.Find("ldconfig") ?? "/sbin/ldconfig", "-p");
        var cache = await ldconfig.RunAsync(cancellationToken).ConfigureAwait(false);
        var libraries = ReadLibraries(cache.Checked("ldconfig"), RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "AArch64" : "x86-64");
        return HostPrograms.Find(Smi) is { } smi ? [.. libraries, new TaskMount(smi, $"{DriverDirectory}/bin/{Smi}", ReadOnly: true)] : [.. libraries];
    }

    /// <param name="cache">The output of <c>ldconfig -p</c>.</param>
    public static IEnumerable<TaskMount> ReadLibraries(string cache, string architecture) => DriverLibrary().Matches(cache)
        .Where(match => match.Groups["kind"].Value.Contains(architecture, StringComparison.Ordinal))
        .Select(match => new TaskMount(match.Groups["path"].Value, $"{DriverDirectory}/lib64/{match.Groups["name"].Value}", ReadOnly: true))
        .DistinctBy(mount => mount.TaskPath);

    [GeneratedRegex(@"Device Minor:\s*([0-9]+)")]
    private static partial Regex DeviceMinor();

    [GeneratedRegex(@"^\s*(?<name>lib(cuda\.|nvcuvid\.|nvoptix\.|nvidia-)\S+) \((?<kind>[^)]*)\) => (?<path>\S+)$", RegexOptions.Multiline)]
    private static partial Regex DriverLibrary();
}
