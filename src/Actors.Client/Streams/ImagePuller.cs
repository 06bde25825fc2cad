using System.Text.Json;
using Actors.Client.Allocations.Hooks;
using Actors.Client.Tasks;
using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Serialization;
using Actors.Drivers;
using Actors.Drivers.Docker;
using Akka.Actor;

namespace Actors.Client.Streams;

/// <summary>Pulls the image of a task before it starts, with the settings and rights of the allocation that it will replace.</summary>
internal static class ImagePuller
{
    /// <returns>The database that the image has, or null.</returns>
    /// <exception cref="StreamException">The job may not use the image, or it cannot be pulled.</exception>
    public static async Task<DatabaseVersion?> PullAsync(ClientContext context, Node node, PullArguments pull, CancellationToken cancellationToken)
    {
        try
        {
            var allocation = JsonSerializer.Deserialize(pull.AllocationJson, ContractsJson.Default.Allocation)!;
            var job = JsonSerializer.Deserialize(pull.JobJson, ContractsJson.Default.Job)!;
            var next = JsonSerializer.Deserialize(pull.TaskJson, JobJson.Default.JobTask)!;
            var group = job.TaskGroups.First(candidate => candidate.Name == allocation.TaskGroup);
            if (group.Tasks.FirstOrDefault(task => task.Name == next.Name) is not { } present || next.Config.ContainsKey("load")) return null;
            var scope = new AllocationScope(context, allocation, job, group, node, pull.Region);
            var start = TaskStart.Begin(new TaskOrigin(scope, present with { Config = next.Config }), new TaskControl(ActorRefs.Nobody));
            if (start.Driver is not DockerDriver engine) return null;
            return DatabaseVersion.OfImage(await engine.PullAsync(start.ToCheckedConfig(), start.Control.Driver, cancellationToken).ConfigureAwait(false));
        }
        catch (Exception e) when (e is InvalidTaskException or DriverException or JsonException or FormatException)
        {
            throw new StreamException(400, e.Message);
        }
    }
}
