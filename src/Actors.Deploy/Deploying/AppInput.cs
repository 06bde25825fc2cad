using Actors.Connection.Operations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Building;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Deploying;

/// <summary>What differs between a job file, a solution, a compose file and an AppHost. <see cref="Deployment"/> calls the members in this order.</summary>
public abstract class AppInput(DeployTarget target)
{
    public DeployTarget Target => target;

    /// <summary>One of <see cref="ApplicationKinds"/>, or null for a job file.</summary>
    public virtual string? Kind => null;

    /// <summary>The variables that the user must have set.</summary>
    public virtual IReadOnlyList<RequiredVariable> RequiredVariables => [];

    /// <summary>The namespace, and the beginning of the names of its images.</summary>
    protected virtual string Repositories => $"{target.Namespace}/{App.NameOf(target.JobId)}";

    public abstract Task CheckRightsAsync();

    /// <summary>Finds the mistakes that need no build.</summary>
    public virtual Task CheckAsync() => Task.CompletedTask;

    public abstract Task<IReadOnlyList<LocalService>> BuildAsync();

    public virtual string RepositoryOf(LocalService service) =>
        Repositories.EndsWith($"/{service.Name}", StringComparison.Ordinal) ? Repositories : $"{Repositories}-{service.Name}";

    /// <summary>Uploads what the job needs beside the images, and writes the job.</summary>
    public abstract Task<Release> CreateReleaseAsync(IReadOnlyList<BuiltService> uploaded);

    /// <summary>The final job, after its secrets were stored or its plan was declined.</summary>
    public virtual Task<JobDocument> CompleteAsync(JobDocument planned) => Task.FromResult(planned);

    /// <summary>Builds and uploads the <see cref="MigrationHook"/>, if a service needs it.</summary>
    protected async Task<Images.StoredImage?> UploadMigrationHookAsync(IEnumerable<AppService> services)
    {
        if (services.Where(service => service.Migrates).Min(service => service.Main.Dotnet?.Version) is not { } version)
            return null;
        var path = await target.ProvideHookAsync(version).ConfigureAwait(false);
        return await target.Images.PushFilesAsync($"{Repositories}/files/migrations", target.Options.Tag, path, target.Cancellation).ConfigureAwait(false);
    }
}

/// <summary>A version of an application: its job, and what the region must have before it runs.</summary>
public sealed record Release(JobDocument Document)
{
    /// <summary>Whether the deployment creates the host volume of this name if no node has it.</summary>
    public Func<string, bool> CreatesVolume { get; init; } = _ => true;

    /// <summary>By the name of the volume.</summary>
    public IReadOnlyDictionary<string, BackupSettings> Backups { get; init; } = new Dictionary<string, BackupSettings>();

    public AppReport Report { get; init; } = new();

    public IReadOnlyList<AppSecret> Secrets { get; init; } = [];

    /// <summary>The items of the job's variable that its compose files would take, or null for other inputs.</summary>
    public IReadOnlyCollection<string>? ComposeNames { get; init; }

    /// <summary>The file that declares each secret variable of a compose project.</summary>
    public IReadOnlyList<(string Path, string Key, string Source)> SecretSources { get; init; } = [];
}

/// <summary>A job with the text that it was read from, which the region keeps.</summary>
/// <param name="Job">As written, so that the defaults of the servers apply.</param>
public sealed record JobDocument(Job Job, JobSubmission Submission)
{
    /// <summary>What the user was told about the text already.</summary>
    public IReadOnlyList<Diagnostic> Warnings { get; init; } = [];

    public RegisterRequest ToRequest(SourceOrigin? origin) => new(Job)
    {
        Submission = Submission with { Commit = origin?.Commit, SubmittedBy = origin?.User },
        StartedBy = origin is { IsForUser: true } ? origin.User : null,
    };
}
