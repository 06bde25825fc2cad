using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Contracts.Operators;
using Actors.State;

namespace Actors.Server.Storage.Raft;

/// <summary>How a server that has nothing stored gets into its region's replicated log.</summary>
internal abstract record FormationStep
{
    /// <summary>The region begins with these members.</summary>
    internal sealed record Form(IReadOnlyList<string> Members) : FormationStep;

    /// <summary>Agree to these members, and tell the others.</summary>
    internal sealed record Agree(string Proposal) : FormationStep;

    /// <summary>The region is there already: start without members, and let the leader add this server.</summary>
    internal sealed record Join : FormationStep;

    /// <param name="Reason">What is missing, for the log.</param>
    internal sealed record Wait(string Reason) : FormationStep;
}

/// <summary>A change of the members, one at a time.</summary>
/// <param name="IsAdded">Added, or removed.</param>
/// <param name="Reason">For the log.</param>
internal sealed record MemberChange(string Address, bool IsAdded, string Reason);

/// <summary>
/// Who belongs to the replicated log. A region begins once all of its first servers have agreed, durably, to the same list: so no two lists can each find a majority.
/// Who comes later, or has lost its disk and with it the memory of its votes, is added by the leader.
/// </summary>
internal static partial class RaftRules
{
    /// <summary>How many logs are kept that were set aside. Each is a copy of the region's; without a limit they filled the disk of a server that had left 23 times.</summary>
    private const int KeptAside = 2;

    /// <summary>Decides for a server that is <see cref="RaftRole.New"/>.</summary>
    /// <param name="others">The other servers, as they answered a moment ago.</param>
    /// <param name="expected">How many servers begin the region.</param>
    public static FormationStep Decide(RaftStatus self, IReadOnlyCollection<RaftStatus> others, int expected)
    {
        var formed = others.Where(o => o.Role is RaftRole.Follower or RaftRole.Leader or RaftRole.Away).ToList();
        var leader = formed.Where(o => o.Role == RaftRole.Leader).MaxBy(o => o.Term);
        if (leader is not null && !leader.Members.Contains(self.Address))
            return new FormationStep.Join();
        if (self.Proposal is not null && formed.Find(o => o.Proposal == self.Proposal && o.Members.Contains(self.Address)) is { Members: var members })
            return new FormationStep.Form(members);
        if (formed.Count > 0)
            return new FormationStep.Wait(leader is null ? "the region's leader, which adds this server" : "the leader to remove the former server of this address, whose data is gone");

        if (self.HasLostLog)
            return new FormationStep.Wait("the servers that still have the region's log; its own was damaged");

        var fresh = others.Where(o => o is { Role: RaftRole.New, HasLostLog: false }).Append(self).OrderBy(o => o.Address, StringComparer.Ordinal).Take(expected).ToList();
        if (fresh.Count < expected)
            return new FormationStep.Wait($"all of its first servers: {fresh.Count} of {expected} are there");
        if (!fresh.Contains(self))
            return new FormationStep.Wait($"{string.Join(", ", fresh.Select(f => f.Address))} to begin the region");

        var proposal = Name(fresh);
        if (self.Proposal != proposal)
            return new FormationStep.Agree(proposal);
        return fresh.All(f => f.Proposal == proposal)
            ? new FormationStep.Form([.. fresh.Select(f => f.Address)])
            : new FormationStep.Wait("the others to agree on the first servers");
    }

