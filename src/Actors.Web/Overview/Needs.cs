using Actors.Api.Explaining;
using Actors.Contracts;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Queries;
using Actors.Operations.Health;
using Actors.Scheduling.Deployments;
using Actors.Scheduling.Explaining;
using Actors.State;
using Actors.State.Jobs;
using Actors.Web.Access;
using Actors.Web.Parts;
using Actors.Web.Why;

namespace Actors.Web.Overview;

/// <summary>Finds the problems that need attention.</summary>
public static class Needs
{
    /// <summary>All problems, each by itself.</summary>
    /// <param name="problem">Why the region accepts no changes; null if it accepts them.</param>
    public static IReadOnlyList<Need> Of(RegionState state, string? problem, DateTimeOffset now)
    {
        List<Need> needs = problem is null ? [] : [new Need(NeedKind.NoLeader, "Read-only", Tone.Bad, "The region", "servers", "does not accept changes", Format.Sentence(problem), [new ActionButton("Servers", "servers")])];
        foreach (var job in state.Jobs)
        {
            if (job.Job.Stop != true && JobDecisions.IsEvaluated(job.Job) && (OfService(state, job, now) ?? OfJob(state, job.Id)) is { } need)
                needs.Add(need with { Namespace = job.Id.Namespace });
        }

        needs.AddRange(OfNodes(state.Nodes.ToArray(), now));
        return needs;
    }

    /// <summary>What a visitor may see of the problems, the most severe first. Equal problems of several jobs are combined.</summary>
    public static IReadOnlyList<Need> VisibleTo(PageAccess may, IReadOnlyList<Need> needs) =>
    [
        .. needs.Where(need => need.Namespace is { } home ? may.Sees(home) : need.Kind != NeedKind.NodeDown || may.SeesNodes)
            .GroupBy(need => (need.Kind, need.Reason)).Select(Joined).OrderBy(need => need.Kind),
    ];

    // What only lacks room is described with the numbers of the nodes, below.
    private static Need? OfService(RegionState state, JobState job, DateTimeOffset now)
    {
        var failing = ServiceHealth.Of(state, job.Job, now).Where(group => group is { IsFailing: true, OnlyLacksRoom: false });
        var groups = failing.ToList();
        if (groups.MaxBy(group => group.Status) is not { } worst) return null;

        var link = Links.Job(job.Id);
        var counts = groups.Select(group => job.Job.TaskGroups.Count == 1 ? group.Count : $"{group.Group} has {group.Count}");
        var reason = string.Join(' ', groups.Select(group => group.Reason).Distinct());
        List<ActionButton> buttons = [new ActionButton("Why?", link)];
        if (groups[0].Causes[0].Allocation is { } allocation) buttons.Insert(0, new ActionButton("Logs", Links.Allocation(allocation.Id, "logs")));
        var (kind, word) = worst.Status == ServiceStatus.Down ? (NeedKind.Failed, "Failing") : (NeedKind.Unstable, "Unstable");
        return new Need(kind, word, Tone.Bad, job.Id.Id, link, $"is {worst.StatusWord}: {string.Join(", ", counts)}", reason, buttons);
    }

