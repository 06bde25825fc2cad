using System.Globalization;
using Actors.Machine;

namespace Actors.Client.Allocations.Hooks;

/// <summary>The allocation's directories: made first, removed last. Remembers there when the allocation began.</summary>
internal sealed class DirectoryHook : IAllocationHook
{
    private const string BeganFile = "began";
    private const string BootFile = "boot";

    public string Name => "directory";

    public Task PrerunAsync(AllocationScope scope, CancellationToken cancellationToken) => Task.Run(
        () =>
        {
            scope.Facts.Existed = scope.Client.Directories.Build(scope.Allocation.Id, scope.Group);
            var control = Path.Combine(scope.Directory, AllocationDirectory.ControlName);
            scope.Facts.BeganAt = Began(Path.Combine(control, BeganFile), scope.Client.Time.GetUtcNow());
            scope.Facts.Rebooted = Rebooted(Path.Combine(control, BootFile));
        },
        cancellationToken);

    public Task DestroyAsync(AllocationScope scope, CancellationToken cancellationToken) =>
        Task.Run(() => scope.Client.Directories.Remove(scope.Allocation.Id), cancellationToken);

    private static bool Rebooted(string file)
    {
        var last = File.Exists(file) ? File.ReadAllText(file) : null;
        if (last != ThisMachine.Facts.BootId) File.WriteAllText(file, ThisMachine.Facts.BootId);
        return last is not null && last != ThisMachine.Facts.BootId;
    }

    /// <summary>A time that is yet to come was written by a clock that was ahead: <c>max_run_duration</c> would end years later.</summary>
    private static DateTimeOffset Began(string file, DateTimeOffset now)
    {
        if (File.Exists(file) && DateTimeOffset.TryParse(File.ReadAllText(file), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var began) && began <= now) return began;
        File.WriteAllText(file, now.ToString("O", CultureInfo.InvariantCulture));
        return now;
    }
}
