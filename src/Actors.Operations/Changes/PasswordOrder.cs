using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Operations.Releases;
using Actors.State;
using Actors.State.Access;
using Actors.State.Jobs;

namespace Actors.Operations.Changes;

/// <summary>One run of a task that restarts when the password changes.</summary>
public sealed record PasswordReader(string AllocationId, string Task, long Restarts);

/// <summary>
/// A new password. A role has only one, so the old and the new instances cannot both connect. The ingress therefore lets requests wait while the variable
/// changes. The nodes do the rest: they restart the tasks that read it, and give the database its password.
/// </summary>
/// <param name="Volume">The name of the database's volume.</param>
/// <param name="Readers">The runs that have the old password.</param>
public sealed record PasswordOrder(string Volume, SecretValues Secret, IReadOnlyList<PasswordReader> Readers) : ChangeOrder
{
    /// <summary>For all proxies to learn of the pause, and for the requests that have begun.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(90);

    /// <param name="task">The name of the database's task; null if the job has only one.</param>
    /// <param name="secrets">The job's variables now.</param>
    public static ChangePlan Plan(RegionState state, JobState job, string? task, IReadOnlyList<SecretValues> secrets, string password)
    {
        if (PostgresServer.Of(job.Job).Where(candidate => task is null || candidate.Task.Name == task).ToList() is not [var server])
            return ChangePlan.Refuse("Name one service of the job that runs PostgreSQL on a volume");
        var name = server.Task.Name;
        if (state.FindRunning(job, server) is null) return ChangePlan.Refuse(AppChangeRules.WhyStopped(job) ?? $"{name} does not run");
        var path = $"nomad/jobs/{job.Id.Id}";
        var variable = secrets.FirstOrDefault(values => values.Path == path);
        if (variable?.Items.Keys.FirstOrDefault(key => server.TakesPasswordFrom(path, key)) is not { } item)
        {
            return ChangePlan.Refuse(
                $"The password of {name} is not in the variable {path}. Change it where the job gets it, and deploy. The database then gets it too");
        }

        // Aspire keeps a second item for URIs. The new password needs no escapes.
        var secret = variable with { Items = variable.Items.Keys.Where(key => key == item || key == $"{item}_uri").ToDictionary(key => key, _ => password) };
        var readers = FindReaders(state, job, secret);
        return new ChangePlan(new PasswordOrder(server.Volume, secret, readers))
        {
            Lines = [("Secret", $"{item} of {path}"), ("Restart", string.Join(", ", readers.Select(reader => reader.Task).Distinct()))],
            Rights =
            [
                Requirement.InNamespace(job.Id.Namespace, Capabilities.SubmitJob),
                Requirement.OfVariable(job.Id.Namespace, path, Capabilities.Write),
            ],
        };
    }

    internal override AppChange Begin(string id, JobState job) => new() { Id = id, Kind = AppChangeKind.Password, Phase = AppChangePhase.Checking };

    internal override NextStep Next(ChangeFacts facts)
    {
        // The rollback of a deployment is not blocked, and may take it away.
        if (PostgresServer.Of(facts.Job.Job).FirstOrDefault(candidate => candidate.Volume == Volume) is not { } server)
            return facts.Fail("The job does not have that database any more");
        return facts.Change.Phase switch
        {
            AppChangePhase.Checking => Check(facts, server),
            AppChangePhase.Pausing => facts.Now - facts.Change.PhaseAt < QuietTime ? facts.Wait() : facts.Enter(AppChangePhase.Registering),
            AppChangePhase.Registering => facts.Enter(AppChangePhase.Starting, new ChangeEffect.WriteSecrets(Secret)),
            _ => Finish(facts, server),
        };
    }

    internal override NextStep Revert(ChangeFacts facts) => facts.EndWith("The password is as before");

    private static List<PasswordReader> FindReaders(RegionState state, JobState job, SecretValues secret)
    {
        bool Restarts(Template template) =>
            template.ChangeMode is "" or "restart" && secret.Items.Keys.Any(item => PostgresServer.Reads(template, secret.Path, item));
        return
        [
            .. from allocation in state.LiveAllocationsOf(job)
               from task in job.Job.GroupNamed(allocation.TaskGroup)?.Tasks ?? []
               let run = allocation.TaskStates.GetValueOrDefault(task.Name)
               where run?.State == TaskRunState.Running && task.Templates.Any(Restarts)
               select new PasswordReader(allocation.Id.ToString(), task.Name, (long)run.Restarts),
        ];
    }

    private static NextStep Check(ChangeFacts facts, PostgresServer server)
    {
        if (facts.State.FindRunning(facts.Job, server) is not { } running) return facts.Abort($"{server.Task.Name} does not run");
        var probe = new ChangeEffect.RunInTask(
            running, server.Task.Name, ["sh", "-ec", "pg_isready -V; psql -V"], "find the programs that set the password", MayRecover: false);
        return new NextStep(facts.Change.Enter(AppChangePhase.Pausing, facts.Now) with { PausedUntil = facts.Now + LongestPause }, [probe]);
    }

    private NextStep Finish(ChangeFacts facts, PostgresServer server)
    {
        // A database that does not run gets the password at its next start.
        var isIdle = facts.IsStopped || facts.Job.Job.GroupNamed(server.Group)!.Count == 0;
        if (isIdle || FindAwaited(facts, server) is not { } awaited) return facts.Enter(AppChangePhase.Done);
        return facts.IsOverdue ? facts.Fail($"The variable has the new password, but {awaited}") : facts.Wait();
    }

    private string? FindAwaited(ChangeFacts facts, PostgresServer server)
    {
        if (FindReaders(facts.State, facts.Job, Secret).Intersect(Readers).Any()) return "the tasks have not restarted";
        var password = RunningDatabases.PasswordOf(facts, server);
        if (password.State != PasswordState.Set) return $"the node of {server.Task.Name} has not set it. {password.Message}";
        return RunningDatabases.IncompleteGroups(facts).Any() ? "the services are not healthy" : null;
    }
}
