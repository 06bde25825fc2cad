using Actors.Testing.Faults.Consistency;

namespace Actors.Cluster.Tests;

/// <summary>The rules of the fault tests accept correct histories, and find each kind of wrong answer.</summary>
public sealed class HistoryRulesTests
{
    private static readonly RegisterAccess First = Write("a", 5, from: 0, to: 1);

    public static TheoryData<string, RegisterAccess[]> WrongHistories => new()
    {
        { "An answer is outdated", [First, Write("b", 7, 2, 3), Read("a", 5, 4, 5)] },
        { "An answer is outdated", [First, Write("b", 7, 2, 3), Write("a", 5, 4, 5)] },
        { "One index has two values", [First, Write("b", 7, 2, 5), Write("c", 7, 3, 4)] },
        { "A write took effect twice", [First, Write("b", 7, 2, 3), Read("a", 9, 4, 5)] },
        { "A write took effect twice", [First, Write("b", 0, 2, 3, Outcome.Refused), Read("b", 9, 4, 5)] },
        { "A write took effect twice", [First, Read("b", 9, 2, 3), Write("b", 9, 4, 5)] },
        { "A check-and-set replaced", [First, Write("b", 7, 2, 5) with { Expected = 5 }, Write("c", 8, 2, 5) with { Expected = 5 }] },
        { "A check-and-set was refused", [First, Write("b", 0, 2, 3, Outcome.Conflict) with { Expected = 5 }, Read("a", 5, 4, 5)] },
    };

    [Theory]
    [MemberData(nameof(WrongHistories), DisableDiscoveryEnumeration = true)]
    public void A_wrong_answer_about_a_register_is_found(string problem, RegisterAccess[] history) =>
        Assert.StartsWith(problem, Assert.Single(RegisterRules.FindProblems(history)), StringComparison.Ordinal);

    [Fact]
    public void Overlapping_requests_and_late_effects_of_unanswered_ones_are_correct() => Assert.Empty(RegisterRules.FindProblems(
    [
        First,
        Write("b", 0, 2, 3, Outcome.Unknown),
        Write("c", 7, 4, 9) with { Expected = 5 },
        Read("a", 5, 5, 6),
        Write("d", 0, 7, 8, Outcome.Conflict) with { Expected = 5 },
        Write("c", 7, 10, 11),
        Read("b", 9, 12, 13),
    ]));

    [Theory]
    [InlineData(2, 3, false, 0)]
    [InlineData(5, 3, false, 1)]
    [InlineData(5, 3, true, 0)]
    [InlineData(30, 25, false, 0)]
    public void A_lock_passes_on_only_after_its_release_or_expiry(int releasedAt, int grantedAgainAt, bool hadWrongClock, int problems)
    {
        LockGrant[] grants =
        [
            new(Between(0, 1), "a", "a", 5, TimeSpan.FromSeconds(releasedAt)),
            new(Between(1, grantedAgainAt), "b", "b", 9, TimeSpan.MaxValue),
        ];

        Assert.Equal(problems, LockRules.FindProblems(grants, (_, _) => hadWrongClock).Count());
    }

    [Fact]
    public void A_grant_must_name_the_lock_of_its_caller() =>
        Assert.Single(LockRules.FindProblems([new LockGrant(Between(0, 1), "a", "b", 5, TimeSpan.Zero)], (_, _) => false));

    [Theory]
    [InlineData(Outcome.Done, 0, false)]
    [InlineData(Outcome.Done, 1, true)]
    [InlineData(Outcome.Done, 2, false)]
    [InlineData(Outcome.Unknown, 0, true)]
    [InlineData(Outcome.Unknown, 1, true)]
    [InlineData(Outcome.Refused, 0, true)]
    [InlineData(Outcome.Refused, 1, false)]
    public void A_dispatch_runs_as_often_as_its_answer_allows(Outcome outcome, int runs, bool isCorrect) =>
        Assert.Equal(isCorrect, DispatchRules.FindProblem([Between(0, 1, outcome)], runs) is null);

    private static RegisterAccess Read(string value, ulong index, int from, int to) => new(Between(from, to), IsWrite: false, value, index);

    private static RegisterAccess Write(string value, ulong index, int from, int to, Outcome outcome = Outcome.Done) =>
        new(Between(from, to, outcome), IsWrite: true, value, index);

    private static Attempt Between(int from, int to, Outcome outcome = Outcome.Done) => new(outcome, TimeSpan.FromSeconds(from), TimeSpan.FromSeconds(to));
}
