using System.Globalization;
using Actors.Contracts.Log;
using Actors.Contracts.Operators;
using Actors.Server.Storage.Raft;
using Actors.State;
using Xunit;

namespace Actors.Server.Tests.Storage;

/// <summary>Who begins a region's replicated log, and who is added and removed later.</summary>
public sealed class RaftRulesTests
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1);

    [Fact]
    public void Three_new_servers_agree_on_the_same_list_before_any_of_them_begins()
    {
        var servers = new[] { New("a:1"), New("b:1"), New("c:1") };

        var agreed = servers.Select(s => s with { Proposal = Assert.IsType<FormationStep.Agree>(Decide(s, servers)).Proposal }).ToArray();

        Assert.Single(agreed.Select(s => s.Proposal).Distinct());
        Assert.All(agreed, s => Assert.Equal(["a:1", "b:1", "c:1"], Assert.IsType<FormationStep.Form>(Decide(s, agreed)).Members));
        Assert.IsType<FormationStep.Wait>(Decide(agreed[0], [agreed[0], agreed[1], servers[2]]));
    }

    [Theory]
    [InlineData("1 2 3", "1 2 3", false)]
    [InlineData("1", "1 2 3 4", false)]
    [InlineData("1 7", "1 2 3", false)]
    [InlineData("", "1 7", false)]
    [InlineData("1 7", "1 7 8 9", true)]
    public void A_server_has_diverged_only_if_a_majority_began_other_terms_at_its_indexes(string termsOfB, string termsOfC, bool hasDiverged)
    {
        var self = new RaftStatus("a:1", RaftRole.Follower) { Members = ["a:1", "b:1", "c:1"] };
        RaftStatus[] others = [Member("b:1", termsOfB), Member("c:1", termsOfC), Member("stranger:1", "6")];

        Assert.Equal(hasDiverged, RaftRules.HasDiverged(self, StateAfter("1 2 3"), others));

        static RaftStatus Member(string address, string terms) => new(address, RaftRole.Follower) { TermStarts = StateAfter(terms).ListTermStarts(16) };

        // Each number is the minute in which a term began.
        static RegionState StateAfter(string terms) =>
            RegionState.Empty.Apply([.. terms.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(BeginTerm)], out _);

        static LogEntry BeginTerm(string minute, int earlier)
        {
            var began = new TermStarted(earlier + 1, "server", DateTimeOffset.UnixEpoch.AddMinutes(int.Parse(minute, CultureInfo.InvariantCulture)));
            return new LogEntry((ulong)earlier + 1, TermStarted.LogPersistenceId, earlier + 1, began);
        }
    }

    [Fact]
    public void Of_the_logs_that_were_set_aside_the_latest_two_are_kept()
    {
        string[] folders = ["/d/raft", "/d/raft-left-20260103000000", "/d/raft-damaged-20260101000000", "/d/other", "/d/raft-left-20260102000000", "/d/raft-damaged-20260104000000"];

        Assert.Equal(["/d/raft-left-20260102000000", "/d/raft-damaged-20260101000000"], RaftRules.Outdated(folders));
    }

    [Fact]
    public void Only_logs_that_were_set_aside_are_deleted_whatever_the_data_folder_is_called()
    {
        string[] folders = ["/my-left-app/raft", "/my-left-app/snapshots", "/my-left-app/raft-left-20260101000000", "/my-left-app/keys", "/my-left-app/raft-left-notes"];

        Assert.Empty(RaftRules.Outdated(folders));
    }

    [Fact]
    public void A_server_has_entities_only_when_it_is_a_member_and_knows_what_the_others_have()
    {
        var behind = Member("a:1", RaftRole.Follower, "p", "a:1", "b:1") with { CommittedRow = 5 };
        var row = RaftRules.LastCommitted([behind, Member("b:1", RaftRole.Leader, "p", "a:1", "b:1") with { CommittedRow = 7 }, New("c:1") with { CommittedRow = 9 }]);

        Assert.Equal(7, row);
        Assert.False(RaftRules.Follows(behind, row));
        Assert.True(RaftRules.Follows(behind with { CommittedRow = 7 }, row));
        Assert.False(RaftRules.Follows(behind with { CommittedRow = 7, Role = RaftRole.Joining }, row));
        Assert.Equal(0, RaftRules.LastCommitted([]));
    }

    [Fact]
    public void Two_of_three_servers_wait()
    {
        var servers = new[] { New("a:1"), New("b:1") };

        Assert.Contains("2 of 3", Assert.IsType<FormationStep.Wait>(Decide(servers[0], servers)).Reason);
    }

    [Fact]
    public void A_server_that_missed_the_begin_follows_those_that_agreed_with_it()
    {
        var began = Member("a:1", RaftRole.Follower, "p", "a:1", "b:1", "c:1");

        Assert.Equal(["a:1", "b:1", "c:1"], Assert.IsType<FormationStep.Form>(Decide(New("b:1") with { Proposal = "p" }, [began])).Members);
    }

    [Fact]
    public void A_server_that_lost_its_disk_is_removed_and_then_added_but_never_votes_before()
    {
        var leader = Member("a:1", RaftRole.Leader, "p", "a:1", "b:1", "c:1");
        var wiped = New("c:1");

        Assert.IsType<FormationStep.Wait>(Decide(wiped, [leader]));
        Assert.Equal(("c:1", false), Change(Next(leader, [(wiped, TimeSpan.Zero)])));

        var without = leader with { Members = ["a:1", "b:1"] };
        Assert.IsType<FormationStep.Join>(Decide(wiped, [without]));
        Assert.Equal(("c:1", true), Change(Next(without, [(wiped with { Role = RaftRole.Joining }, Long)])));
    }

    [Fact]
    public void A_server_that_left_is_another_one_when_it_returns_even_if_nobody_heard_that_it_was_removed()
    {
        var leader = Member("a:1", RaftRole.Leader, "p", "a:1", "b:1", "c:1");
        var leaving = Member("c:1", RaftRole.Follower, "p", "a:1", "b:1", "c:1") with { Id = "old" };
        Assert.False(RaftRules.MayReturn("c:1", "old", leader.Members, [leaving]));
        Assert.False(RaftRules.MayReturn("c:1", "old", ["a:1", "b:1"], [leaving with { Role = RaftRole.Joining }]));
        Assert.False(RaftRules.MayReturn("c:1", "old", leader.Members, []));

        Assert.True(RaftRules.MayReturn("c:1", "old", ["a:1", "b:1"], []));
        Assert.True(RaftRules.MayReturn("c:1", "old", leader.Members, [New("c:1") with { Id = "new" }]));
        Assert.True(RaftRules.MayReturn("c:1", "old", ["a:1", "b:1"], [New("c:1") with { Role = RaftRole.Joining, Id = "new" }]));
    }

    [Fact]
    public void A_new_server_is_added_once_it_has_been_there_for_a_while()
    {
        var leader = Member("a:1", RaftRole.Leader, "p", "a:1", "b:1", "c:1");
        var joining = New("d:1") with { Role = RaftRole.Joining };

        Assert.Null(Next(leader, [(joining, new AutopilotConfiguration().ServerStabilizationTime / 2)]));
        Assert.Equal(("d:1", true), Change(Next(leader, [(joining, Long)])));
    }

    [Fact]
    public void Servers_whose_logs_were_damaged_never_begin_an_empty_region()
    {
        var servers = new[] { New("a:1"), New("b:1"), New("c:1") }.Select(s => s with { HasLostLog = true }).ToArray();

        Assert.All(servers, s => Assert.IsType<FormationStep.Wait>(Decide(s, servers)));
        Assert.IsType<FormationStep.Wait>(Decide(New("a:1"), servers));
    }

    [Fact]
    public void A_server_that_has_left_is_removed()
    {
        var leader = Member("a:1", RaftRole.Leader, "p", "a:1", "b:1", "c:1");

        Assert.Equal(("b:1", false), Change(Next(leader, [], "b:1")));
    }

    [Fact]
    public void A_member_that_lost_its_disk_is_removed_also_by_a_leader_that_was_added_later()
    {
        var added = Member("a:1", RaftRole.Leader, "p", "a:1", "b:1", "c:1") with { Proposal = null };

        Assert.Equal(("b:1", false), Change(Next(added, [(New("b:1"), Long)])));
        Assert.Null(Next(added with { Proposal = "p" }, [(New("b:1") with { Proposal = "p" }, Long)]));
    }

    [Fact]
    public void A_member_that_is_starting_or_cannot_use_its_disk_stays_one()
    {
        var leader = Member("a:1", RaftRole.Leader, "p", "a:1", "b:1", "c:1");
        var away = New("c:1") with { Role = RaftRole.Away };

        Assert.Null(Next(leader, [(away, Long)]));
        Assert.IsType<FormationStep.Wait>(Decide(New("b:1"), [away, New("d:1"), New("e:1")]));
    }

    [Fact]
    public void A_member_notices_that_it_was_removed_while_it_was_away()
    {
        var self = Member("c:1", RaftRole.Follower, "p", "a:1", "b:1", "c:1") with { AppliedRow = 7 };

        Assert.True(RaftRules.IsRemoved(self, [Member("a:1", RaftRole.Leader, "p", "a:1", "b:1") with { AppliedRow = 8 }]));
        Assert.False(RaftRules.IsRemoved(self, [Member("a:1", RaftRole.Leader, "p", "a:1", "b:1", "c:1") with { AppliedRow = 8 }]));
    }

    [Fact]
    public void A_new_member_is_not_misled_by_a_leader_that_does_not_know_yet_that_it_was_added()
    {
        var self = Member("c:1", RaftRole.Follower, "p", "a:1", "b:1", "c:1") with { AppliedRow = 7 };

        Assert.False(RaftRules.IsRemoved(self, [Member("a:1", RaftRole.Leader, "p", "a:1", "b:1") with { AppliedRow = 6 }]));
    }

    [Fact]
    public void A_dead_server_is_removed_once_another_has_taken_its_place()
    {
        var leader = Member("a:1", RaftRole.Leader, "p", "a:1", "b:1", "c:1");

        var replaced = leader with { Members = ["a:1", "b:1", "c:1", "d:1"] };

        Assert.Null(Silent(leader, new AutopilotConfiguration()));
        Assert.Equal(("c:1", false), Change(Silent(replaced, new AutopilotConfiguration())));
        Assert.Null(Silent(replaced, new AutopilotConfiguration { CleanupDeadServers = false }));
        Assert.Null(Silent(replaced, new AutopilotConfiguration { MinQuorum = 4 }));
        Assert.Equal(("c:1", false), Change(Silent(leader, new AutopilotConfiguration { MinQuorum = 2 })));
    }

    private static MemberChange? Silent(RaftStatus leader, AutopilotConfiguration autopilot) => RaftRules.Next(leader, [], [], silent: ["c:1"], expected: 3, autopilot);

    private static MemberChange? Next(RaftStatus leader, (RaftStatus, TimeSpan)[] others, params string[] left) =>
        RaftRules.Next(leader, others, left, silent: [], expected: 3, new AutopilotConfiguration());

    private static (string?, bool?) Change(MemberChange? change) => (change?.Address, change?.IsAdded);

    private static FormationStep Decide(RaftStatus self, IEnumerable<RaftStatus> servers) => RaftRules.Decide(self, [.. servers.Where(s => s.Address != self.Address)], expected: 3);

    private static RaftStatus New(string address) => new(address, RaftRole.New) { Id = $"disk of {address}" };

    private static RaftStatus Member(string address, RaftRole role, string proposal, params string[] members) => new(address, role) { Proposal = proposal, Members = members, Term = 1 };
}
