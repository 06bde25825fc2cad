using Actors.Client.Streams;
using Actors.Client.Tasks;
using Actors.Client.Tasks.Hooks;
using Actors.Client.Volumes;
using Actors.Contracts;
using Actors.Drivers;

namespace Actors.Client.Images;

/// <summary>The image of a task, for use beside its container. All methods throw a <see cref="StreamException"/> if it cannot be used.</summary>
/// <param name="other">Another image to use with the settings and rights of the task, or null.</param>
internal sealed class TaskImage(TaskStart start, string? other = null)
{
    public string Task => start.Origin.Task.Name;

    public string Name => other ?? start.Replace(start.Origin.Task.Config.GetValueOrDefault("image")?.AsString() ?? "");

    /// <summary>The most memory that the task may use.</summary>
    public long MemoryBytes => (long)Math.Max(start.Origin.Task.Resources?.MemoryMb ?? 0, start.Origin.Task.Resources?.MemoryMaxMb ?? 0) << 20;

    public VolumeDirectories Directories => start.Client.Volumes.Directories;

    private IImageDriver? Driver => start.Origin.Task.Config.ContainsKey("load") ? null : start.Driver as IImageDriver;

    // The driver keeps an image for each allocation, and the end of this use must not release that of the task.
    private TaskConfig Config => start.ToCheckedConfig(other) with { AllocationId = new AllocationId(Guid.NewGuid()) };

    public TaskImage Named(string name) => new(start, name);

    /// <returns>Null if the task has no image that the node pulls.</returns>
    public async Task<ImageFacts?> PullAsync(CancellationToken cancellationToken) =>
        Driver is null ? null : await UseAsync(driver => driver.PullAsync(Config, start.Control.Driver, cancellationToken)).ConfigureAwait(false);

    public Task<IDriverExec> RunAsync(ImageScript script, CancellationToken cancellationToken) =>
        UseAsync(driver => driver.RunAsync(Config, script, start.Control.Driver, cancellationToken));

    /// <param name="container">The name of a running script.</param>
    public Task<IDriverExec> ExecAsync(string container, ExecRequest request, CancellationToken cancellationToken) =>
        UseAsync(driver => driver.ExecInScriptAsync(container, request, cancellationToken));

    private async Task<T> UseAsync<T>(Func<IImageDriver, Task<T>> use)
    {
        try
        {
            return await use(Driver ?? throw new StreamException(400, $"Task {Task} has no image that this node can pull")).ConfigureAwait(false);
        }
        catch (Exception e) when (e is InvalidTaskException or DriverException or FormatException)
        {
            throw new StreamException(400, e.Message);
        }
    }
}
