using Actors.Machine;

namespace Actors.Benchmarks;

/// <summary>A control group with the 512 MB and the one core of the smallest machines that clouds rent out.</summary>
internal sealed class SmallMachine : IDisposable
{
    public const int Mebibytes = 512;

    // The kernel's default.
    private const int PeriodMicroseconds = 100_000;

    private readonly string _path = $"/actors-bench-{Guid.NewGuid():N}";
    private readonly ControlGroup _group;

    /// <exception cref="InvalidOperationException">Control groups cannot be made.</exception>
    public SmallMachine()
    {
        if (!ControlGroup.Available || !Environment.IsPrivilegedProcess)
            throw new InvalidOperationException("this benchmark needs control groups. Run it as root on Linux");

        _group = new ControlGroup(_path);
        foreach (var folder in Folders)
            Directory.CreateDirectory(folder);
        Write("memory", ControlGroup.IsUnified ? "memory.max" : "memory.limit_in_bytes", $"{(long)Mebibytes << 20}");
        Allow(cores: 1);
    }

    /// <summary>Put before a command, this runs it in the group.</summary>
    public string[] Launcher => ["sh", "-ec", $"{string.Concat(Folders.Select(folder => $"echo $$ > {folder}/cgroup.procs; "))}exec \"$@\"", "-"];

    public Measurement Used => _group.Measure();

    private IEnumerable<string> Folders => ControlGroup.IsUnified ? [ControlGroup.Place(null, _path)] : ((string[])["cpu", "cpuacct", "memory"]).Select(controller => ControlGroup.Place(controller, _path));

    public void Allow(double cores) => Write("cpu", ControlGroup.IsUnified ? "cpu.max" : "cpu.cfs_quota_us", $"{(int)(cores * PeriodMicroseconds)}");

    public void Dispose() => _group.Remove();

    private void Write(string controller, string file, string value) => File.WriteAllText(Path.Combine(ControlGroup.Place(ControlGroup.IsUnified ? null : controller, _path), file), value);
}
