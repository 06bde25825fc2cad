using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Connection;
using Actors.Contracts.Jobs;

namespace Actors.Commands.Targets;

/// <summary>A service of a job: a group, or a task that runs in the group of another service.</summary>
/// <param name="Task">Its task, or null if the group has several main tasks.</param>
internal sealed record JobService(string Group, string? Task, bool IsWholeGroup)
{
    public bool Contains(string group, string task) => group == Group && (IsWholeGroup || task == Task);

    /// <summary>The group, for a command that cannot act on a single task.</summary>
    /// <exception cref="CommandFailedException">The service is only a part of its group.</exception>
    public string RequireGroup() =>
        IsWholeGroup ? Group : throw new CommandFailedException($"{Task} runs together with {Group}. Nothing was changed. To change both, name {Group}.");
}

/// <summary>Reads a first argument that names a service: <c>web</c> in the folder of its application, and <c>shop/web</c> anywhere.</summary>
internal static class ServiceArgument
{
    /// <summary>Reads <c>shop/web</c>. The runs of periodic jobs have such IDs too, and come first.</summary>
    /// <exception cref="CommandFailedException">The job has no such service.</exception>
    public static async Task<Invocation> ReadQualifiedAsync(Invocation invocation)
    {
        if (WordOf(invocation) is not { } word || invocation.Service is not null)
            return invocation;
        var slash = word.LastIndexOf('/');
        if (slash <= 0)
            return invocation;
        using var api = new ApiClient(invocation);
        if ((await ListJobsAsync(api, word, invocation.Cancellation)).Count > 0)
            return invocation;
        var written = word[..slash];
        var name = word[(slash + 1)..];
        var (id, jobNamespace) = invocation.Command.JobArgument == JobArgument.WholeId
            ? await Lookup.WholeJobAsync(api, written, invocation.Cancellation)
            : await Lookup.JobAsync(api, written, invocation.Cancellation);
        var job = (await api.Jobs.GetAsync(id, jobNamespace, invocation.Cancellation)).ToJob();
        var service = Find(job, name) ?? throw new CommandFailedException(
            $"Job \"{id}\" has no service \"{name}\". It has: {string.Join(", ", job.TaskGroups.Select(group => group.Name))}");
        return With(invocation, id, service);
    }

    /// <summary>Reads <c>web</c>. A job of that name comes first.</summary>
    /// <param name="job">The job of the current folder.</param>
    /// <param name="enterFolder">Returns the invocation with the context and the namespace of that job.</param>
    /// <param name="prefersJobs">A job whose ID only begins so comes first too, as in Nomad.</param>
    /// <returns>Null if the argument means something else.</returns>
    public static async Task<Invocation?> ReadOwnAsync(Invocation invocation, string job, Func<Invocation> enterFolder, bool prefersJobs)
    {
        if (WordOf(invocation) is not { } word || word == job || word.Contains('/') || invocation.Flags.IsOn("job"))
            return null;
        using var api = new ApiClient(invocation);
        var jobs = await ListJobsAsync(api, word, invocation.Cancellation);
        var takesPrefixes = invocation.Command.JobArgument != JobArgument.WholeId;
        if (jobs.Contains(word) || (prefersJobs && takesPrefixes && jobs.Count > 0))
            return null;
        if (await FindAsync(enterFolder, job, word) is not { } service || await IsNodeAsync(invocation, api, word))
            return null;
        if (takesPrefixes && jobs is [var other] && other != job)
            throw new CommandFailedException($"\"{word}\" is a service of this folder, and the beginning of the job {other}. Write {job}/{word} or {other}.");
        return With(enterFolder(), job, service);
    }

    private static string? WordOf(Invocation invocation)
    {
        var mayBeService = invocation.Command.TakesService && invocation.Arguments.Count > 0 && invocation.Setting("region") != Regions.RegionOverview.All;
        return mayBeService && !Lookup.IsId(invocation.Arguments[0]) ? invocation.Arguments[0] : null;
    }

    private static Invocation With(Invocation invocation, string job, JobService service)
    {
        if (Array.Find(["service", "group"], invocation.Flags.Has) is { } flag)
            throw new UsageException($"{invocation.Arguments[0]} names a service already. Leave out -{flag}");
        return invocation with { Arguments = [job, .. invocation.Arguments.Skip(1)], Service = service };
    }

    private static async Task<List<string>> ListJobsAsync(ApiClient api, string prefix, CancellationToken cancellation)
    {
        try
        {
            var jobs = await api.Jobs.ListAsync(null, cancellation, prefix);
            return [.. jobs.Select(job => job.Id).Where(id => id.StartsWith(prefix, StringComparison.Ordinal))];
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            // A token may use a job without listing the others.
            return [];
        }
    }

    private static async Task<bool> IsNodeAsync(Invocation invocation, ApiClient api, string name)
    {
        try
        {
            return invocation.Command.JobArgument == JobArgument.AnyId && (await api.Nodes.ListAsync(invocation.Cancellation)).Any(node => node.Name == name);
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            return false;
        }
    }

    private static async Task<JobService?> FindAsync(Func<Invocation> enterFolder, string id, string name)
    {
        try
        {
            var invocation = enterFolder();
            using var api = new ApiClient(invocation);
            return await api.Jobs.FindAsync(id, null, invocation.Cancellation) is { } job ? Find(job.ToJob(), name) : null;
        }
        catch (Exception e) when (e is ApiException or ConnectionException)
        {
            // The word may still be something else, whose lookup reports what is wrong.
            return null;
        }
    }

    private static JobService? Find(Job job, string name)
    {
        if (job.TaskGroups.FirstOrDefault(group => Matches(group.Name)) is { } own)
        {
            var main = own.Tasks.Where(task => task.Lifecycle is null).ToList();
            var task = own.Tasks.FirstOrDefault(task => Matches(task.Name)) ?? (main.Count == 1 ? main[0] : null);
            return new JobService(own.Name, task?.Name, IsWholeGroup: true);
        }

        var tasks = job.TaskGroups
            .SelectMany(group => group.Tasks.Where(task => Matches(task.Name)), (group, task) => new JobService(group.Name, task.Name, group.Tasks.Count == 1))
            .ToList();
        return tasks.Count <= 1
            ? tasks.FirstOrDefault()
            : throw new CommandFailedException(
                $"Several groups of job \"{job.Id}\" have a task {name}. Name one: {string.Join(", ", tasks.Select(task => $"{job.Id}/{task.Group}"))}");

        // Compose services with dots have tasks with dashes.
        bool Matches(string candidate) => candidate == name || candidate == name.Replace('.', '-');
    }
}
