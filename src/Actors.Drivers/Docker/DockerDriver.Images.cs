using Actors.Contracts.Images;
using Actors.Drivers.Config;
using Docker.DotNet.Models;

namespace Actors.Drivers.Docker;

/// <summary>Uses the image of a task before or beside its container.</summary>
public sealed partial class DockerDriver : IImageDriver
{
    /// <summary>Migrations may run for this long before the task with a pulled image starts.</summary>
    private static readonly TimeSpan KeptForStart = TimeSpan.FromMinutes(15);

    async Task<IReadOnlyList<string>> IImageDriver.PullAsync(TaskConfig task, IProgress<DriverEvent> events, CancellationToken cancellationToken)
    {
        var image = await KeepImageAsync(task, events, cancellationToken).ConfigureAwait(false);
        return [.. (await _images.FindAsync(image, cancellationToken).ConfigureAwait(false))?.Config?.Env ?? []];
    }

    async Task<IDriverExec> IImageDriver.RunAsync(TaskConfig task, ImageScript script, IProgress<DriverEvent> events, CancellationToken cancellationToken)
    {
        var image = await KeepImageAsync(task, events, cancellationToken).ConfigureAwait(false);

        // It has no label of an allocation, or it would be removed as a leftover while it works.
        var container = new CreateContainerParameters
        {
            Name = script.Name,
            Image = image.ToString(),
            Entrypoint = ["sh", "-c"],
            Cmd = [script.Script, "sh", .. script.Arguments],
            User = script.User,
            OpenStdin = true,
            StdinOnce = true,
            HostConfig = new HostConfig
            {
                NetworkMode = "none",
                CapDrop = ["ALL"],
                SecurityOpt = ["no-new-privileges"],
                Binds = [.. script.Mounts.Select(ContainerSpec.BindOf)],
            },
        };
        await RemoveAsync(script.Name, cancellationToken).ConfigureAwait(false);
        return await EngineErrors.AskAsync("Cannot start a new container", () => OneOffContainer.StartAsync(_engine, container, cancellationToken))
            .ConfigureAwait(false);
    }

    private async Task<ImageReference> KeepImageAsync(TaskConfig task, IProgress<DriverEvent> events, CancellationToken cancellationToken)
    {
        var image = await _images.EnsureAsync(task, new ConfigReader(Schema.Canonical(task.Config)), events, cancellationToken).ConfigureAwait(false);
        _ = ReleaseLaterAsync();
        return image;

        async Task ReleaseLaterAsync()
        {
            await Task.Delay(KeptForStart, _time, CancellationToken.None).ConfigureAwait(false);
            if (!_isDisposed) _collector.Release(image.ToString(), task.HostName, task.NodeId);
        }
    }

    private async Task ExtendCommandAsync(TaskConfig task, CreateContainerParameters container, ImageReference image, CancellationToken cancellationToken)
    {
        if (task.ExtendCommand is not { } extend) return;

        // An entrypoint of the task drops the command of the image.
        var inspected = container.Entrypoint is null ? await _images.FindAsync(image, cancellationToken).ConfigureAwait(false) : null;
        List<string> command = [.. container.Cmd ?? inspected?.Config?.Cmd ?? []];
        if (extend(command) is not { } extension) return;
        container.Cmd = [.. command, .. extension.Arguments];
        container.HostConfig!.Binds!.Add(ContainerSpec.BindOf(extension.Mount));
    }
}
