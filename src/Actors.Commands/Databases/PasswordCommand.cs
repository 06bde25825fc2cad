using System.Diagnostics;
using Actors.Commands.CommandLine;
using Actors.Deploy.Databases;
using Actors.Deploy.Jobs;
using Actors.Deploy.Source;

namespace Actors.Commands.Databases;

/// <summary>
/// A role has only one password, so the old and the new instances cannot both connect. The ingress therefore lets requests wait while the variable
/// changes. The nodes do the rest: they restart the tasks that read it, and give the database its password.
/// </summary>
internal sealed class PasswordCommand(DatabaseSession session)
{
    /// <summary>For all proxies to learn of the pause, and for the requests that have begun.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(3);

    private readonly CancellationToken _cancellation = session.Invocation.Cancellation;
    private readonly Deploy.ProjectJob _job = session.Job;
    private readonly string _path = JobSecrets.PathOf(session.Job.Id);

    public static Command Make() => DatabaseSession.Make(
        "password",
        takesFile: false,
        "Give the PostgreSQL of a job a new generated password, and restart the tasks that use it. HTTP requests wait at the ingress meanwhile.",
        [Confirmation.Yes],
        session => new PasswordCommand(session).RunAsync());

    private async Task<int> RunAsync()
    {
        var variable = await _job.Api.Variables.FindAsync(_path, _job.Namespace, _cancellation).ConfigureAwait(false) ?? new ApiVariable();
        var items = variable.Items.ToDictionary(item => item.Name, item => item.Value);
        var item = items.Keys.FirstOrDefault(key => session.Server.TakesPasswordFrom(_path, key)) ?? throw new CommandFailedException(
            $"The password of {session.Name} is not in the variable {_path}. Change it where the job gets it, and deploy. The database then gets it too.");

        // Aspire keeps a second item for URIs. The new password needs no escapes.
        var changed = items.Keys.Where(key => key == item || key == $"{item}_uri").ToList();
        var password = ImageServices.CreatePassword();
        changed.ForEach(key => items[key] = password);
        await session.RunAsync("find the programs that set the password", ["sh", "-ec", "pg_isready -V; psql -V"]).ConfigureAwait(false);
        Confirmation.Demand(session.Invocation, $"Change {item} of {_path}, and restart the tasks that use it?");

        await _job.Api.Ingress.PauseAsync(_job.Id, _job.Namespace, _cancellation).ConfigureAwait(false);
        try
        {
            await Task.Delay(QuietTime, _cancellation).ConfigureAwait(false);
            var users = await ListUsersAsync(changed).ConfigureAwait(false);
            await _job.Api.Variables.WriteAsync(_path, items, variable.ModifyIndex, _job.Namespace, _cancellation).ConfigureAwait(false);
            var tasks = string.Join(", ", users.Select(user => user.Task).Distinct());
            Output.Say(session.Invocation.Cli, $"Changed {item}. Requests wait for the restart of {tasks}");
            await WaitAsync("the tasks have not restarted", () => HaveRestartedAsync(users, changed)).ConfigureAwait(false);
            await WaitAsync($"the node of {session.Name} has not set it", HasPasswordAsync).ConfigureAwait(false);
            await WaitAsync("the services are not healthy", AreHealthyAsync).ConfigureAwait(false);
        }
        finally
        {
            await _job.Api.Ingress.ResumeAsync(_job.Id, _job.Namespace, CancellationToken.None).ConfigureAwait(false);
        }

        return await session.Data.VerifyAsync().ConfigureAwait(false);
    }

    /// <summary>The runs of the tasks that restart when one of the items changes.</summary>
    private async Task<List<(string Allocation, string Task, long Restarts)>> ListUsersAsync(IReadOnlyList<string> items) =>
    [
        .. from allocation in await session.Data.ListLiveAsync().ConfigureAwait(false)
           from task in session.Data.Definition.TaskGroups.Where(candidate => candidate.Name == allocation.TaskGroup).SelectMany(found => found.Tasks)
           where task.Templates.Any(template => template.ChangeMode is "" or "restart" && items.Any(item => PostgresServer.Reads(template, _path, item)))
           let state = allocation.TaskStates.Find(task.Name)
           where state?.State == "running"
           select (allocation.Id, task.Name, state.Restarts),
    ];

    private async Task<bool> HaveRestartedAsync(List<(string Allocation, string Task, long Restarts)> before, IReadOnlyList<string> items)
    {
        var now = await ListUsersAsync(items).ConfigureAwait(false);
        return now.Count >= before.Count && !now.Intersect(before).Any();
    }

    private async Task<bool> HasPasswordAsync()
    {
        await session.Data.WaitForPasswordAsync(session.Server).ConfigureAwait(false);
        var task = (await session.Data.FindAsync(session.Server).ConfigureAwait(false))?.TaskStates.Find(session.Name);
        return task is not null && PostgresServer.PasswordOf(task).State == PasswordState.Set;
    }

    private async Task<bool> AreHealthyAsync() =>
        (await _job.Api.Jobs.ListHealthAsync(_job.Id, _job.Namespace, _cancellation).ConfigureAwait(false)).All(group => group.Healthy >= group.Wanted);

    private async Task WaitAsync(string problem, Func<Task<bool>> isDone)
    {
        var begun = Stopwatch.GetTimestamp();
        while (!await isDone().ConfigureAwait(false))
        {
            if (Stopwatch.GetElapsedTime(begun) > JobData.StartLimit)
                throw new CommandFailedException($"The variable has the new password, but {problem}. To see why: pbm why {_job.Argument}");
            await Task.Delay(JobData.Pause, _cancellation).ConfigureAwait(false);
        }
    }
}
