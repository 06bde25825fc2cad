using System.Text.Json;
using Actors.Client.Allocations.Hooks;
using Actors.Client.Hosting;
using Actors.Client.Streams;
using Actors.Client.Tasks;
using Actors.Client.Tasks.Hooks;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Serialization;
using Actors.Drivers;
using Akka.Actor;

namespace Actors.Client.Images;

/// <summary>Uses the image of a task that has no allocation here, with the settings and rights of its job.</summary>
internal sealed class TaskImages(ClientContext context, ClientStatus status)
{
    /// <returns>The database that the image has, or null.</returns>
    /// <exception cref="StreamException">The job may not use the image, or it cannot be pulled.</exception>
    public async Task<DatabaseVersion?> PullAsync(PullArguments task, CancellationToken cancellationToken) =>
        DatabaseVersion.OfImage((await Of(task).PullAsync(cancellationToken).ConfigureAwait(false))?.Variables ?? []);

    /// <exception cref="StreamException">The job has no such task, or the node lacks its driver.</exception>
    public TaskImage Of(PullArguments task)
    {
        try
        {
            return new TaskImage(Begin(task));
        }
        catch (Exception e) when (e is InvalidTaskException or DriverException or JsonException or FormatException)
        {
            throw new StreamException(400, e.Message);
        }
    }

    private TaskStart Begin(PullArguments task)
    {
        var job = JsonSerializer.Deserialize(task.JobJson, ContractsJson.Default.Job)!;
        var next = JsonSerializer.Deserialize(task.TaskJson, JobJson.Default.JobTask)!;
        var group = job.TaskGroups.FirstOrDefault(candidate => candidate.Name == task.Group);
        var present = group?.Tasks.FirstOrDefault(candidate => candidate.Name == next.Name)
            ?? throw new InvalidTaskException($"Job {job.Id} has no task {next.Name} in group {task.Group}");
        var node = status.Node!;
        var placeholder = new Allocation
        {
            Id = new AllocationId(Guid.NewGuid()),
            EvaluationId = default,
            JobId = new JobId(job.Namespace, job.Id),
            JobVersion = job.Version,
            TaskGroup = task.Group,
            NameIndex = 0,
            NodeId = node.Id,
            Resources = new AllocatedResources(new Dictionary<string, AllocatedTaskResources>(), DiskMb: 0, []),
        };
        var scope = new AllocationScope(context, placeholder, job, group, node, task.Region);
        return TaskStart.Begin(new TaskOrigin(scope, present with { Config = next.Config }), new TaskControl(ActorRefs.Nobody));
    }
}
