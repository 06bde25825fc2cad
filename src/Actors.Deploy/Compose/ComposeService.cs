using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>A service of a compose file that will run.</summary>
internal sealed class ComposeService(YamlValue value, ComposeTarget target)
{
    public YamlValue Value => value;

    public string Name => value.Key;

    /// <summary>The name of its task, and of its group. Paths of variables cannot have dots.</summary>
    public string TaskName => Name.Replace('.', '-');

    public ServiceSettings Settings => target.Settings.Services.GetValueOrDefault(Name) ?? new ServiceSettings();

    /// <summary>The service in whose group it runs; null: it has a group of its own.</summary>
    public ComposeService? Host { get; set; }

    /// <summary>It runs beside its <see cref="Host"/>, whose network it shares. Otherwise it runs to completion before it.</summary>
    public bool IsSidecar { get; set; }

    /// <summary>Others wait until it has ended with 0.</summary>
    public bool MustComplete { get; set; }

    /// <summary>It declares ports, or another service names it as a host.</summary>
    public bool IsServer { get; set; }

    /// <summary><c>host</c> or <c>none</c>; null: it is in the network of its group.</summary>
    public string? NetworkMode { get; set; }

    /// <summary>The host volumes that it has in the job of the region.</summary>
    public IEnumerable<RunningMount> RunningMounts => target.Running.MountsOf(TaskName);

    /// <inheritdoc cref="Model.RunningJob.HasSecretsInOtherGroup"/>
    public bool HasSecretsInOtherGroup => target.Running.HasSecretsInOtherGroup(TaskName);

    /// <summary>The port that stands for the service, or null.</summary>
    public ServicePort? FirstPort => Ports.Find(port => !port.IsUdp) ?? Ports.FirstOrDefault();

    /// <summary>Those of <see cref="After"/> that must be healthy or have completed, and not only have started.</summary>
    public HashSet<ComposeService> AfterHealthy { get; } = [];

    /// <summary>The services whose groups must be ready before its own starts.</summary>
    public HashSet<ComposeService> After { get; } = [];

    /// <summary>The names by which other services reach it.</summary>
    public SortedSet<string> Hostnames { get; } = new(StringComparer.Ordinal);

    /// <summary>Settings, commands and files in which it may name other services.</summary>
    public List<(string Name, string Text, YamlValue Place)> Texts { get; } = [];

    public List<ServicePort> Ports { get; } = [];

    /// <summary>The exact image that a pull has found for the name in the file, now or at an earlier deployment; null: there was none.</summary>
    public string? FindPulled(string? written) =>
        written is null ? null : target.Pulled.GetValueOrDefault(Name) ?? target.Running.FindPulledImage(TaskName, written);

    public YamlValue? this[string key] => value[key];
}
