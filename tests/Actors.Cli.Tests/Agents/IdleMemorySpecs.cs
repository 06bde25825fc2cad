using Actors.Agent.Runtime;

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

        Assert.DoesNotContain(true, Looks(10, allocating: MiB, heap: 31 * MiB));
        Assert.Contains(true, Looks(3, allocating: MiB, heap: 32 * MiB));
    }

    [Fact]
    public void Code_that_only_the_work_needed_is_given_back_too()
    {
        GivenBack(heap: 20 * MiB);
        Assert.DoesNotContain(true, Looks(5, allocating: MiB, heap: 20 * MiB, code: Code + (23 * MiB)));

        Assert.Contains(true, Looks(1, allocating: MiB, heap: 20 * MiB, code: Code + (24 * MiB)));
        Assert.True(_memory.HasLibraryPages(Sample(20 * MiB, Code + (24 * MiB))));
    }

    [Fact]
    public void Code_that_is_needed_again_stays_when_garbage_is_collected()
    {
        GivenBack(heap: 20 * MiB);
        Assert.Contains(true, Looks(3, allocating: MiB, heap: 32 * MiB, code: Code + (12 * MiB)));
        Assert.False(_memory.HasLibraryPages(Sample(32 * MiB, Code + (12 * MiB))));

        // What it is compared with is what it was when code was given back last.
        _memory.GivenBack(Sample(20 * MiB, Code + (12 * MiB)), code: false);
        Assert.Contains(true, Looks(3, allocating: 0, heap: 20 * MiB, code: Code + (24 * MiB)));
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

    private void GivenBack(long heap) => _memory.GivenBack(Sample(heap, Code), code: true);

    private List<bool> Looks(int count, long allocating, long heap, long code = Code) =>
        [.. Enumerable.Range(0, count).Select(_ =>
        {
            _allocated += allocating;
            return _memory.IsDue(Sample(heap, code));
        })];

    private MemorySample Sample(long heap, long code) => new(_allocated, heap, heap, code, heap);
}
