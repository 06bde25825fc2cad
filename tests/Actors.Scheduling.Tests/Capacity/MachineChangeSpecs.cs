using Actors.Contracts;
using Actors.Contracts.Log;
using Actors.Contracts.Nodes;
using Actors.Operations.Capacity;
using Actors.Scheduling.Tests.Support;
using Actors.State;
using Actors.State.Nodes;

namespace Actors.Scheduling.Tests.Capacity;

public class MachineChangeSpecs
{
    private static readonly PoolLimits Limits = new() { Max = 4, ChangesPerHour = 2 };
    private static readonly Node Worker = Any.Node(1) with { Meta = new Dictionary<string, string> { ["instance_id"] = "i-1" } };
    private static readonly PoolAdvice Lacking = new("default", Nodes: 1) { Missing = 5, Reason = "work waits" };
    private static readonly PoolAdvice Sparing = new("default", Nodes: 1) { Spare = [new SpareNode(Worker, [], "it is empty")] };

    private readonly Region _region = new();
    private readonly List<MachineChange> _calls = [];
    private PoolLedger _ledger = PoolLedger.Empty;

    public MachineChangeSpecs() => _region.Add(Worker);

    private Node? Current => _region.State.FindNode(Worker.Id);

    private CommandContext Command => new(Guid.NewGuid().ToString(), _region.Now.AddMinutes(1));

    [Fact]
    public void An_addition_stops_at_the_maximum_and_is_not_asked_for_twice()
    {
        Begin(Lacking);
        Continue();
        Assert.Equal((3, 4), (_calls.Single().Count, _calls.Single().Size));
        Assert.False(IsDue(Lacking));

        _region.Add(Any.Node(2), Any.Node(3), Any.Node(4));
        Continue();
        Assert.Equal(["Adding 3 nodes because work waits.", "3 nodes joined."], _ledger.Notes.Select(note => note.Text));
        Assert.False(IsDue(Lacking with { Nodes = 4 }));
    }

    [Fact]
    public void Machines_that_never_join_meet_the_hourly_limit_and_then_stop_the_pool()
    {
        foreach (var (minutes, isDue) in ((int, bool)[])[(16, true), (16, false), (30, true), (600, false)])
        {
            if (IsDue(Lacking)) Begin(Lacking);
            Continue();
            _region.Now = _region.Now.AddMinutes(minutes);
            Continue();
            Assert.Equal(isDue, IsDue(Lacking));
        }

        Assert.Equal(3, _calls.Count);
        _ledger = _ledger.Resume(_region.Now);
        Assert.True(IsDue(Lacking));
    }

    [Fact]
    public void A_node_is_drained_then_removed_and_purged_only_when_it_is_down()
    {
        Begin(Sparing);
        Continue();
        Assert.Equal(("i-1", DrainStatus.Complete), (_calls.Single().Machine!.InstanceId, Current!.LastDrain!.Status));
        Assert.True(IsDue(Lacking));

        _region.Set(Worker, NodeStatus.Down);
        Continue();
        Assert.Null(Current);
        Assert.Empty(_ledger.Pending);
    }

    [Fact]
    public void A_removal_that_fails_three_times_with_one_key_makes_the_node_eligible_again()
    {
        Begin(Sparing);
        Continue(fails: true);

        Assert.Equal(3, _calls.GroupBy(call => call.Key).Single().Count());
        Assert.True(Current!.AcceptsAllocations && _ledger.IsStopped());
    }

    [Fact]
    public void A_node_whose_work_finds_no_room_is_not_removed()
    {
        var job = _region.Register(Any.Job());
        _region.Settle();
        Begin(Sparing with { Spare = [Sparing.Spare[0] with { Jobs = [Any.IdOf(job)] }] });
        Continue();

        Assert.Empty(_calls);
        Assert.Equal("n1 stays, because its work found no room.", _ledger.Notes[^1].Text);
        Assert.Single(_region.Live(job));
    }

    [Fact]
    public void A_node_that_a_person_has_made_ineligible_is_left_alone()
    {
        Begin(Sparing);
        Send(new SetNodeEligibility(Command, Worker.Id, NodeEligibility.Ineligible));
        Continue();

        Assert.Equal((0, 0, NodeEligibility.Ineligible), (_calls.Count, _ledger.Pending.Count, Current!.Eligibility));
    }

    [Theory]
    [InlineData(2, "i-1", "has 2 machines and must have 2 now")]
    [InlineData(0, "i-2", "protects the superfluous nodes, or does not have them")]
    public void What_the_cloud_would_refuse_is_not_begun_and_noted_once(int min, string removable, string reason)
    {
        var group = new MachineGroup("workers", Size: 2, min, Max: 9, new HashSet<string> { removable });
        Begin(Sparing, group);
        Begin(Sparing, group);

        Assert.Empty(_ledger.Pending);
        Assert.Equal($"No node is removed, because group workers {reason}.", _ledger.Notes.Single().Text);
    }

    private bool IsDue(PoolAdvice advice) => MachineRules.IsDue(advice, Limits, _ledger, _region.Now);

    private void Begin(PoolAdvice advice, MachineGroup? group = null) =>
        _ledger = MachineRules.Begin(_region.State, advice, Limits, _ledger, group, new DecisionContext(_region.Now, Guid.NewGuid));

    private void Continue(bool fails = false)
    {
        while (_ledger.Pending is [var change] && new ChangeRules(_region.State, new PoolFacts("default", Limits), _ledger, Command, _region.Now).Next(change) is { } step)
        {
            switch (step)
            {
                case StoreLedger store:
                    _ledger = store.Ledger;
                    break;
                case SendToNode send:
                    Send(send.Command);
                    Send(new ContinueDrain(Command, Worker.Id));
                    break;
                default:
                    _calls.Add(change);
                    _ledger = fails ? _ledger.Fail("no", _region.Now) : _ledger.Accept(change, _region.Now);
                    break;
            }
        }
    }

    private void Send(INodeCommand command)
    {
        var decision = NodeDecisions.Decide(_region.State.FindNodeRecord(Worker.Id), _region.State, command, new DecisionContext(_region.Now, Guid.NewGuid));
        foreach (var happened in decision.Events) _region.Append(PersistenceIds.Of(Worker.Id), happened);
        _region.Settle();
    }
}
