using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Actors.Contracts;

namespace Actors.Server.Usage;

/// <summary>Identifies the history of a job, a node or the region. Every stored row has it, so it is a hash instead of the name.</summary>
public readonly record struct UsageSeries(long Key)
{
    public static UsageSeries Region => new(0);

    public static UsageSeries Of(JobId job) => Hash(Encoding.UTF8.GetBytes($"{job.Namespace}/{job.Id}"));

    public static UsageSeries Of(NodeId node) => Hash(node.Value.ToByteArray());

    private static UsageSeries Hash(byte[] name) => new(BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(name)));
}

/// <summary>How far a history goes back, and in which steps.</summary>
public sealed record HistoryRange(string Name, TimeSpan Length, TimeSpan Step)
{
    public static HistoryRange Hour { get; } = new("hour", TimeSpan.FromHours(1), TimeSpan.FromMinutes(1));

    public static HistoryRange Day { get; } = new("day", TimeSpan.FromDays(1), TimeSpan.FromMinutes(1));

    public static HistoryRange Month { get; } = new("month", TimeSpan.FromDays(31), TimeSpan.FromHours(1));

    public static IReadOnlyList<HistoryRange> All { get; } = [Hour, Day, Month with { Name = "week", Length = TimeSpan.FromDays(7) }, Month];

    public int Steps => (int)(Length / Step);

    public static HistoryRange? Find(string name) => All.FirstOrDefault(range => range.Name == name);

    /// <summary>The number of steps since 1970.</summary>
    public long SlotOf(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks / Step.Ticks;

    public DateTimeOffset StartOf(long slot) => DateTimeOffset.UnixEpoch.AddTicks(slot * Step.Ticks);
}

/// <param name="At">The beginning of the step.</param>
public sealed record HistoryPoint(DateTimeOffset At, UsageValues Values);
