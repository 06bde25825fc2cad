using Actors.Contracts.Allocations;
using Actors.Operations.Health;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Operations.Changes;

/// <summary>What changes ask about the PostgreSQL tasks of a job.</summary>
internal static class RunningDatabases
{
    public static IEnumerable<Allocation> LiveAllocationsOf(this RegionState state, JobState job) =>
        state.AllocationsOfJob(job.Id).Where(allocation => !allocation.Terminal);

    public static Allocation? FindRunning(this RegionState state, JobState job, PostgresServer server) => state.LiveAllocationsOf(job).FirstOrDefault(
        allocation => allocation.TaskGroup == server.Group && allocation.TaskStates.GetValueOrDefault(server.Task.Name)?.State == TaskRunState.Running);

    public static (PasswordState State, string Message) PasswordOf(ChangeFacts facts, PostgresServer server)
    {
        var events = facts.State.FindRunning(facts.Job, server)?.TaskStates[server.Task.Name].Events ?? [];
        return PostgresServer.PasswordOf(events.Select(happened => (happened.Type, happened.DisplayMessage)));
    }

    /// <summary>The names of the groups that lack healthy instances.</summary>
    public static IEnumerable<string> IncompleteGroups(ChangeFacts facts) =>
        ServiceHealth.Of(facts.State, facts.Job.Job, now: null).Where(health => health.Healthy.Count < health.Wanted).Select(health => health.Group);
}
