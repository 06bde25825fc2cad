using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Building;
using Actors.Deploy.Deploying;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.Deploy.Images;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Where a compose file will run, and what is known about its images.</summary>
public sealed record ComposeTarget(string JobId, string Namespace, string Driver)
{
    public IReadOnlyList<string> Profiles { get; init; } = [];

    public DeploySettings Settings { get; init; } = new();

    /// <summary>The counts of the job that runs, by group.</summary>
    public IReadOnlyDictionary<string, int> Counts { get; init; } = new Dictionary<string, int>();

    /// <summary>The host volumes that jobs of the namespace can use; null: the region was not asked.</summary>
    public IReadOnlyList<NodeVolume>? Volumes { get; init; }

    /// <summary>For each ready node with the driver: its attributes <c>driver.&lt;name&gt;.*</c> without this prefix. Null: the region was not asked.</summary>
    public IReadOnlyList<IReadOnlyDictionary<string, string>>? Nodes { get; init; }

    /// <summary>Whether the region may have a value for the item of a variable.</summary>
    public Func<string, string, bool> HasSecret { get; init; } = (_, _) => true;

    /// <summary>Finds the file that last declared the item of a variable. It returns null if that is not recorded.</summary>
    public Func<string, string, string?> SourceOfSecret { get; init; } = (_, _) => null;

    /// <summary>The <c>VOLUME</c> paths of the images whose configuration is known, by service.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> ImageVolumes { get; init; } = new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>The images that were built, by service.</summary>
    public IReadOnlyDictionary<string, StoredImage> Built { get; init; } = new Dictionary<string, StoredImage>();

    /// <summary>The exact names of the images that were pulled, by service.</summary>
    public IReadOnlyDictionary<string, string> Pulled { get; init; } = new Dictionary<string, string>();

    /// <summary>The .NET programs of the images that were built, by service.</summary>
    public IReadOnlyDictionary<string, DotnetProgram?> Dotnet { get; init; } = new Dictionary<string, DotnetProgram?>();

    /// <inheritdoc cref="AppModel.MigrationHook"/>
    public StoredImage? MigrationHook { get; init; }

    public string? Environment { get; init; }

    public RunningJob Running { get; init; } = RunningJob.None;

    /// <summary>The architecture for which they were built, or null.</summary>
    public string? Architecture { get; init; }

    /// <summary>The ports in the configuration of images, by service.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<int>> ImagePorts { get; init; } = new Dictionary<string, IReadOnlyList<int>>();

    /// <summary>The files and folders that were uploaded.</summary>
    public IReadOnlyDictionary<ProjectUpload, StoredImage> Uploads { get; init; } = new Dictionary<ProjectUpload, StoredImage>();

    internal bool HasVolume(string name) => Volumes?.Any(volume => volume.Name == name) == true;
}

/// <summary>A file or folder of this machine that the region must store.</summary>
/// <param name="Path">The full path.</param>
/// <param name="Excluded">Full paths within it that are left out.</param>
/// <param name="IsSeed">It fills a volume, so owners, modes, links and empty folders are kept.</param>
public sealed record ProjectUpload(string Path, EquatableList<string> Excluded, bool IsSeed = false);

/// <summary>The job of a compose file, and what the region must have before it runs.</summary>
/// <param name="Job">Complete if there are no errors, and the target had all builds and uploads.</param>
/// <param name="Problems">Errors and notes, in the order of the file.</param>
/// <param name="Services">The names of all services, also those of other profiles.</param>
/// <param name="Builds">What must be built, by service.</param>
/// <param name="Images">The images of the other services.</param>
/// <param name="Uploads">The files and folders that must be uploaded.</param>
public sealed record ComposeResult(
    Job Job,
    IReadOnlyList<Diagnostic> Problems,
    IReadOnlyList<string> Services,
    IReadOnlyDictionary<string, DockerfileSource> Builds,
    IReadOnlyDictionary<string, string> Images,
    IReadOnlyList<ProjectUpload> Uploads,
    IReadOnlyList<ComposeSecret> Secrets,
    IReadOnlyList<VolumeSet> Volumes,
    IReadOnlyDictionary<string, BackupSettings> Backups,
    AppReport Report)
{
    /// <inheritdoc cref="Release.SecretSources"/>
    public IReadOnlyList<(string Path, string Key, string Source)> SecretSources { get; init; } = [];

    /// <summary>The services with <c>pull_policy: always</c>.</summary>
    public IReadOnlyList<string> AlwaysPulled { get; init; } = [];

    /// <summary>The notes among <see cref="Problems"/> that need no action.</summary>
    public IReadOnlyCollection<Diagnostic> Details { get; init; } = [];

    /// <summary>One finding for all lines of a file that have the same note.</summary>
    internal IEnumerable<Finding> ToFindings(IEnumerable<Diagnostic> notes) =>
        from same in notes.GroupBy(note => (note.Span?.File, note.Message))
        let lines = string.Join(',', same.Select(note => note.Span?.Line).Distinct())
        select new Finding("", Evidence.Observed, $"{same.Key.File}:{lines}: {same.Key.Message}.")
        {
            Level = same.All(Details.Contains) ? FindingLevel.Detail : FindingLevel.Note,
        };
}

/// <param name="Task">The task that reads it.</param>
/// <param name="Problem">What to report if the value is not given and the region has none, or null.</param>
public sealed record ComposeSecret(string Task, string Path, string Key, string Value, ValueOrigin Origin, Diagnostic? Problem)
    : AppSecret(Path, Key, Value, Origin == ValueOrigin.Given);