    private static Need? OfJob(RegionState state, JobId id)
    {
        if (JobReports.Find(state, id) is not { Health: JobHealth.Pending or JobHealth.Failed } report) return null;
        var (name, link) = (id.Id, Links.Job(id));
        var wanted = report.Groups.Values.Sum(g => Math.Max(g.Wanted, g.Queued + g.Starting + g.Running));
        var queued = report.Groups.Values.Sum(g => g.Queued);
        if (queued > 0 && BlockedPlacements.Of(state, id) is { Count: > 0 } blocked)
        {
            var why = blocked.Select(g => WhyModel.Of(g.Key, Placements.Failed(g.Value))).First();
            return new Need(NeedKind.Unplaced, "Pending", Tone.Wait, name, link, $"could not place {Format.Number(queued)} of {Format.Number(wanted)}", why.Answer.Text, [new ActionButton("Why?", link)]);
        }

        if (report.Deployment is { Active: true } deployment && Waiting(state, deployment) is { } wait)
        {
            return wait.For == DeploymentWaitKind.Promotion
                ? new Need(NeedKind.Promotion, "Waiting", Tone.Wait, name, link, $"version {deployment.JobVersion} is waiting for promotion", $"{Format.Sentence(wait.Text)}.", [new ActionButton("Promote", Links.Deployment(deployment.Id, "promote"), true, true), new ActionButton("Compare", Links.Job(id, "versions"))])
                : new Need(NeedKind.Promotion, "Paused", Tone.Wait, name, link, $"version {deployment.JobVersion} is paused", "Its deployment is paused.", [new ActionButton("Resume", Links.Deployment(deployment.Id, "resume"), true)]);
        }

        var problem = JobProblem.Of(state, id).MaxBy(p => p.Count);
        var running = report.Groups.Values.Sum(g => g.Running);
        if (problem is null && report.Health == JobHealth.Pending) return null;
        var reason = problem is null ? $"{report.Reason.TrimEnd('.')}." : $"{problem.Cause}.";
        List<ActionButton> acts = [.. problem is null ? [] : new[] { new ActionButton("Logs", Links.Allocation(problem.Newest.Id, "logs")) }, new ActionButton("Why?", link)];
        return running == 0
            ? new Need(NeedKind.Failed, report.Health == JobHealth.Failed && report.Job.Type is JobTypes.Batch or JobTypes.SysBatch ? "Failed" : "Failing", Tone.Bad, name, link, wanted == 0 ? "is not running" : $"has none of {Format.Number(wanted)} running", reason, acts)
            : new Need(NeedKind.Unstable, "Unstable", Tone.Bad, name, link, $"has {Format.Number(running)} of {Format.Number(wanted)} running", reason, acts);
    }

    private static DeploymentWait? Waiting(RegionState state, Deployment deployment) =>
        DeploymentRules.WaitsFor(state, deployment).FirstOrDefault(w => w.For is DeploymentWaitKind.Promotion or DeploymentWaitKind.Somebody);

    private static IEnumerable<Need> OfNodes(Node[] nodes, DateTimeOffset now)
    {
        // A node that has just registered is initializing too, but without a description.
        foreach (var node in nodes.Where(n => n is { Status: NodeStatus.Initializing, StatusDescription.Length: > 0 }))
        {
            var link = Links.Node(node.Id);
            var reason = "No heartbeat has arrived since the region was restored or its leader changed.";
            yield return new Need(NeedKind.NodeDown, "Unknown", Tone.Lost, node.Name, link, "has not been heard from", reason, [new ActionButton("Node", link)]);
        }

        var down = nodes.Where(n => n.Status is NodeStatus.Down or NodeStatus.Disconnected).OrderByDescending(n => n.StatusUpdatedAt).ToList();
        if (down.Count == 0) yield break;
        var last = DateTimeOffset.FromUnixTimeSeconds(down[0].StatusUpdatedAt);
        yield return down.Count == 1
            ? new Need(NeedKind.NodeDown, "Down", Tone.Bad, down[0].Name, Links.Node(down[0].Id), "is not responding", $"Its last heartbeat was {Format.Ago(now, last)}.", [new ActionButton("Node", Links.Node(down[0].Id))])
            : new Need(NeedKind.NodeDown, "Down", Tone.Bad, Format.Count(down.Count, "node"), "clients?status=down", "are not responding", $"{Format.Names([.. down.Select(n => n.Name)])}. The latest heartbeat was {Format.Ago(now, last)}.", [new ActionButton("Nodes", "clients?status=down")]);
    }

    private static Need Joined(IGrouping<(NeedKind Kind, string Reason), Need> alike)
    {
        var first = alike.First();
        var count = alike.Count();
        if (count == 1) return first;
        var names = Format.Names([.. alike.Select(n => n.Subject)]);
        if (first.Kind == NeedKind.NodeDown)
            return first with { Subject = Format.Count(count, "node"), Link = "clients", What = "have not been heard from", Reason = $"{first.Reason} ({names})", ActionButtons = [] };
        var what = first.Kind switch
        {
            NeedKind.Unplaced => "could not be placed",
            NeedKind.Failed => "do not work",
            NeedKind.Promotion => "need a decision",
            _ => "fail for the same reason",
        };
        var link = $"jobs?status={(first.Kind == NeedKind.Failed ? "failed" : "pending")}";
        return first with { Subject = Format.Count(count, "job"), Link = link, What = what, Reason = $"{first.Reason} ({names})", ActionButtons = [new ActionButton("Show", link)] };
    }
}
