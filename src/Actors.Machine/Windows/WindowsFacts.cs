using System.Runtime.CompilerServices;
using System.Runtime.Versioning;
using Actors.Machine.Portable;
using Microsoft.Win32;

namespace Actors.Machine.Windows;

[SupportedOSPlatform("windows")]
internal sealed class WindowsFacts : PortableFacts
{
    private const string SystemKey = @"HKEY_LOCAL_MACHINE\SOFTWARE\Microsoft\Windows NT\CurrentVersion";
    private const string ProcessorKey = @"HKEY_LOCAL_MACHINE\HARDWARE\DESCRIPTION\System\CentralProcessor\0";

    private readonly Lazy<string> _bootId = new(ReadBootId);

    public override string BootId => _bootId.Value;

    public override string DockerEndpoint => "npipe://./pipe/docker_engine";

    public override void Describe(IDictionary<string, string> attributes)
    {
        base.Describe(attributes);
        attributes["kernel.name"] = "windows";
        attributes["os.name"] = $"Microsoft {Registry.GetValue(SystemKey, "ProductName", null) ?? "Windows"}";
        attributes["os.build"] = $"{Environment.OSVersion.Version.Build}.{Registry.GetValue(SystemKey, "UBR", 0)}";
        if (Registry.GetValue(ProcessorKey, "ProcessorNameString", null) is string model) attributes["cpu.modelname"] = model.Trim();
    }

    public override double? ReadCpuMhz() => Registry.GetValue(ProcessorKey, "~MHz", null) is int mhz and > 0 ? mhz : null;

    /// <summary>Each core gets the mean of all. The time in the kernel includes the idle time.</summary>
    public override IReadOnlyList<CoreTimes> ReadCores() => Kernel32.GetSystemTimes(out var idle, out var kernel, out var user)
        ? [.. Enumerable.Range(0, Environment.ProcessorCount).Select(core => new CoreTimes($"cpu{core}", user, kernel - idle, idle, user + kernel))]
        : [];

    public override MemoryInfo ReadMemory()
    {
        var status = new Kernel32.MemoryStatus { Size = Unsafe.SizeOf<Kernel32.MemoryStatus>() };
        Kernel32.Check(Kernel32.GlobalMemoryStatusEx(ref status));
        return new MemoryInfo(status.Total, status.Available, status.Available);
    }

    // A volatile key lasts as long as the processes of its user can.
    private static string ReadBootId()
    {
        var root = Environment.IsPrivilegedProcess ? Registry.LocalMachine : Registry.CurrentUser;
        using var key = root.CreateSubKey(@"SOFTWARE\ActorsBoot", writable: true, RegistryOptions.Volatile);
        if (key.GetValue("Id") is null) key.SetValue("Id", Guid.NewGuid().ToString());
        return (string)key.GetValue("Id")!;
    }
}
