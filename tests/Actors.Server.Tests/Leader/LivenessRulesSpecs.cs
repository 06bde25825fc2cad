using Actors.Server.Link;
using Actors.Contracts;
using Actors.Server.Hosting;
using Actors.Server.Leader;
using CsCheck;
using Xunit;

namespace Actors.Server.Tests.Leader;

public sealed class LivenessRulesSpecs
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly DateTimeOffset Begin = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly ServerOptions Options = new() { DataDir = "unused" };
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AllowedSilence = HeartbeatTtl.AllowedSilence(Ttl, 1, Options);

    [Fact]
    public void A_node_that_was_heard_is_dead_after_its_time_and_the_grace_and_not_before()
    {
        var rules = NewRules();
        var node = NewNode();
        rules.Heard(node, Ttl, Begin);

        Assert.Empty(SweepUntil(rules, Begin, Begin + AllowedSilence - Second));
        Assert.Equal([node], SweepUntil(rules, Begin + AllowedSilence - Second, Begin + AllowedSilence));
    }

    [Fact]
    public void A_new_leader_gives_the_nodes_it_finds_alive_the_time_of_a_failover()
    {
        var rules = NewRules();
        var node = NewNode();
        rules.Watch(node, Begin, reloaded: true);

        Assert.Empty(SweepUntil(rules, Begin, Begin + Options.FailoverHeartbeatTtl - Second));
        Assert.Equal([node], SweepUntil(rules, Begin + Options.FailoverHeartbeatTtl - Second, Begin + Options.FailoverHeartbeatTtl));
    }

    [Fact]
    public void A_node_that_does_not_connect_to_a_new_leader_is_unheard_long_before_it_is_dead()
    {
        var rules = NewRules();
        var (silent, alive) = (NewNode(), NewNode());
        rules.Watch(silent, Begin, reloaded: true);
        rules.Watch(alive, Begin, reloaded: true);
        rules.Heard(alive, Ttl, Begin + Ttl);

        Assert.Empty(rules.TakeUnheard(Begin + (24 * Second)));
        Assert.Equal([silent], rules.TakeUnheard(Begin + (25 * Second)));
        Assert.Empty(rules.TakeUnheard(Begin + (26 * Second)));
        Assert.DoesNotContain(silent, SweepUntil(rules, Begin, Begin + Options.FailoverHeartbeatTtl - Second));
    }

    [Fact]
    public void The_first_heartbeat_after_a_failover_ends_its_grace()
    {
        var rules = NewRules();
        var node = NewNode();
        rules.Watch(node, Begin, reloaded: true);
        rules.Heard(node, Ttl, Begin + Second);

        Assert.Equal([node], SweepUntil(rules, Begin, Begin + Second + AllowedSilence));
    }

    [Fact]
    public void A_server_that_stood_still_itself_judges_nobody_before_the_lost_time_has_passed_again()
    {
        var rules = NewRules();
        var node = NewNode();
        rules.Heard(node, Ttl, Begin);
        SweepUntil(rules, Begin, Begin + Second);
        var awake = Begin + TimeSpan.FromMinutes(2);

        Assert.Empty(rules.Sweep(awake, Second).Down);
        Assert.Empty(SweepUntil(rules, awake, awake + AllowedSilence - (2 * Second)));
        Assert.Equal([node], SweepUntil(rules, awake + AllowedSilence - (2 * Second), awake + AllowedSilence));
    }

    [Fact]
    public void Many_silent_nodes_at_once_must_stay_silent_for_another_grace()
    {
        var rules = NewRules();
        var nodes = Enumerable.Range(0, 20).Select(_ => NewNode()).ToList();
        foreach (var node in nodes)
            rules.Heard(node, Ttl, Begin);
        var due = Begin + AllowedSilence;

        Assert.Empty(SweepUntil(rules, Begin, due));
        Assert.Equal(20, rules.Sweep(due, TimeSpan.Zero).HeldBack);
        foreach (var back in nodes.Take(17))
            rules.Heard(back, Ttl, due + Second);
        Assert.Equal(nodes.Skip(17).Order(), SweepUntil(rules, due, due + Options.HeartbeatGrace).Order());
    }

    [Fact]
    public void However_many_nodes_are_silent_only_a_small_share_is_marked_down_per_minute()
    {
        Gen.Select(Gen.Int[1, 400], Gen.Int[1, 400], Gen.Int[0, 200]).Sample((count, silent, spread) =>
        {
            var rules = NewRules();
            var nodes = Enumerable.Range(0, count).Select(_ => NewNode()).ToList();
            for (var i = 0; i < count; i++)
                rules.Heard(nodes[i], Ttl, Begin + TimeSpan.FromSeconds(i * spread / (double)count));
            var quiet = nodes.Take(silent).ToHashSet();
            var marked = new List<DateTimeOffset>();
            for (var now = Begin + Second; now < Begin + TimeSpan.FromMinutes(10); now += Second)
            {
                foreach (var node in nodes.Where(n => !quiet.Contains(n)))
                    rules.Heard(node, Ttl, now);
                foreach (var node in rules.Sweep(now, Second).Down)
                {
                    Assert.Contains(node, quiet);
                    marked.Add(now);
                    rules.Forget(node);
                }
            }

            for (var i = 0; i < marked.Count; i++)
                Assert.InRange(marked.Skip(i).TakeWhile(at => at < marked[i] + TimeSpan.FromMinutes(1)).Count(), 1, Math.Max(3, count / 10));
        }, iter: 30);
    }

    [Fact]
    public void A_node_that_is_heard_in_time_never_dies_and_one_that_stays_silent_always_does()
    {
        Gen.Select(Gen.Int[1, 40], Gen.Int[0, 39]).Sample((count, silent) =>
        {
            var rules = NewRules();
            var nodes = Enumerable.Range(0, count).Select(_ => NewNode()).ToList();
            var quiet = nodes.Take(Math.Min(silent, count)).ToHashSet();
            foreach (var node in nodes)
                rules.Heard(node, Ttl, Begin);
            var dead = new HashSet<NodeId>();
            for (var now = Begin + Second; now < Begin + TimeSpan.FromMinutes(16); now += Second)
            {
                if ((now - Begin).TotalSeconds % 8 == 0)
                {
                    foreach (var node in nodes.Where(n => !quiet.Contains(n)))
                        rules.Heard(node, Ttl, now);
                }

                foreach (var node in rules.Sweep(now, Second).Down)
                {
                    dead.Add(node);
                    rules.Forget(node);
                }
            }

            return dead.SetEquals(quiet);
        });
    }

    [Fact]
    public void After_a_cold_start_every_node_has_the_failover_grace_from_when_clients_can_connect()
    {
        var rules = new LivenessRules(Options, Begin);
        var (first, later, last) = (NewNode(), NewNode(), NewNode());
        rules.Watch(first, Begin, reloaded: true);

        // The log is still being read: its nodes come in updates like any other.
        rules.Watch(later, Begin + Second, reloaded: false);
        var reachable = Begin + TimeSpan.FromMinutes(7);
        Assert.Empty(SweepUntil(rules, Begin, reachable));
        rules.Reachable(reachable);
        rules.Watch(last, reachable + Second, reloaded: false);

        Assert.Empty(SweepUntil(rules, reachable, reachable + Options.FailoverHeartbeatTtl - Second));
        Assert.Equal(
            new[] { first, later, last }.Order(),
            SweepUntil(rules, reachable + Options.FailoverHeartbeatTtl - Second, reachable + Options.FailoverHeartbeatTtl + Second).Order());
    }

    [Fact]
    public void A_client_that_registered_early_is_judged_by_the_ttl_that_it_would_be_given_now()
    {
        var rules = NewRules();
        var early = NewNode();
        rules.Heard(early, Ttl, Begin);
        var others = Enumerable.Range(0, 5000).Select(_ => NewNode()).ToList();
        foreach (var other in others)
            rules.Heard(other, TimeSpan.FromSeconds(200), Begin);

        Assert.Empty(SweepUntil(rules, Begin, Begin + HeartbeatTtl.For(5000, Options, 0)));
    }

    [Fact]
    public void A_client_that_is_paused_for_20_s_between_two_heartbeats_stays_alive()
    {
        var rules = NewRules();
        var node = NewNode();
        var ttl = HeartbeatTtl.For(1, Options, 0.99);
        rules.Heard(node, ttl, Begin);

        Assert.Empty(SweepUntil(rules, Begin, Begin + (ttl / 2) + TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public void The_time_for_the_next_heartbeat_grows_with_the_number_of_clients()
    {
        Assert.Equal(TimeSpan.FromSeconds(10), HeartbeatTtl.For(3, Options, 0));
        Assert.Equal(TimeSpan.FromSeconds(15), HeartbeatTtl.For(3, Options, 0.5));
        Assert.Equal(TimeSpan.FromSeconds(200), HeartbeatTtl.For(10_000, Options, 0));
    }

    private static List<NodeId> SweepUntil(LivenessRules rules, DateTimeOffset from, DateTimeOffset to)
    {
        var dead = new List<NodeId>();
        for (var now = from + Second; now <= to; now += Second)
            dead.AddRange(rules.Sweep(now, Second).Down);
        return [.. dead.Distinct()];
    }

    private static NodeId NewNode() => new(Guid.NewGuid());

    private static LivenessRules NewRules()
    {
        var rules = new LivenessRules(Options, Begin);
        rules.Reachable(Begin);
        return rules;
    }
}
