namespace Actors.Drivers;

/// <summary>A script that runs in the image of a task, without its network, variables and files.</summary>
/// <param name="Name">Names the container. One that a killed agent has left under this name is removed.</param>
/// <param name="User">Such as <c>999:999</c>.</param>
internal sealed record ImageScript(string Name, string User, IReadOnlyList<TaskMount> Mounts, string Script, IReadOnlyList<string> Arguments)
{
    /// <summary>It connects to other machines as the node does.</summary>
    public bool UsesHostNetwork { get; init; }
}

/// <summary>What a container runs, with the command and the variables of its image.</summary>
/// <param name="Variables">Such as <c>PATH=/bin</c>. Of two with the same name, the last counts.</param>
internal sealed record ContainerCommand(IReadOnlyList<string> Words, IReadOnlyList<string> Variables);

/// <summary>Further arguments for the program of a container, and a folder that they need.</summary>
internal sealed record CommandExtension(IReadOnlyList<string> Arguments, TaskMount Mount);

/// <summary>A driver that can use the image of a task that does not run.</summary>
internal interface IImageDriver
{
    /// <summary>Pulls the image of a task that is about to start. If it never does, the image is removed like any unused one.</summary>
    /// <returns>The variables that the image sets, such as <c>PATH=/bin</c>.</returns>
    /// <exception cref="DriverException">The image cannot be pulled.</exception>
    Task<IReadOnlyList<string>> PullAsync(TaskConfig task, IProgress<DriverEvent> events, CancellationToken cancellationToken);

    /// <summary>Pulls the image, and starts a script in a new container. Disposing the result removes that.</summary>
    /// <exception cref="DriverException">It cannot be started.</exception>
    Task<IDriverExec> RunAsync(TaskConfig task, ImageScript script, IProgress<DriverEvent> events, CancellationToken cancellationToken);

    /// <summary>Makes sure that the container of a script is gone.</summary>
    /// <exception cref="DriverException">It may still run.</exception>
    Task EndScriptAsync(string name, CancellationToken cancellationToken);
}
