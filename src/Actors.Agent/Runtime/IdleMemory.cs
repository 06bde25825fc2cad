using Actors.Machine;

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

[Flags]
internal enum Tidying
{
    None = 0,
    YoungObjects = 1,
    WholeHeap = 2,
    Code = 4,
}

/// <summary>
/// Returns the memory that a burst of work has left. The runtime collects only when something is allocated, so a resting agent would keep it.
/// Compacting the whole heap pauses the agent, so that is done only at rest: after the start, and when the heap has grown much.
/// It takes longer on a busy machine, so there it waits, unless much memory is at stake.
/// </summary>
internal sealed class IdleMemory(bool isSmallMachine = false)
{
    /// <summary>
    /// The most that objects may have of a heap that is packed. Everything stands still meanwhile, heartbeats too: for 0.3 s with so much, and for 7 s with 3 GiB (measured).
    /// A larger one is only collected in the background, and keeps the memory it has.
    /// </summary>
    private const long MostPackedBytes = 256L << 20;

    /// <summary>How often to look.</summary>
    public static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(2);

    /// <summary>Less growth is not worth a collection of the whole heap.</summary>
    private const long LeastGarbage = 40L << 20;

    /// <summary>Even a small server stands still for 35 to 60 ms, and a few deployments let it grow by 40 MiB. Only a burst must lead to that pause.</summary>
    private const long LeastGarbageOfServer = 128L << 20;

    /// <summary>On a small machine, the memory is worth the pause.</summary>
    private const long LeastGarbageOnSmallMachine = 16L << 20;

    /// <summary>So much growth is collected however busy the machine is.</summary>
    private const long UrgentGarbage = 256L << 20;

    /// <summary>Without a short collection after this much, the garbage of heartbeats would make the heap grow.</summary>
    private const long LeastYoungGarbage = 8L << 20;

    /// <summary>The code that an idle agent needs after all is half of this.</summary>
    private const long LeastCode = 24L << 20;

    /// <summary>An agent that allocates more between two samples is busy. Heartbeats of thousands of clients allocate less.</summary>
    private const long IdleBytes = 32L << 20;

    private const int IdleLooks = 3;

    private MemorySample _last;
    private MemorySample? _given;
    private long? _code;
    private ulong _logIndex;
    private long _youngSince;
    private int _idle;
    private int _machineIdle;

    /// <summary>Gives back now and then until asked to stop.</summary>
    /// <param name="logIndex">Reads the index of the region's log, or 0 on a client. It shows that a server works, however slowly it allocates.</param>
    public static async Task KeepAsync(Func<ulong> logIndex, TimeProvider time, CancellationToken stop)
    {
        var memory = new IdleMemory(MachineSize.Current.IsSmall) { _last = MemorySample.Take() };
        var cores = ThisMachine.Facts.ReadCores();
        using var timer = new PeriodicTimer(LookEvery, time);
        while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false))
        {
            var now = MemorySample.Take();
            (var earlier, cores) = (cores, ThisMachine.Facts.ReadCores());
            var due = memory.Decide(now, logIndex(), IsBusy(earlier, cores));
            if (due.HasFlag(Tidying.YoungObjects))
                GC.Collect(1, GCCollectionMode.Forced, blocking: true, compacting: true);
            if (due.HasFlag(Tidying.WholeHeap))
                await CollectAllAsync(now, timer, stop).ConfigureAwait(false);
            if (due.HasFlag(Tidying.Code))
                LibraryPages.GiveBack();
            if (due != Tidying.None)
                memory.Record(due, MemorySample.Take());
        }
    }

    /// <summary>So little is in use that the heap can be packed while nothing else runs.</summary>
    public static bool IsPacked(MemorySample now) => now.UsedBytes <= MostPackedBytes;

    public Tidying Decide(MemorySample now, ulong logIndex, bool isMachineBusy = false)
    {
        var isResting = logIndex == _logIndex && now.AllocatedBytes - _last.AllocatedBytes < IdleBytes;
        (_last, _logIndex, _idle) = (now, logIndex, isResting ? _idle + 1 : 0);
        _machineIdle = isMachineBusy ? 0 : _machineIdle + 1;
        if (_idle < IdleLooks)
            return Tidying.None;

        var young = IsPacked(now) && now.AllocatedBytes - _youngSince >= LeastYoungGarbage ? Tidying.YoungObjects : Tidying.None;
        if (_machineIdle < IdleLooks && now.DataBytes < (_given?.DataBytes ?? 0) + UrgentGarbage)
            return young;

        var code = _code is null || now.CodeBytes >= _code + LeastCode ? Tidying.Code : Tidying.None;
        return code | (HasGarbage(now) ? Tidying.WholeHeap : young);
    }

    /// <summary>Whether less than half of the processor time between two readings was idle, and also less than two cores.</summary>
    public static bool IsBusy(IReadOnlyList<CoreTimes> before, IReadOnlyList<CoreTimes> after)
    {
        var idleCores = before.Zip(after, (first, last) => (double)(last.Idle - first.Idle) / Math.Max(last.Total - first.Total, 1)).Sum();
        return idleCores < Math.Min(after.Count / 2.0, 2);
    }

    public void Record(Tidying done, MemorySample after)
    {
        (_last, _idle) = (after, 0);
        if (done.HasFlag(Tidying.WholeHeap))
            _given = after;
        if (done.HasFlag(Tidying.Code))
            _code = after.CodeBytes;
        if (done != Tidying.Code)
            _youngSince = after.AllocatedBytes;
    }

    private static async Task CollectAllAsync(MemorySample now, PeriodicTimer timer, CancellationToken stop)
    {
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
    }

    private bool HasGarbage(MemorySample now)
    {
        var least = _logIndex > 0 ? LeastGarbageOfServer : LeastGarbage;
        if (isSmallMachine) least = LeastGarbageOnSmallMachine;
        return _given is not { } given || now.DataBytes >= given.DataBytes + Math.Max(least, given.CommittedBytes / 2);
    }
}
