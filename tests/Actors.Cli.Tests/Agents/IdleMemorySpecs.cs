using Actors.Agent.Runtime;
using Actors.Machine;

namespace Actors.Cli.Tests.Agents;

/// <summary>When an agent gives back memory that it does not need any more.</summary>
public sealed class IdleMemorySpecs
{
    private const long MiB = 1L << 20;

    private const long Code = 80 * MiB;

    private readonly IdleMemory _memory = new();
    private long _allocated;

    [Fact]
    public void It_is_given_back_once_when_the_work_is_over()
    {
        GivenBack(heap: 400 * MiB);
        Assert.DoesNotContain(true, Looks(10, allocating: 500 * MiB, heap: 2_000 * MiB));

        Assert.Equal([false, false, true], Looks(3, allocating: MiB, heap: 2_000 * MiB));

        GivenBack(heap: 600 * MiB);
        Assert.DoesNotContain(true, Looks(1000, allocating: MiB, heap: 800 * MiB));
    }

    [Fact]
    public void What_the_start_left_is_given_back_when_the_agent_is_idle_for_the_first_time_however_little_it_is()
    {
        Assert.DoesNotContain(true, Looks(10, allocating: 100 * MiB, heap: 40 * MiB));

        Assert.Equal([false, false, true], Looks(3, allocating: MiB, heap: 40 * MiB));
    }

    [Fact]
    public void It_is_given_back_again_after_the_heap_grew_by_half()
    {
        GivenBack(heap: 600 * MiB);

        Assert.DoesNotContain(true, Looks(10, allocating: MiB, heap: 899 * MiB));
        Assert.Contains(true, Looks(3, allocating: MiB, heap: 901 * MiB));
    }

    [Fact]
    public void A_small_growth_is_not_worth_it()
    {
        GivenBack(heap: 20 * MiB);

        Assert.DoesNotContain(true, Looks(10, allocating: MiB, heap: 59 * MiB));
        Assert.Contains(true, Looks(3, allocating: MiB, heap: 60 * MiB));
    }

    [Theory]
    [InlineData(127, false)]
    [InlineData(128, true)]
    public void A_server_is_paused_only_for_what_a_burst_has_left(int growth, bool isPaused)
    {
        GivenBack(heap: 20 * MiB);

        var due = Enumerable.Range(0, 10).Select(_ => _memory.Decide(Sample((20 + growth) * MiB, Code), logIndex: 7));

        Assert.Equal(isPaused, due.Contains(Tidying.WholeHeap));
    }

    [Theory]
    [InlineData(15, false)]
    [InlineData(16, true)]
    public void On_a_small_machine_less_growth_is_worth_the_pause(int growth, bool isPaused)
    {
        var memory = new IdleMemory(isSmallMachine: true);
        memory.Record(Tidying.WholeHeap | Tidying.Code, Sample(20 * MiB, Code));

        var due = Enumerable.Range(0, 10).Select(_ => memory.Decide(Sample((20 + growth) * MiB, Code), logIndex: 7));

        Assert.Equal(isPaused, due.Contains(Tidying.WholeHeap));
    }

    [Fact]
    public void The_garbage_of_a_resting_agent_needs_only_short_collections()
    {
        GivenBack(heap: 20 * MiB);

        Assert.Equal([.. new Tidying[7], Tidying.YoungObjects], Decide(8, allocating: MiB, heap: 28 * MiB));

        _memory.Record(Tidying.YoungObjects, Sample(28 * MiB, Code));
        Assert.Equal(new Tidying[7], Decide(7, allocating: MiB, heap: 28 * MiB));
    }

    [Fact]
    public void A_server_whose_log_grows_is_not_paused_however_slowly_it_allocates() =>
        Assert.All(Enumerable.Range(1, 20), index => Assert.Equal(Tidying.None, _memory.Decide(Sample(200 * MiB, Code), (ulong)index)));

    [Fact]
    public void Code_that_only_the_work_needed_is_given_back_without_a_collection()
    {
        GivenBack(heap: 20 * MiB);
        Assert.Equal(new Tidying[5], Decide(5, allocating: MiB, heap: 20 * MiB, code: Code + (23 * MiB)));

        Assert.Equal([Tidying.Code], Decide(1, allocating: MiB, heap: 20 * MiB, code: Code + (24 * MiB)));
    }

    [Fact]
    public void Code_that_is_needed_again_stays_when_garbage_is_collected()
    {
        GivenBack(heap: 20 * MiB);
        Assert.Equal(Tidying.WholeHeap, Decide(3, allocating: MiB, heap: 60 * MiB, code: Code + (12 * MiB))[^1]);

        // What it is compared with is what it was when code was given back last.
        _memory.Record(Tidying.WholeHeap, Sample(20 * MiB, Code + (12 * MiB)));
        Assert.Equal(Tidying.Code, Decide(3, allocating: 0, heap: 20 * MiB, code: Code + (24 * MiB))[^1]);
    }

    [Fact]
    public void While_there_is_work_it_is_left_alone() =>
        Assert.DoesNotContain(true, Enumerable.Range(0, 20).SelectMany(_ => Looks(2, allocating: MiB, heap: 2_000 * MiB).Concat(Looks(1, allocating: 100 * MiB, heap: 2_000 * MiB))));

    [Fact]
    public void Only_a_heap_with_little_in_use_is_packed_because_heartbeats_wait_meanwhile()
    {
        Assert.True(IdleMemory.IsPacked(new MemorySample(0, 1_000 * MiB, 1_000 * MiB, Code, UsedBytes: 200 * MiB)));
        Assert.False(IdleMemory.IsPacked(new MemorySample(0, 1_000 * MiB, 1_000 * MiB, Code, UsedBytes: 900 * MiB)));
    }

    [Fact]
    public void On_a_busy_machine_the_whole_heap_waits_unless_it_has_grown_very_much()
    {
        GivenBack(heap: 20 * MiB);
        Decide(8, allocating: MiB, heap: 20 * MiB);

        Assert.Equal(Tidying.YoungObjects, _memory.Decide(Sample(250 * MiB, Code), 0, isMachineBusy: true));
        Assert.Equal([false, false, true], Looks(3, allocating: MiB, heap: 250 * MiB));
        Assert.Equal(Tidying.WholeHeap, _memory.Decide(Sample(276 * MiB, Code), 0, isMachineBusy: true));
    }

    [Theory]
    [InlineData(0, 0, false)]
    [InlineData(1, 60, false)]
    [InlineData(2, 40, true)]
    [InlineData(16, 10, true)]
    [InlineData(16, 20, false)]
    public void A_machine_is_busy_when_it_has_no_cores_to_spare(int cores, int idlePercent, bool isBusy) => Assert.Equal(
        isBusy,
        IdleMemory.IsBusy(new CoreTimes[cores], [.. Enumerable.Repeat(new CoreTimes("cpu", 100 - idlePercent, 0, idlePercent, 100), cores)]));

    private void GivenBack(long heap) => _memory.Record(Tidying.WholeHeap | Tidying.Code, Sample(heap, Code));

    private List<bool> Looks(int count, long allocating, long heap) => Decide(count, allocating, heap).ConvertAll(due => due.HasFlag(Tidying.WholeHeap));

    private List<Tidying> Decide(int count, long allocating, long heap, long code = Code) =>
        [.. Enumerable.Range(0, count).Select(_ =>
        {
            _allocated += allocating;
            return _memory.Decide(Sample(heap, code), logIndex: 0);
        })];

    private MemorySample Sample(long heap, long code) => new(_allocated, heap, heap, code, heap);
}
