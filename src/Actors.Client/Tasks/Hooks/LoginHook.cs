using Actors.Contracts.Databases;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Tasks.Hooks;

/// <summary>Reports when PostgreSQL refuses passwords. Its checks need none, so only its log shows that.</summary>
internal sealed class LoginHook : DatabaseHook
{
    private const int MaxReadBytes = 16 * 1024;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(3);

    /// <summary>Longer than the pause of a user that crashes, and short enough not to be blamed for the next outage.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(25);

    /// <summary>A refusal without another one in this time before it can be a typing mistake.</summary>
    private static readonly TimeSpan Repetition = TimeSpan.FromMinutes(5);

    private (int Index, long Length)? _read;

    public override string Name => "logins";

    protected override async Task WorkAsync(TaskStart start, IDriverTask task, string volume, CancellationToken stop)
    {
        var time = start.Client.Time;
        var isReported = start.Origin.Allocation.TaskStates.TryGetValue(start.Origin.Task.Name, out var state) && PostgresTasks.RefusesPassword(state);
        long? latest = isReported ? time.GetTimestamp() : null;
        for (_read = null; ; await Task.Delay(Pause, time, stop).ConfigureAwait(false))
        {
            var found = CountNewRefusals(start);
            var age = latest is { } at ? time.GetElapsedTime(at) : TimeSpan.MaxValue;
            var refuses = found == 0 ? isReported && age < Quiet : found > 1 || age < Repetition;
            if (found > 0) latest = time.GetTimestamp();
            if (refuses == isReported) continue;
            isReported = refuses;
            if (refuses) start.Control.Tell(PostgresTasks.LoginsRefused, "The database refuses logins with a wrong password");
            else start.Control.Tell(PostgresTasks.RefusalsEnded, "The database no longer refuses logins");
        }
    }

    private int CountNewRefusals(TaskStart start)
    {
        var name = $"{start.Origin.Task.Name}.stderr";
        try
        {
            if (RotatedLog.Indexes(start.Paths.Logs, name) is not [.., var index]) return 0;
            using var file = PlainFiles.OpenToRead(start.Paths.Allocation, Path.Combine(start.Paths.Logs, $"{name}.{index}"));
            if (file is null) return 0;
            var length = RandomAccess.GetLength(file);
            var known = _read is not { } before ? length : before.Index == index ? before.Length : 0;
            _read = (index, length);
            var added = new byte[Math.Clamp(length - known, 0, MaxReadBytes)];
            return added.AsSpan(0, RandomAccess.Read(file, added, length - added.Length)).Count("password authentication failed for user"u8);
        }
        catch (IOException)
        {
            // The file was rotated away.
            return 0;
        }
    }
}
