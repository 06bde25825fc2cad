using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Scheduling.Explaining;

namespace Actors.Scheduling.Deployments;

/// <summary>Something that a deployment waits for.</summary>
/// <param name="Group">The task group; null: the deployment as a whole.</param>
/// <param name="For">What kind of thing it is.</param>
/// <param name="Text">For people, with the group's name.</param>
public sealed record DeploymentWait(string? Group, DeploymentWaitKind For, string Text)
{
    public static DeploymentWait Paused { get; } = new(null, DeploymentWaitKind.Somebody, "it is paused: resume or fail it");

    /// <param name="text">Which, and why.</param>
    public static DeploymentWait OfRegions(string text) => new(null, DeploymentWaitKind.Regions, text);

    /// <summary>The canaries of a group are healthy.</summary>
    /// <param name="name">The group's name.</param>
    public static DeploymentWait OfPromotion(string name, DeploymentGroup wanted) => new(name, DeploymentWaitKind.Promotion, wanted.DesiredCanaries == 1
        ? $"group {name}: its canary is healthy and is waiting for promotion"
        : $"group {name}: its {wanted.DesiredCanaries} canaries are healthy and are waiting for promotion");

    /// <summary>A group has fewer allocations than it wants, and gets the others when its canaries are promoted.</summary>
    /// <param name="name">The group's name.</param>
    /// <param name="missing">How many.</param>
    public static DeploymentWait OfCount(string name, int missing) =>
        new(name, DeploymentWaitKind.Count, $"group {name}: {missing} more allocation{(missing == 1 ? " is" : "s are")} placed after the promotion of its canaries");

    /// <summary>Allocations of a group are not healthy yet.</summary>
    /// <param name="name">The group's name.</param>
    /// <param name="missing">Which, for people.</param>
    public static DeploymentWait OfHealth(string name, string missing) => new(name, DeploymentWaitKind.Health, $"group {name}: {missing}");

    /// <summary>A group starts after other groups or services.</summary>
    /// <param name="name">The group's name.</param>
    /// <param name="conditions">What is not true yet.</param>
    public static DeploymentWait OfOrder(string name, IEnumerable<string> conditions) => new(name, DeploymentWaitKind.Order, $"group {name} starts when {string.Join(" and ", conditions)}");

    /// <summary>Allocations of a group fit on no node.</summary>
    /// <param name="name">The group's name.</param>
    /// <param name="failure">Why.</param>
    public static DeploymentWait OfRoom(string name, AllocationMetric failure)
    {
        var count = failure.CoalescedFailures + 1;
        var why = failure.Verdicts.Count > 0 ? string.Join("; ", failure.Verdicts.Select(Shortfalls.Describe)) : "no node is eligible";
        var possible = failure.Verdicts.Any(v => v.Nearest.Any(n => n.Never is null));
        return new(name, DeploymentWaitKind.Room, $"group {name}: {count} allocation{(count == 1 ? "" : "s")} can be placed only when {(possible ? "resources become available" : "a suitable node joins or the job changes")} ({why})");
    }
}

/// <summary>The kinds of things that a deployment waits for.</summary>
public enum DeploymentWaitKind
{
    /// <summary>Allocations that become healthy.</summary>
    Health,

    /// <summary>Room on a node.</summary>
    Room,

    /// <summary>The promotion of canaries that are healthy.</summary>
    Promotion,

    /// <summary>The promotion that a higher count waits for.</summary>
    Count,

    /// <summary>The job's rollout in other regions.</summary>
    Regions,

    /// <summary>Somebody who resumes it.</summary>
    Somebody,

    /// <summary>The groups and services that <c>meta.after</c> names.</summary>
    Order,
}
