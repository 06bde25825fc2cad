namespace Actors.Deploy;

/// <summary>A node that is ready for work.</summary>
/// <param name="Architecture">As in its attribute <c>cpu.arch</c>, such as <c>amd64</c>.</param>
/// <param name="Drivers">Its healthy task drivers.</param>
public sealed record ReadyNode(string Name, string Architecture, IReadOnlySet<string> Drivers)
{
    /// <summary>As in its attribute <c>kernel.name</c>; "": not known.</summary>
    public string Kernel { get; init; } = "";

    /// <summary>Its engine runs in a virtual machine, which reaches neither the images of the region nor the networks of groups.</summary>
    public bool HasDockerDesktop { get; init; }
}

/// <summary>How applications run on the nodes of a region.</summary>
/// <param name="Nodes">The nodes that are ready.</param>
public sealed record NodeSummary(IReadOnlyList<ReadyNode> Nodes)
{
    public const string Linux = "linux";
    public const string Windows = "windows";
    public const string MacOS = "darwin";

    private static readonly string[] Engines = ["docker", "podman"];
    private static readonly string[] Processes = ["exec", "raw_exec"];

    /// <summary>The architecture that was asked for, or null.</summary>
    public string? Architecture { get; init; }

    /// <summary>The driver for container images, or null.</summary>
    public string? ContainerDriver => Engines.FirstOrDefault(engine => Nodes.Any(node => node.Drivers.Contains(engine) && !node.HasDockerDesktop));

    /// <summary>Why there is no <see cref="ContainerDriver"/>, and what to do.</summary>
    /// <param name="what">The subject of the sentence, such as "A compose file".</param>
    public string DescribeMissingEngine(string what) => Nodes.Any(node => node.HasDockerDesktop)
        ? $"{what} does not run with Docker Desktop, whose virtual machine does not reach the agent. There, pbm up runs .NET projects as programs, "
            + "and pbm run starts the images of a registry. For all else, use Linux with Docker Engine: in WSL, or with pbm machine init."
        : $"{what} needs nodes with Docker or Podman, and no node that is ready has one.";

    /// <summary>The driver for programs, or null.</summary>
    public string? ProcessDriver => Processes.FirstOrDefault(Has);

    /// <summary>The system for which programs are built: Linux, unless no node has it.</summary>
    public string Kernel => Nodes.Select(node => node.Kernel).Where(kernel => kernel.Length > 0).OrderBy(kernel => kernel != Linux).FirstOrDefault(Linux);

    /// <summary>Only the Windows nodes. Images of .NET are built for Linux, so programs run there without containers.</summary>
    public NodeSummary OnWindows() => this with
    {
        Nodes = [.. Nodes.Where(node => node.Kernel == Windows).Select(node => node with { Drivers = node.Drivers.Except(Engines).ToHashSet() })],
    };

    /// <summary>Whether a driver is for container images.</summary>
    public static bool IsContainerDriver(string driver) => Engines.Contains(driver);

    /// <summary>The driver that an update must keep, so that an outage of an engine or a registry does not turn containers into processes; null: any.</summary>
    /// <param name="current">The drivers of the job as it runs.</param>
    /// <exception cref="DeployException">No node has that driver now.</exception>
    public string? KeptDriver(IEnumerable<string> current) => current.FirstOrDefault(IsContainerDriver) switch
    {
        { } driver when !Has(driver) => throw new DeployException($"The job runs with the driver {driver}, which is not healthy on any node that is ready. To see why: pbm node status -verbose <node>. To change the driver, use -driver."),
        var driver => driver,
    };

    /// <summary>The architecture that was asked for, or else that of most nodes that have a driver.</summary>
    public string ArchitectureFor(string driver) => Architecture ?? Nodes.Where(node => node.Drivers.Contains(driver) && node.Architecture.Length > 0)
        .CountBy(node => node.Architecture).OrderByDescending(count => count.Value).ThenBy(count => count.Key, StringComparer.Ordinal).Select(count => count.Key).FirstOrDefault("amd64");

    /// <summary>That architecture if some nodes with the driver have another one; null: all have it.</summary>
    public string? RestrictionFor(string driver) => Nodes.Where(node => node.Drivers.Contains(driver)).DistinctBy(node => node.Architecture).Skip(1).Any() ? ArchitectureFor(driver) : null;

    /// <summary>Says which nodes with a driver cannot run what is built for <see cref="ArchitectureFor"/>; null: all can.</summary>
    public string? DescribeLeftOut(string driver)
    {
        const int Shown = 3;
        var architecture = ArchitectureFor(driver);
        var others = Nodes.Where(node => node.Drivers.Contains(driver) && node.Architecture.Length > 0 && node.Architecture != architecture).Select(node => $"{node.Name} ({node.Architecture})").Order(StringComparer.Ordinal).ToList();
        return others.Count == 0 ? null : $"The build is for {architecture}, so it does not run on {string.Join(", ", others.Take(Shown))}{(others.Count > Shown ? $" and {others.Count - Shown} more" : "")}. To choose another architecture, use -arch.";
    }

    private bool Has(string driver) => Nodes.Any(node => node.Drivers.Contains(driver));
}
