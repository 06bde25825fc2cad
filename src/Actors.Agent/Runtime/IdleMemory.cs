namespace Actors.Agent.Runtime;

/// <summary>What the agent has of the machine's memory at a moment.</summary>
/// <param name="AllocatedBytes">All that was ever allocated.</param>
/// <param name="CommittedBytes">What the heap had at the last collection.</param>
/// <param name="DataBytes">Resident memory without code: the heap with what was allocated since, stacks, and what libraries allocated.</param>
/// <param name="CodeBytes">Pages of libraries, and code that was compiled.</param>
/// <param name="UsedBytes">What objects had of the heap after the last collection.</param>
internal readonly record struct MemorySample(long AllocatedBytes, long CommittedBytes, long DataBytes, long CodeBytes, long UsedBytes)
{
    /// <summary>Now.</summary>
    public static MemorySample Take()
    {
        var last = GC.GetGCMemoryInfo(GCKind.Any);
        var code = LibraryPages.ResidentBytes;
        return new MemorySample(GC.GetTotalAllocatedBytes(), last.TotalCommittedBytes, Environment.WorkingSet - code, code, last.HeapSizeBytes - last.FragmentedBytes);
    }
}

/// <summary>
/// When to give back what a burst of work left in memory. The collector looks at the heap when something is allocated; after a burst hardly anything is, and so
/// several times what is in use would stay taken, and so would the code that only the burst ran through. So an agent that has been idle for some looks collects the
/// heap as a whole and packs it, if it has grown by half since the last time, and lets the code go, if much of it was run through since. The first burst is
/// the start: it is over when the agent is idle for the first time, not when it is ready, for then it may have hundreds of tasks to find again.
/// </summary>
internal sealed class IdleMemory
{
    /// <summary>
    /// The most that objects may have of a heap that is packed. Everything stands still meanwhile, heartbeats too: for 0.3 s with so much, and for 7 s with 3 GiB (measured).
    /// A larger one is only collected in the background, and keeps the memory it has.
    /// </summary>
    private const long MostPackedBytes = 256L << 20;

    /// <summary>How often to look.</summary>
    public static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(2);

    /// <summary>Less garbage is not worth a collection of 0.05 s. An idle server of three with 50 nodes has so much after 20 s.</summary>
    private const long LeastGarbage = 12L << 20;

    /// <summary>The code that an idle agent needs after all is half of this.</summary>
    private const long LeastCode = 24L << 20;

    /// <summary>Who allocates less between two looks is idle: heartbeats of thousands of clients, and people who look on.</summary>
    private const long IdleBytes = 32L << 20;

    private const int IdleLooks = 3;

    private MemorySample _last;
    private MemorySample? _given;
    private long? _code;
    private int _idle;

    /// <summary>Gives back now and then until asked to stop.</summary>
    /// <param name="time">The clock of the looks.</param>
    /// <param name="stop">Ends it.</param>
    public static async Task KeepAsync(TimeProvider time, CancellationToken stop)
    {
        var memory = new IdleMemory { _last = MemorySample.Take() };
        using var timer = new PeriodicTimer(LookEvery, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false))
            {
                var now = MemorySample.Take();
                if (!memory.IsDue(now))
                    continue;

                if (!IsPacked(now))
                {
                    // Most of it may be garbage.
                    GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false, compacting: false);
                    await timer.WaitForNextTickAsync(stop).ConfigureAwait(false);
                    now = MemorySample.Take();
                }

                if (IsPacked(now))
                    GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                NativeHeap.GiveBack();
                var hasLibraryPages = memory.HasLibraryPages(now);
                if (hasLibraryPages)
                    LibraryPages.GiveBack();
                memory.GivenBack(MemorySample.Take(), hasLibraryPages);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The agent stops.
        }
    }

    /// <summary>So little is in use that the heap can be packed while nothing else runs.</summary>
    public static bool IsPacked(MemorySample now) => now.UsedBytes <= MostPackedBytes;

    /// <summary>Looks again.</summary>
    /// <returns>It is to be given back now.</returns>
    public bool IsDue(MemorySample now)
    {
        _idle = now.AllocatedBytes - _last.AllocatedBytes < IdleBytes ? _idle + 1 : 0;
        _last = now;
        return _idle >= IdleLooks && (HasGarbage(now) || HasLibraryPages(now));
    }

    /// <summary>Much more code is in memory than when it was given back.</summary>
    public bool HasLibraryPages(MemorySample now) => _code is not { } code || now.CodeBytes >= code + LeastCode;

    /// <param name="after">What the agent has now.</param>
    /// <param name="code">Code was given back too.</param>
    public void GivenBack(MemorySample after, bool code)
    {
        (_last, _given, _idle) = (after, after, 0);
        if (code)
            _code = after.CodeBytes;
    }

    private bool HasGarbage(MemorySample now) => _given is not { } given || now.DataBytes >= given.DataBytes + Math.Max(LeastGarbage, given.CommittedBytes / 2);
}
