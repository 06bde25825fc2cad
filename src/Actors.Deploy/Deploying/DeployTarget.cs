using Actors.Connection;
using Actors.Connection.Answers;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.Deploy.Previews;
using Actors.Deploy.Promoting;
using Actors.JobSpec;

namespace Actors.Deploy.Deploying;

/// <param name="Command">What the user ran, such as <c>pbm up</c>.</param>
/// <param name="Folder">The folder of the application. Its commit is stored with the job.</param>
/// <param name="Variable">Reads an environment variable.</param>
public sealed record DeployOptions(string Command, string Folder, Func<string, string?> Variable)
{
    /// <summary>Sets <see cref="Upgrade"/> for a command that has no such option.</summary>
    public const string UpgradeVariable = "ACTORS_UPGRADE";

    /// <summary>The same for <see cref="LeftVolumes"/>.</summary>
    public const string LeaveVariable = State.Jobs.DataGuard.LeaveVariable;

    /// <summary>The same for <see cref="KeepsData"/>.</summary>
    public const string KeepVariable = State.Jobs.JobSchema.KeepVariable;

    public string Tag { get; init; } = ServiceJob.Tag;

    /// <summary>Null: that of most nodes.</summary>
    public string? Architecture { get; init; }

    /// <summary>Null: the one that the job has, or the best one of the nodes.</summary>
    public string? Driver { get; init; }

    /// <summary>Replace a version that somebody else deploys meanwhile. Null: the command has no such option.</summary>
    public bool? Forces { get; init; }

    /// <summary>Whether releases that fail their users are undone. Null: as before, and for a new job they are.</summary>
    public bool? RollsBack { get; init; }

    /// <summary>Make the namespace confined, if it is not.</summary>
    public bool IsConfined { get; init; }

    /// <summary>The settings that apply to the finished job, whatever it was made from: its telemetry, and who may use its addresses.</summary>
    public DeploySettings Settings { get; init; } = new();

    /// <summary>Make no backup before the migrations.</summary>
    public bool SkipsMarks { get; init; }

    /// <summary>The service whose PostgreSQL may get another major version, or null.</summary>
    public string? Upgrade { get; init; }

    /// <summary>The volumes whose data may stay behind, separated by commas, or null.</summary>
    public string? LeftVolumes { get; init; }

    /// <summary>Deploy a version that lacks a breaking migration on the present data.</summary>
    public bool KeepsData { get; init; }

    /// <summary>Deploy such a version, and return the data to before that migration. The caller does that when the result asks for it.</summary>
    public bool ReturnsData { get; init; }

    /// <summary>Run the images that the tags of a compose file mean now.</summary>
    public bool Pulls { get; init; }

    public PreviewEnvironment? Preview { get; init; }

    /// <summary>The release that takes the place of the build, or null.</summary>
    public Promotion? Promotion { get; init; }

    /// <summary>Record the build, so that another environment can be deployed from it.</summary>
    public bool IsPromotable { get; init; }

    /// <summary>End as soon as the region has accepted the job.</summary>
    public bool Detaches { get; init; }
}

/// <summary>The job that a deployment changes, and what the deployment has read from its region.</summary>
public sealed class DeployTarget : IDisposable
{
    private readonly DirectoryInfo _work = Directory.CreateTempSubdirectory("pbm-up-");
    private RegionNodes? _nodes;
    private bool _hasRemembered;

    public DeployTarget(RegionClient region, string jobId, string jobNamespace, DeployOptions options, CancellationToken cancellation)
    {
        Region = region;
        JobId = jobId;
        Namespace = jobNamespace;
        Options = options;
        Cancellation = cancellation;
        Variables = new RegionVariables(this);
        Secrets = new RegionSecrets(Variables, jobId, jobNamespace, options.Command);
        Images = CreateUploader(region, WorkFolder);
    }

    public RegionClient Region { get; }

    /// <summary>All findings of this deployment: those of its build, mapping, secrets, plan and checks.</summary>
    internal AppReport Report { get; } = new();

    /// <summary>Each step adds what a later promotion needs.</summary>
    internal BuildRecord Build { get; } = new();

    public string JobId { get; }

    public string Namespace { get; }

    public DeployOptions Options { get; }

    public CancellationToken Cancellation { get; }

    /// <summary>For what is built. It is deleted with this object.</summary>
    public string WorkFolder => _work.FullName;

    public RegionSecrets Secrets { get; }

    public RegionVolumes Volumes => new(this);

    public DeployRights Rights => new(this);

    public ImageUploader Images { get; }

    /// <summary>The job before the build, also a stopped one; null: there was none, or the token may not read it.</summary>
    public Job? JobBefore { get; private set; }

    /// <summary>What the mapping may know about <see cref="JobBefore"/>.</summary>
    public RunningJob Running => new(JobBefore);

    internal bool MayReadJob { get; private set; } = true;

