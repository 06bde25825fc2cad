using System.Globalization;
using Actors.Client.Volumes.Copying;
using Actors.Machine;

namespace Actors.Client.Volumes.Mirrors;

/// <summary>The file in which a primary notes which state its standby has. After a takeover, it tells whether changes were left behind.</summary>
internal sealed class LastCopy(string path)
{
    public void Write(long generation, DateTimeOffset at) => File.WriteAllText(path, FormattableString.Invariant($"{generation} {at.UtcTicks}"));

    /// <summary>Whether the standby of a generation has all that a directory has. Blocks.</summary>
    public bool HasAll(long generation, string directory)
    {
        if (!File.Exists(path) || !Directory.Exists(directory) || File.ReadAllText(path).Split(' ') is not [var copied, var time]) return false;
        if (copied != generation.ToString(CultureInfo.InvariantCulture) || !long.TryParse(time, CultureInfo.InvariantCulture, out var ticks)) return false;
        var changed = 0L;
        FileTrees.Walk(directory, (_, _, inode) => changed = Math.Max(changed, inode.Changed));
        return (DateTimeOffset.UnixEpoch.AddTicks(changed / 100) + TreeCopy.ClockTick).UtcTicks < ticks;
    }
}
