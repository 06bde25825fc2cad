using Actors.Contracts.Allocations;
using Actors.Operations.Scaling;
using Actors.Scheduling.Tests.Support;
using CsCheck;
using static Actors.Scheduling.Tests.Scaling.Policies;

namespace Actors.Scheduling.Tests.Scaling;

/// <summary>The scaler's rules with the real reconciler, on nodes that have room for eight instances.</summary>
public class ScalingProperties
{
    private enum Happening { Load, Quiet, LoseData, FailStarts, DelayStarts, Crash, Deploy, Resubmit, ChangeLeader }

    // With the first seed, a reduction has to choose between a running instance without a verdict on its health and one that does not run.
    // With the second, it meets a stalled rollout, and failed instances whose replacements find no room.
    [Theory]
    [InlineData(null, 100)]
    [InlineData("dPT1b-JpeWI1", 1)]
    [InlineData("9KgvfK83gSg2", 1)]
    public void Counts_keep_their_limits_and_cooldowns_and_working_instances_outlast_failed_increases(string? seed, int histories) =>
        Gen.Select(Gen.Int[0, 2], Gen.Int[2, 12], Gen.Bool, Gen.Select(Gen.Enum<Happening>(), Gen.Int[0, 1500]).Array[1, 40]).Sample(
            (min, max, pausesIncreases, steps) =>
            {
                var history = new History(min, max, pausesIncreases);
                foreach (var (kind, number) in steps) history.Play(kind, number);
            },
            seed: seed,
            iter: histories);

    private sealed class History
    {
        private static readonly TimeSpan Cooldown = TimeSpan.FromMinutes(1);

        private readonly Region _region = new();
        private readonly string _text;
        private readonly GroupPolicy _policy;
        private ScalingMemory _memory = ScalingMemory.Empty;
        private DateTimeOffset _lastDoubt = Any.Now;
        private DateTimeOffset _lastIncrease;
        private DateTimeOffset _lastReduction;
        private int _release = 1;
        private double _load;

        public History(int min, int max, bool pausesIncreases)
        {
            _text = $"cooldown = \"1m\"\n{(pausesIncreases ? "cooldown_on_scale_up = \"1m\"" : "")}\n{ByRequests}";
            _policy = PolicyOf(JobWith(_text, min, max));
            _region.Add(Any.Node(1), Any.Node(2));
            Submit();
            _region.Settle();
            Assert.Equal(2, Working.Length);
        }

        private Allocation[] Working => Live(AllocationClientStatus.Running);

        public void Play(Happening kind, int number)
        {
            if (kind is Happening.Load or Happening.FailStarts or Happening.DelayStarts) _load = number;
            if (kind == Happening.Quiet) _load = 0;
            if (kind == Happening.Crash) _region.Report(AllocationClientStatus.Failed, null, [.. Working.Take(number % 3)]);
            if (kind == Happening.Deploy) _release++;
            if (kind is Happening.Deploy or Happening.Resubmit) Submit();
            if (kind == Happening.ChangeLeader) (_memory, _lastDoubt) = (ScalingMemory.Empty, _region.Now);
            for (var round = 0; round <= number % 9; round++) PlayRound(kind);
        }

        private void PlayRound(Happening kind)
        {
            _region.Now += TimeSpan.FromSeconds(10);
            _region.Settle(clients: false);
            var (working, isRollingOut) = (Working.Length, Working.Any(IsOfOtherRelease));

            Decide(hasData: kind != Happening.LoseData);
            _region.Settle(clients: false);
            if (kind == Happening.FailStarts) _region.Report(AllocationClientStatus.Failed, false, Live(AllocationClientStatus.Pending));
            _region.Settle(clients: kind is not (Happening.FailStarts or Happening.DelayStarts));

            Assert.InRange(_region.Count(), _policy.Min, _policy.Max);

            // An update without canaries stops one instance before its successor starts. So does the way back after it has failed.
            var replaced = isRollingOut || _region.Job().Job.Stable != true ? 1 : 0;
            Assert.True(Working.Length >= Math.Min(working, _region.Count()) - replaced, $"{working} worked, {Working.Length} of {_region.Count()} are left");
        }

        private void Decide(bool hasData)
        {
            var (count, now) = (_region.Count(), _region.Now);
            if (!hasData) _lastDoubt = now;
            var reading = hasData ? new Reading([_load / Math.Max(1, count)], Math.Max(1, count)) : Reading.Missing("no report");
            var input = new ScalingInput(count, [reading], _region.Job().Scalings ?? [], now) { IsIdle = hasData && _load == 0 };
            (var next, _, _memory) = ScalingRules.Decide(_policy, input, _memory);
            if (next < count)
            {
                Assert.True(now - _lastIncrease >= Cooldown, "a reduction followed an increase");
                Assert.True(now - _lastDoubt >= Cooldown, "a reduction followed missing data or a new leader");
                _lastReduction = now;
            }
            else if (next > count)
            {
                Assert.False(now - _lastReduction < _policy.CooldownOnScaleUp, "an increase followed a reduction");
                _lastIncrease = now;
            }

            if (next != count) _region.ScaleAutomatically(next);
        }

        private bool IsOfOtherRelease(Allocation allocation) =>
            !_region.State.FindJobVersion(Web, allocation.JobVersion)!.TaskGroups[0].Tasks.Equals(_region.Job().Job.TaskGroups[0].Tasks);

        private void Submit() => _region.Submit(JobWith(_text, _policy.Min, _policy.Max, release: _release));

        private Allocation[] Live(AllocationClientStatus status) => [.. _region.Live(_region.Job().Job).Where(allocation => allocation.ClientStatus == status)];
    }
}
