using System.Globalization;
using System.Runtime.InteropServices;

namespace Actors.Machine;

/// <summary>The bytes of a log file from <paramref name="Offset"/> on were written at this time, until the next mark.</summary>
public readonly record struct LogMark(long Offset, long UnixMilliseconds);

/// <summary>Records when the parts of a <see cref="RotatedLog"/> were written. The marks are kept apart, so that the log stays what the task wrote.</summary>
/// <param name="folder">The control folder of the task.</param>
/// <param name="name">The name of the log, such as <c>redis.stdout</c>.</param>
public sealed class LogTimes(string folder, string name)
{
    public const string Extension = ".times";

    private const int MarkBytes = 16;
    private const int MaxMarks = 8 * 1024 * 1024;
    private const int FineMilliseconds = 10;
    private const int CoarseMilliseconds = 1000;

    private LogMark _latest;

    /// <summary>The marks of one file, by offset. Logs of earlier releases have none.</summary>
    public LogMark[] Read(int index)
    {
        using var file = PlainFiles.OpenToRead(PathOf(index));
        if (file is null) return [];
        var marks = new LogMark[Math.Min(RandomAccess.GetLength(file) / MarkBytes, MaxMarks)];
        RandomAccess.Read(file, MemoryMarshal.AsBytes(marks.AsSpan()), 0);
        return marks;
    }

    internal void Mark(int index, long offset, DateTimeOffset time)
    {
        // Fine marks for tiny writes would need more space than the log.
        var mark = new LogMark(offset, time.ToUnixTimeMilliseconds());
        var step = offset - _latest.Offset >= MarkBytes ? FineMilliseconds : CoarseMilliseconds;
        if (offset > 0 && Math.Abs(mark.UnixMilliseconds - _latest.UnixMilliseconds) < step) return;
        using var file = PlainFiles.OpenToWrite(PathOf(index));
        RandomAccess.Write(file, MemoryMarshal.AsBytes(new ReadOnlySpan<LogMark>(in mark)), RandomAccess.GetLength(file) / MarkBytes * MarkBytes);
        _latest = mark;
    }

    /// <summary>Removes the marks of what was cut from the end of a file.</summary>
    internal void Truncate(int index, long length)
    {
        var kept = Read(index).Count(mark => mark.Offset < length);
        using var file = PlainFiles.OpenToWrite(PathOf(index));
        RandomAccess.SetLength(file, (long)kept * MarkBytes);
    }

    internal void Delete(int index) => File.Delete(PathOf(index));

    private string PathOf(int index) => Path.Combine(folder, string.Create(CultureInfo.InvariantCulture, $"{name}.{index}{Extension}"));
}
