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
                NetworkMode = script.UsesHostNetwork ? "host" : "none",
                CapDrop = ["ALL"],
                SecurityOpt = ["no-new-privileges"],
                Binds = [.. script.Mounts.Select(ContainerSpec.BindOf)],
            },
        };
        await RemoveAsync(script.Name, cancellationToken).ConfigureAwait(false);
        return await EngineErrors.AskAsync("Cannot start a new container", () => OneOffContainer.StartAsync(_engine, container, cancellationToken))
            .ConfigureAwait(false);
    }

    // A container that is being removed has no processes any more.
    Task IImageDriver.EndScriptAsync(string name, CancellationToken cancellationToken) => RemoveAsync(name, cancellationToken);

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
        var inspected = (await _images.FindAsync(image, cancellationToken).ConfigureAwait(false))?.Config;

        // An entrypoint of the task drops the command of the image.
        List<string> words = [.. container.Cmd ?? (container.Entrypoint is null ? inspected?.Cmd : null) ?? []];
        foreach (var extension in extend(new ContainerCommand(words, [.. inspected?.Env ?? [], .. container.Env ?? []])))
        {
            container.Cmd = words = [.. words, .. extension.Arguments];
            container.HostConfig!.Binds!.Add(ContainerSpec.BindOf(extension.Mount));
        }
    }
}
