using Actors.Connection.Answers;
using Actors.Contracts.Volumes;
using Actors.Deploy.Building;
using Actors.Deploy.Compose;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.Deploy.Verifying;
using Actors.JobSpec;
using Actors.State.Jobs;

namespace Actors.Deploy.Deploying;

/// <summary>The terminal of <c>pbm</c>, or the pipeline of Aspire. It asks and prints.</summary>
public interface IDeploymentUser
{
    void ShowNote(string text);

    void ShowWarning(string text);

    void ShowReport(AppReport report);

    /// <param name="subject">The name of the file or of the projects.</param>
    Task<BuiltApp> FollowBuildAsync(string subject, Func<Task<BuiltApp>> build);

    Task<StoredImage> FollowUploadAsync(string service, Task<StoredImage> upload);

    void ShowUploads(IReadOnlyList<BuiltService> services);

    Task<bool> ConfirmAsync(DeploymentPlan plan);

    void ShowCreatedVolume(string name, string node);

    /// <summary>These volumes were backed up before the migrations.</summary>
    void ShowMarks(IReadOnlyList<string> volumes);

    void ShowStoredSecrets(string path, IEnumerable<string> keys);

    /// <summary>Shows the progress of the region until the rollout has ended.</summary>
    Task<RolloutEnd> FollowRolloutAsync(Registration registration);
}

/// <summary>The user of an application that is a folder of files.</summary>
public interface IFolderUser : IDeploymentUser
{
    ComposeFile ReadCompose(string path);

    void ShowError(ComposeFile file, Diagnostic error);

    /// <summary>Reads a generated job file as it would read a saved one.</summary>
    Task<JobDocument> ParseJobAsync(string name, string text);

    /// <summary>Fails if <see cref="SaveJobAsync"/> would replace a file.</summary>
    void CheckSaving(string name);

    /// <summary>Saves a generated job file, if the user asked for that.</summary>
    Task SaveJobAsync(string name, string text);
}

/// <summary>What a deployment would change.</summary>
/// <param name="Changes">What the region would do with the job.</param>
/// <param name="Volumes">Those that are created after the confirmation.</param>
public sealed record DeploymentPlan(
    JobDocument Document, ApiPlan Changes, IReadOnlyList<VolumeSet> Volumes, SecretPlan Secrets, IReadOnlyDictionary<string, BackupSettings> Backups)
{
    /// <summary>Those that the job lacks so far. None for a new job.</summary>
    public IReadOnlyList<SchemaChange> Migrations { get; init; } = [];

    /// <summary>The major upgrade of a database with its expected pause, or null.</summary>
    public string? Upgrade { get; init; }

    /// <summary>The commit that a promotion replaces, and whether it goes back; or null.</summary>
    public string? Replaced { get; init; }

    /// <summary>The cost and lifetime of a preview, or null.</summary>
    public string? Preview { get; init; }

    /// <summary>The environment variables that each group loses.</summary>
    public ILookup<string, string> LostVariables { get; init; } = Array.Empty<string>().ToLookup(name => name);

    /// <summary>A line for each service that gets a new public address.</summary>
    public IReadOnlyList<string> NewAddresses { get; init; } = [];

    /// <summary>A warning for each database that everybody can connect to.</summary>
    public IReadOnlyList<string> PublicDatabases { get; init; } = [];

    /// <summary>The notes that need no action.</summary>
    public IReadOnlyList<string> Details { get; init; } = [];

    public bool IsNewJob => Changes.Diff?.Type == DiffTypes.Added;

    public bool IsUnchanged => Changes.Diff?.Type == DiffTypes.None && Volumes.Count == 0;

    /// <summary>Whether no node can take a group yet, because one of its volumes is new.</summary>
    public bool WaitsForVolume(string group) => Document.Job.TaskGroups.Where(candidate => candidate.Name == group)
        .SelectMany(candidate => candidate.Volumes.Values)
        .Any(request => Volumes.Any(set => set.Creates(request.Source)));
}

/// <param name="Change">The answer of the region.</param>
public sealed record Registration(JobDocument Document, ApiChange Change)
{
    /// <summary>No version of the job has ever been healthy, so a failure has no rollback to wait for.</summary>
    public bool IsFirst { get; init; }
}

/// <summary>The values are the exit codes of <c>pbm</c>.</summary>
public enum RolloutEnd
{
    Succeeded = 0,
    Failed = 1,
    Unplaced = 2,
}

/// <param name="Groups">None if the deployment was declined, or did not wait.</param>
public sealed record DeploymentResult(RolloutEnd Rollout, IReadOnlyList<GroupVerdict> Groups)
{
    /// <summary>The rollout failed, and <see cref="Groups"/> are those of the previous version.</summary>
    public bool IsPreviousRunning { get; init; }

    /// <summary>The version is registered and was not followed. The caller must now return the data to before the migrations that it lacks.</summary>
    public bool AwaitsEarlierData { get; init; }

    /// <summary>Says that the database is newer than the version that runs, and what helps; or "".</summary>
    public string SchemaNote { get; init; } = "";

    /// <summary>What would help after a failed rollout. It belongs at the end of the output.</summary>
    public IReadOnlyList<string> Advice { get; init; } = [];

    /// <summary>The settings that would end the doubts and failures.</summary>
    public IReadOnlyList<Findings.Fix> Fixes { get; init; } = [];

    /// <summary>The end of the rollout, unless a group does not work for its users.</summary>
    public RolloutEnd End => Rollout == RolloutEnd.Succeeded && Groups.Any(group => group.Reach == Reach.Fails) ? RolloutEnd.Failed : Rollout;
}
