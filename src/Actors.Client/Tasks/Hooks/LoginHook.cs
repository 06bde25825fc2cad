using Actors.Contracts.Databases;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Tasks.Hooks;

/// <summary>Reports when PostgreSQL refuses passwords. Its checks need none, so only its log shows that.</summary>
internal sealed class LoginHook : DatabaseHook
{
    /// <summary>Fewer can be a typing mistake.</summary>
    private const int LeastRefusals = 3;

    private const int MaxReadBytes = 16 * 1024;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(3);

    /// <summary>A user that crashes tries again only after a pause.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromMinutes(5);

    private (int Index, long Length)? _read;

    public override string Name => "logins";

    protected override async Task WorkAsync(TaskStart start, IDriverTask task, string volume, CancellationToken stop)
    {
        var time = start.Client.Time;
        var wasReported = start.Origin.Allocation.TaskStates.TryGetValue(start.Origin.Task.Name, out var state) && PostgresTasks.RefusesPassword(state);
        var (refusals, latest) = (0, time.GetTimestamp());
        for (_read = null; ; await Task.Delay(Pause, time, stop).ConfigureAwait(false))
        {
            var found = CountNewRefusals(start);
            if (found > 0)
            {
                if (refusals < LeastRefusals && refusals + found >= LeastRefusals)
                    start.Control.Tell(PostgresTasks.LoginsRefused, "The database refuses logins with a wrong password");
                refusals = Math.Min(refusals + found, LeastRefusals);
                latest = time.GetTimestamp();
            }
            else if (time.GetElapsedTime(latest) > Quiet)
            {
                if (wasReported || refusals == LeastRefusals) start.Control.Tell(PostgresTasks.RefusalsEnded, "The database no longer refuses logins");
                (wasReported, refusals) = (false, 0);
            }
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
