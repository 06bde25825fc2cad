namespace Actors.Drivers.Docker;

/// <summary>What applies to a task beyond the options of its driver.</summary>
/// <param name="Privileges">The keys of its <c>config</c> that need <c>allow_privileged</c>.</param>
/// <param name="IsConfined">It is in a confined namespace.</param>
internal sealed record ContainerLimits(IReadOnlyList<string> Privileges, bool IsConfined)
{
    /// <summary>The options that hold for the task.</summary>
    /// <exception cref="DriverException">It needs privileges that the node does not allow.</exception>
    public DockerOptions Apply(string driver, DockerOptions options)
    {
        if (IsConfined) return options with { AllowPrivileged = false, VolumesEnabled = false, AllowEngineSocket = false };
        if (options.AllowPrivileged) return options;

        // The operator's own lists decide about modes and paths.
        var refused = Privileges.FirstOrDefault(key => key != "volumes" && !options.AllowedModes.ContainsKey(key.Split('_')[0]));
        if (refused is not null)
        {
            var problem = $"config.{refused}: this leaves the container, which this node does not allow ({driver}.allow_privileged)";
            throw new DriverException(problem, recoverable: false);
        }
        return options.HasVolumesByDefault ? options with { VolumesEnabled = false } : options;
    }
}
