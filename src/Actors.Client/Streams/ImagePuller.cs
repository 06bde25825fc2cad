using System.Text.Json;
using Actors.Client.Allocations;
using Actors.Client.Tasks;
using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Jobs;
using Actors.Drivers;
using Actors.Drivers.Docker;
using Akka.Actor;

namespace Actors.Client.Streams;

/// <summary>Pulls the image of a task's next version, with the settings and rights of the allocation that runs the present one.</summary>
internal static class ImagePuller
{
    /// <exception cref="StreamException">The job may not use the image, or it cannot be pulled.</exception>
    public static async Task PullAsync(RegisteredAllocation allocation, string taskJson, CancellationToken cancellationToken)
    {
        try
        {
            var next = JsonSerializer.Deserialize(taskJson, JobJson.Default.JobTask)!;
            if (allocation.Group.Tasks.FirstOrDefault(task => task.Name == next.Name) is not { } present || next.Config.ContainsKey("load")) return;
            var start = TaskStart.Begin(new TaskOrigin(allocation.Scope, present with { Config = next.Config }), new TaskControl(ActorRefs.Nobody));
            if (start.Driver is DockerDriver engine)
                await engine.PullAsync(start.ToCheckedConfig(), start.Control.Driver, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is InvalidTaskException or DriverException or JsonException or FormatException)
        {
            throw new StreamException(400, e.Message);
        }
    }
}
