using System.Globalization;
using Akka.Configuration;

namespace Actors.Clustering;

/// <summary>What the region tells a task in its environment variables.</summary>
/// <param name="find">Returns a variable, or null.</param>
internal sealed class TaskEnvironment(Func<string, string?> find)
{
    public static TaskEnvironment OfProcess { get; } = new(Environment.GetEnvironmentVariable);

    public bool IsInRegion => find("NOMAD_ALLOC_ID") is { Length: > 0 };

    public string Job => Required("NOMAD_JOB_ID", "a task of a region");

    public string Namespace => Required("NOMAD_NAMESPACE", "a task of a region");

    public string Token => Required("NOMAD_TOKEN", "identity { env = true } in the task");

    public string Socket => Path.Combine(Required("NOMAD_SECRETS_DIR", "a task of a region"), "api.sock");

    /// <summary>The service whose instances are the members.</summary>
    public string Service => Required("ACTORS_CLUSTER_SERVICE", "the name of a service with the port \"akka\" in this variable");

    public string PublicHost => Required("NOMAD_HOST_IP_akka", "a port \"akka\"");

    public int PublicPort => Port("NOMAD_HOST_PORT_akka");

    public int BoundPort => Port("NOMAD_PORT_akka");

    public int? ReadinessPort => find("NOMAD_PORT_akka_ready") is null ? null : Port("NOMAD_PORT_akka_ready");

    private int Port(string name) => ushort.TryParse(Required(name, "a port \"akka\""), CultureInfo.InvariantCulture, out var port)
        ? port
        : throw new ConfigurationException($"{name} is \"{find(name)}\", expected a port.");

    private string Required(string name, string needed) => find(name) is { Length: > 0 } value
        ? value
        : throw new ConfigurationException($"{name} is not set. Actors.Akka needs {needed}. \"pbm up -write\" writes a job file that has everything.");
}
