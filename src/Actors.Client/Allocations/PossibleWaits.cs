using Actors.Contracts.Jobs;

namespace Actors.Client.Allocations;

/// <summary>Shortens what a group waits for to what a timer can hold. Stored jobs can have durations of up to 292 years.</summary>
internal static class PossibleWaits
{
    private static readonly TimeSpan Longest = TimeSpan.FromDays(49);

    /// <summary>The group itself if all its waits are possible.</summary>
    public static TaskGroup Of(TaskGroup group)
    {
        var possible = group with
        {
            ShutdownDelay = Of(group.ShutdownDelay),
            RestartPolicy = Of(group.RestartPolicy),
            Services = group.Services.Map(Of),
            Tasks = group.Tasks.Map(Of),
        };
        return possible == group ? group : possible;
    }

    private static JobTask Of(JobTask task) => task with
    {
        KillTimeout = Of(task.KillTimeout),
        ShutdownDelay = Of(task.ShutdownDelay),
        RestartPolicy = Of(task.RestartPolicy),
        Services = task.Services.Map(Of),
        Templates = task.Templates.Map(Of),
    };

    private static Template Of(Template template) => template with
    {
        Splay = Of(template.Splay),
        Wait = template.Wait is { } wait ? wait with { Min = Of(wait.Min), Max = Of(wait.Max) } : null,
        ChangeScript = template.ChangeScript is { } script ? script with { Timeout = Of(script.Timeout) } : null,
    };

    private static Service Of(Service service) => service with { Checks = service.Checks.Map(check => check with { Interval = Of(check.Interval), Timeout = Of(check.Timeout) }) };

    private static RestartPolicy? Of(RestartPolicy? policy) => policy is null ? null : policy with { Delay = Of(policy.Delay), Interval = Of(policy.Interval) };

    private static TimeSpan? Of(TimeSpan? wait) => wait is { } given ? Of(given) : null;

    private static TimeSpan Of(TimeSpan wait) => wait < Longest ? wait : Longest;
}