    /// <summary>The next change that the leader makes; null: none is due.</summary>
    /// <param name="leader">The leader's own status.</param>
    /// <param name="others">The other servers, and for how long each has been there.</param>
    /// <param name="left">The addresses of those that have left for good.</param>
    /// <param name="silent">The addresses of members that have not been heard for <see cref="AutopilotConfiguration.ServerStabilizationTime"/>.</param>
    /// <param name="expected">How many servers the region is meant to have.</param>
    /// <param name="autopilot">The operator's choices. A new server must have been there for some time before it is added: one that comes and goes would only slow the others.</param>
    public static MemberChange? Next(
        RaftStatus leader, IReadOnlyCollection<(RaftStatus Server, TimeSpan Since)> others, IReadOnlyCollection<string> left, IReadOnlyCollection<string> silent, int expected, AutopilotConfiguration autopilot)
    {
        if (leader.Members.FirstOrDefault(left.Contains) is { } gone)
            return new MemberChange(gone, IsAdded: false, "it has left the region");

        // A dead server only makes the majority harder to reach, once another one has taken its place.
        var least = autopilot.MinQuorum > 0 ? (int)Math.Min(autopilot.MinQuorum, int.MaxValue) : expected;
        if (autopilot.CleanupDeadServers && leader.Members.Count > least && leader.Members.FirstOrDefault(silent.Contains) is { } dead)
            return new MemberChange(dead, IsAdded: false, "it does not answer, and there are enough others");

        foreach (var (server, since) in others)
        {
            var isMember = leader.Members.Contains(server.Address);

            // Until it is removed, its empty disk would count as one that has all that was stored there before. Only a first member that is about to begin has
            // agreed to what the leader has; a leader that was added later has agreed to nothing.
            if (isMember && server.Role == RaftRole.New && (server.Proposal is null || server.Proposal != leader.Proposal))
                return new MemberChange(server.Address, IsAdded: false, "its data is gone");
            if (!isMember && server.Role == RaftRole.Joining && since >= autopilot.ServerStabilizationTime && !left.Contains(server.Address))
                return new MemberChange(server.Address, IsAdded: true, "it is new");
        }

        return null;
    }

    /// <summary>Whether a server that has left no longer keeps others from its address: it is gone and no member, or a new one stands there.</summary>
    /// <param name="id">Of the one that has left.</param>
    /// <param name="members">The addresses of the members.</param>
    public static bool MayReturn(string address, string id, IReadOnlyCollection<string> members, IReadOnlyCollection<RaftStatus> others) =>
        others.FirstOrDefault(o => o.Address == address) is { } present
            ? present.Role is RaftRole.New or RaftRole.Joining && present.Id != id
            : !members.Contains(address);

    /// <summary>Of the folders of a server, those with logs that were set aside and are no longer needed.</summary>
    public static IEnumerable<string> Outdated(IEnumerable<string> folders) => folders
        .Where(f => AsideName().IsMatch(Path.GetFileName(f)))
        .OrderByDescending(f => f[(f.LastIndexOf('-') + 1)..], StringComparer.Ordinal)
        .Skip(KeptAside);

    /// <summary>The last entry that some server knows to be on a majority.</summary>
    public static long LastCommitted(IEnumerable<RaftStatus> servers) => servers.Where(s => s.Role is RaftRole.Follower or RaftRole.Leader).Select(s => s.CommittedRow).DefaultIfEmpty().Max();

    /// <summary>Whether a server can have jobs, nodes and evaluations: it gets what is stored, up to a certain entry at least.</summary>
    public static bool Follows(RaftStatus self, long row) => self.Role is RaftRole.Follower or RaftRole.Leader && self.CommittedRow >= row;

    /// <summary>
    /// This server was removed while it was away: it still takes itself for a member, and the others don't answer it. A leader that has not applied what this server has
    /// may not know yet that it has added it: on a busy machine, that took 5 s, and the new server stopped.
    /// </summary>
    public static bool IsRemoved(RaftStatus self, IReadOnlyCollection<RaftStatus> others) =>
        self.Role == RaftRole.Follower
        && others.Any(o => o.Role == RaftRole.Leader && o.Term >= self.Term && o.AppliedRow > self.AppliedRow && !o.Members.Contains(self.Address) && self.Leader != o.Address);

    /// <summary>
    /// Whether a majority of the members has another history than this server. That happens when their disks are restored: they use the numbers of
    /// terms and entries again, so Raft takes different logs for equal.
    /// </summary>
    public static bool HasDiverged(RaftStatus self, RegionState state, IReadOnlyCollection<RaftStatus> others)
    {
        var different = others.Count(other => self.Members.Contains(other.Address) && other.TermStarts?.Any(Contradicts) == true);
        return different > self.Members.Count / 2;

        bool Contradicts(LogPoint start) => start.Index <= state.Index && !state.HasPassed(start);
    }

    /// <summary>The name that <see cref="RaftNode"/> gives to a log that it sets aside.</summary>
    [GeneratedRegex("^raft-(damaged|left)-[0-9]{14}$")]
    private static partial Regex AsideName();

    private static string Name(IEnumerable<RaftStatus> servers) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', servers.Select(s => $"{s.Address} {s.Id}")))))[..16];
}