    internal IRegionVariables Variables { get; }

    /// <summary>The uploader repeats a request after an <see cref="HttpRequestException"/>, which each client reports with a type of its own.</summary>
    public static ImageUploader CreateUploader(RegionClient region, string folder) => new(
        async (request, cancellation) =>
        {
            try
            {
                return await region.SendRawAsync(request, cancellation).ConfigureAwait(false);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                throw new HttpRequestException(e.Message, e);
            }
        },
        folder);

    /// <summary>Sets <see cref="JobBefore"/>, for a deployment whose build began earlier.</summary>
    public void Remember(Job? job)
    {
        JobBefore = job;
        _hasRemembered = true;
    }

    /// <summary>Reads <see cref="JobBefore"/>, unless it is set.</summary>
    public async Task RememberJobAsync()
    {
        if (_hasRemembered)
            return;
        try
        {
            Remember(await FindJobAsync(JobId).ConfigureAwait(false));
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            // A token may submit jobs without reading them.
            MayReadJob = false;
        }
    }

    /// <summary>Asks the region at the first call.</summary>
    /// <param name="required">The architecture that a job file requires, or null.</param>
    public async Task<RegionNodes> ReadNodesAsync(string? required = null) => _nodes ??= await RegionNodes.ReadAsync(this, required).ConfigureAwait(false);

    /// <summary>The path of the <see cref="MigrationHook"/> for a major version of .NET. A promotion brings it along, and so needs no SDK.</summary>
    internal async Task<string> ProvideHookAsync(int version)
    {
        if (Options.Promotion?.Record.Hook is not { } recorded)
            return await MigrationHook.BuildAsync($"net{version}.0", WorkFolder, Cancellation).ConfigureAwait(false);
        var path = Path.Combine(WorkFolder, MigrationHook.FileName);
        await File.WriteAllBytesAsync(path, recorded, Cancellation).ConfigureAwait(false);
        return path;
    }

    /// <summary>Adds a finding about the whole application that no setting fixes.</summary>
    internal void AddNote(string text) => Report.AddNote("", text);

    public void Dispose() => _work.Delete(recursive: true);

    /// <summary>Whether this job is new, while the region may have a job or volumes under its former name.</summary>
    public async Task<bool> MayExistAsAsync(string formerId, string volumePrefix)
    {
        if (formerId == JobId || JobBefore is not null)
            return false;
        return !MayReadJob || await FindJobAsync(formerId).ConfigureAwait(false) is not null || await HasVolumesAsync(volumePrefix).ConfigureAwait(false);
    }

    /// <summary>Whether the name of a volume begins so.</summary>
    internal async Task<bool> HasVolumesAsync(string prefix) =>
        (await ListVolumeNamesAsync().ConfigureAwait(false)).Exists(name => name.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>A token that may not list volumes deploys none.</summary>
    internal async Task<List<string>> ListVolumeNamesAsync()
    {
        try
        {
            var volumes = await Region.Volumes.ListAsync(Namespace, Cancellation).ConfigureAwait(false);
            return [.. volumes.Select(volume => volume.Name)];
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            return [];
        }
    }

    internal async Task<Job?> FindJobAsync(string id) => (await Region.Jobs.FindAsync(id, Namespace, Cancellation).ConfigureAwait(false))?.ToJob();

    /// <summary>None if the job is stopped or does not exist.</summary>
    internal async Task<IReadOnlyList<TaskGroup>> ReadRunningGroupsAsync(string id) =>
        await FindJobAsync(id).ConfigureAwait(false) is { Stop: not true } job ? job.TaskGroups : [];

    /// <summary>The counts that the groups have now. Somebody may have scaled the job during the build. A preview keeps none.</summary>
    internal async Task<Dictionary<string, int>> ReadCountsAsync()
    {
        var groups = Options.Preview is null ? await ReadRunningGroupsAsync(JobId).ConfigureAwait(false) : [];
        return groups.ToDictionary(group => group.Name, group => group.Count ?? 1, StringComparer.Ordinal);
    }

    /// <summary>Reads an image that is not built from the region or from the engine of this machine. Nothing is pulled.</summary>
    /// <returns>Its ports, and its <c>VOLUME</c> paths or null if they are unknown.</returns>
    public async Task<(IReadOnlyList<int> Ports, IReadOnlyList<string>? Volumes)> FindImageAsync(string engine, string name)
    {
        if (RegionImage.Parse(name) is { } image)
        {
            var version = image.Digest.Length > 0 ? image.Digest : image.Tag;
            if (await Images.FindConfigurationAsync(image.Repository, version, Cancellation).ConfigureAwait(false) is { } stored)
                return (stored.ExposedPorts, stored.Volumes);
        }

        return ([], (await EngineImage.FindAsync(engine, name, WorkFolder, Cancellation).ConfigureAwait(false))?.Volumes);
    }
}
