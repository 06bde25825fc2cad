namespace Actors.Client.Volumes.Unsaved;

/// <summary>Kept data that the node may delete early.</summary>
/// <param name="Owner">The task or volume. The one that takes the most space gives way first.</param>
/// <param name="Instance">The instance or volume. Its newest item is protected.</param>
internal sealed record KeptItem(string Owner, string Instance, long Bytes, DateTimeOffset At, Func<Task> Drop)
{
    /// <summary>How long its container ran. A crash loop makes many short runs, which must not displace the one with data.</summary>
    public TimeSpan Lifetime { get; init; }

    /// <summary>It has a database that nothing else has.</summary>
    public bool HasDatabase { get; init; }

    /// <summary>Something else has its data, or a person has given it up.</summary>
    public bool IsSpare { get; init; }
}

/// <param name="Reserved">The bytes that must stay free for running tasks.</param>
internal sealed record DiskSpace(long Total, long Free, long Reserved);

/// <summary>Chooses what a node deletes early, so that kept data never takes room from running tasks.</summary>
internal static class KeptBudget
{
    public const int MaxItems = 2000;

    private const int MaxPercentOfDisk = 20;

    /// <summary>The items to delete, the least valuable first.</summary>
    public static List<KeptItem> ChooseSurplus(IReadOnlyList<KeptItem> items, DiskSpace disk)
    {
        var used = items.Sum(item => item.Bytes);
        var available = disk.Free + used - disk.Reserved;
        var budget = Math.Min(disk.Total / 100 * MaxPercentOfDisk, available / 2);
        var guarded = FindProtected(items);

        List<KeptItem> surplus = [];
        var left = items.ToList();
        while (left.Count > 0 && (used > budget || left.Count > MaxItems))
        {
            var candidates = left.FindAll(item => !guarded.Contains(item));
            if (candidates.Count == 0 && used <= available) break;
            var next = ChooseNext(candidates.Count > 0 ? candidates : left, isOverBudget: used > budget);
            surplus.Add(next);
            left.Remove(next);
            used -= next.Bytes;
        }

        return surplus;
    }

    /// <summary>These may exceed the budget. They go only when the reserve of the disk needs their space.</summary>
    private static HashSet<KeptItem> FindProtected(IReadOnlyList<KeptItem> items)
    {
        var instances = items.Where(item => !item.IsSpare).GroupBy(item => item.Instance).ToList();
        var newest = instances.Select(own => own.MaxBy(item => item.At));
        var databases = instances.Select(own => own.Where(item => item.HasDatabase).MaxBy(item => item.Lifetime));
        return [.. newest.Concat(databases).OfType<KeptItem>()];
    }

    private static KeptItem ChooseNext(List<KeptItem> candidates, bool isOverBudget)
    {
        if (candidates.Where(item => item.IsSpare).MinBy(item => item.At) is { } spare) return spare;
        var largest = candidates.GroupBy(item => item.Owner).MaxBy(own => isOverBudget ? own.Sum(item => item.Bytes) : own.Count())!;
        return largest.MinBy(item => (item.HasDatabase, item.Lifetime, item.At))!;
    }
}
