using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Deploying;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Source;
using Actors.JobSpec;
using Actors.State.Variables;

namespace Actors.Deploy.Compose;

/// <summary>A compose file. It is read again whenever the region or a build has told more.</summary>
public sealed class ComposeInput(DeployTarget target, App app, AppSettings settings, IFolderUser user, ComposeFile file, IReadOnlyList<string> profiles)
    : FolderInput(target, app, settings, user)
{
    private ComposeTarget _known = new(target.JobId, target.Namespace, "docker") { Profiles = profiles, Settings = settings.Values };
    private ComposeResult _result = null!;

    public override string Kind => ApplicationKinds.Compose;

    public override IReadOnlyList<RequiredVariable> RequiredVariables => SourceApp.VariablesOf(Target.JobId, Settings.Values);

    public override async Task CheckRightsAsync()
    {
        Read();
        try
        {
            await Target.Rights.CheckComposeAsync(_result).ConfigureAwait(false);
            await Target.ReadNodesAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The mistakes of the file can be corrected without a region.
            RefuseErrors(_result.Problems);
            throw;
        }
    }

    public override async Task CheckAsync()
    {
        await ReadRegionAsync().ConfigureAwait(false);
        await CheckFormerNameAsync(file.FormerName, file.Name).ConfigureAwait(false);
        await CheckNameAsync().ConfigureAwait(false);
        await ReadSourcesAsync().ConfigureAwait(false);
        var stored = await Target.Variables.ReadAsync(JobSecrets.PathOf(Target.JobId)).ConfigureAwait(false);
        await ReadWithSecretsAsync(stored).ConfigureAwait(false);
        foreach (var path in _result.Secrets.Select(secret => secret.Path).Distinct())
            await Target.Secrets.ReadAsync(path).ConfigureAwait(false);
        if (stored is null)
            await RefuseUnreadableVariableAsync().ConfigureAwait(false);
        RefuseErrors(FindProblems());
        Settings.CheckServices(_result.Services);
        await Target.Rights.CheckChangesAsync(_result).ConfigureAwait(false);
    }

    // The images tell further ports and volumes.
    public override async Task<IReadOnlyList<LocalService>> BuildAsync()
    {
        await PullAsync().ConfigureAwait(false);
        if (_result.Builds.Count == 0)
            return [];
        var nodes = (await Target.ReadNodesAsync().ConfigureAwait(false)).Summary;
        var builder = new AppBuilder(nodes, _known.Driver, Target.WorkFolder);
        var name = Path.GetFileName(App.Path);
        var built = FindPromoted(nodes, _result.Builds.Keys.Select(service => $"{name}#{service}"))
            ?? await BuildAsync(nodes, () => builder.BuildServicesAsync(name, _result.Builds, Target.Cancellation)).ConfigureAwait(false);
        Target.Options.Promotion?.CompareArguments(built.Services, _result.Builds, _result.Job, Target.Report);
        var images = built.Services.ToDictionary(service => ServiceOf(service.Source), service => service.Image);
        _known = _known with
        {
            Architecture = built.Architecture,
            ImageVolumes = _known.ImageVolumes.Concat(images.ToDictionary(image => image.Key, image => image.Value.Volumes)).ToDictionary(),
            ImagePorts = _known.ImagePorts.Concat(images.ToDictionary(image => image.Key, image => image.Value.ExposedPorts)).ToDictionary(),
        };
        return await DotnetImage.InspectAsync(built.Services, Target.Cancellation).ConfigureAwait(false);
    }

    public override async Task<Release> CreateReleaseAsync(IReadOnlyList<BuiltService> uploaded)
    {
        _known = _known with
        {
            Built = uploaded.ToDictionary(service => ServiceOf(service.Source), service => service.Image),
            Dotnet = uploaded.ToDictionary(service => ServiceOf(service.Source), service => service.Dotnet),
            Uploads = await UploadFilesAsync().ConfigureAwait(false),
            HasSecret = Target.Secrets.Has,
        };
        Read();
        RefuseErrors(_result.Problems);
        if (await UploadMigrationHookAsync(_result.Report.Services).ConfigureAwait(false) is { } hook)
        {
            _known = _known with { MigrationHook = hook };
            Read();
        }

        _result.Report.Add(_result.ToFindings(InOrder(FindProblems())));
        User.ShowReport(_result.Report);
        var document = await User.ParseJobAsync(JobFileName, Write(_result.Job)).ConfigureAwait(false);
        User.CheckSaving(JobFileName);
        return new Release(document)
        {
            Backups = _result.Backups,
            Secrets = _result.Secrets,
            SecretSources = _result.SecretSources,
            ComposeNames = file.Loader.Secrets.Asked,
            Report = _result.Report,
        };
    }

    // The versions of the secrets are known only when they are stored.
    public override async Task<JobDocument> CompleteAsync(JobDocument planned)
    {
        var text = Write(planned.Job);
        await User.SaveJobAsync(JobFileName, text).ConfigureAwait(false);
        return await User.ParseJobAsync(JobFileName, text).ConfigureAwait(false);
    }

    internal static string ServiceOf(string source) => source[(source.LastIndexOf('#') + 1)..];

    private static IEnumerable<Diagnostic> InOrder(IEnumerable<Diagnostic> problems) =>
        problems.OrderBy(problem => problem.Span?.File, StringComparer.Ordinal).ThenBy(problem => problem.Span?.Offset);

    private void Read() => _result = ComposeJob.Create(file, _known);

    // The items of the job's variable override the values of this machine, also those that do not look like secrets.
    private async Task RefuseUnreadableVariableAsync()
    {
        var hasStoredSecrets = Target.JobBefore?.TaskGroups.SelectMany(group => group.Tasks).SelectMany(TaskVariables.StoredIn).Any() == true;
        if (file.Loader.Secrets.Asked.Count == 0 && !hasStoredSecrets)
            return;
        if (await Target.Region.Releases.FindAsync(Target.JobId, Target.Namespace, Target.Cancellation).ConfigureAwait(false) is { LacksVariable: true })
            return;
        var path = JobSecrets.PathOf(Target.JobId);
        throw new DeployException($"The token may not read the variable {path}, whose secrets take precedence. Nothing was changed. "
            + "Run \"pbm up -ci github\" again with a management token, or add this rule to the token's policy:\n"
            + $"  namespace \"{Target.Namespace}\" {{ variables {{ path \"{path}\" {{ capabilities = [\"read\"] }} }} }}");
    }

    private async Task ReadSourcesAsync()
    {
        if (Target.JobBefore is not null && await Target.Variables.ReadAsync(DeployedSecrets.PathOf(Target.JobId)).ConfigureAwait(false) is { } record)
            _known = _known with { SourceOfSecret = new SecretRecord(record.Items).SourceOf };
    }

    /// <param name="stored">The job's variable, or null if the token may not read it.</param>
    private async Task ReadWithSecretsAsync(StoredItems? stored)
    {
        var path = JobSecrets.PathOf(Target.JobId);
        if (Target.Secrets.Shared is not null)
            file = file.WithSecrets(Target.Secrets.MergeShared(), isForPreview: true);
        else if (stored?.Items.Count > 0)
            file = file.WithSecrets(stored.Items);
        Target.Secrets.ValuesOfJob = stored?.Items.Values ?? [];
        Read();
        if (_result.Secrets.Count > 0)
            await Target.Secrets.ReadRecordAsync(Target.JobBefore).ConfigureAwait(false);
        if (stored is not null && Settings.Preview is null)
            LeaveOutOutdated(path, stored);

        var secrets = file.Loader.Secrets;
        if (secrets.Unexpanded.FirstOrDefault() is { } name)
        {
            throw new DeployException($"{name} in the variable {path} contains ${{…}}, which is not replaced there. Nothing was started. "
                + $"Set its whole value: {Target.Secrets.CommandToSet(path, [name])}");
        }

        if (secrets.Replaced.Count > 0)
            Target.AddNote(Target.Secrets.DescribeOverride(path, secrets.Replaced));
    }

    private void LeaveOutOutdated(string path, StoredItems stored)
    {
        var ignored = Target.Secrets.IgnoreOutdated(stored, file.Loader.Secrets.Asked);
        if (ignored.Count == 0)
            return;
        Target.AddNote($"{string.Join(", ", ignored)}: earlier deployments ignored the value in the variable {path}, so this one does too. "
            + "Set another value there to use it, or delete the item with pbm var set -remove.");
        file = file.WithSecrets(stored.Items.ExceptBy(ignored, item => item.Key).ToDictionary());
        Read();
    }

    private string Write(Job job) => JobHcl.Write(ComposeJob.WithSecretVersions(_result with { Job = job }, Target.Secrets.VersionsOf(_result.Secrets)));

    /// <summary>Those of the file, and the secrets that neither this machine nor the region has.</summary>
    private List<Diagnostic> FindProblems()
    {
        return [.. _result.Problems, .. _result.Secrets.Where(IsAbsent).Select(secret => secret.Problem).OfType<Diagnostic>()];

        // A preview that has failed for lack of a secret is deployed again, and needs the same advice.
        bool IsAbsent(ComposeSecret secret) => Settings.Preview is not null && secret.Origin == ValueOrigin.Unset
            ? !Target.Secrets.Has(secret.Path, secret.Key)
            : Target.Secrets.ValueOf(secret.Path, secret.Key) is null;
    }

    /// <exception cref="DeployException">There are errors: they were shown.</exception>
    private void RefuseErrors(IReadOnlyList<Diagnostic> problems)
    {
        var errors = InOrder(problems).Where(problem => problem.Severity == DiagnosticSeverity.Error).ToList();
        foreach (var error in errors)
            User.ShowError(file, error);
        if (errors.Count > 0)
            throw new DeployException($"{Path.GetFileName(App.Path)} has {errors.Count} problem{(errors.Count == 1 ? "" : "s")}. Nothing was started.");
    }

    private async Task ReadRegionAsync()
    {
        var nodes = await Target.ReadNodesAsync().ConfigureAwait(false);
        var driver = Target.Options.Driver ?? nodes.Summary.ContainerDriver
            ?? throw new DeployException(nodes.Summary.DescribeMissingEngine("A compose file"));
        if (!NodeSummary.IsContainerDriver(driver))
            throw new DeployException($"-driver: a compose file needs docker or podman, found {driver}") { IsUsage = true };
        _known = _known with
        {
            Driver = driver,
            Environment = Settings.EnvironmentKind,
            Running = Target.Running,
            Volumes = await Target.Volumes.ReadAsync().ConfigureAwait(false),
            Counts = await Target.ReadCountsAsync().ConfigureAwait(false),
            Nodes = nodes.AttributesOf(driver),
        };
        await ReadImagesAsync().ConfigureAwait(false);
    }

    private async Task ReadImagesAsync()
    {
        var ports = new Dictionary<string, IReadOnlyList<int>>();
        var folders = new Dictionary<string, IReadOnlyList<string>>();
        foreach (var users in _result.Images.GroupBy(image => image.Value, image => image.Key))
        {
            var (exposed, declared) = await Target.FindImageAsync(_known.Driver, users.Key).ConfigureAwait(false);
            foreach (var service in users)
            {
                ports[service] = exposed;
                if (declared is not null)
                    folders[service] = declared;
            }
        }

        _known = _known with { ImagePorts = ports, ImageVolumes = folders };
    }

    private async Task PullAsync()
    {
        var pulling = Target.Options.Promotion?.TakePulledAsync(_result.Images, Target, Repositories)
            ?? new ImagePulls(Target, _known.Driver, Repositories, Target.AddNote).RunAsync(_result);
        _known = _known with { Pulled = await pulling.ConfigureAwait(false) };
        if (_known.Pulled.Count > 0)
            await ReadImagesAsync().ConfigureAwait(false);
    }

    // A second job would start on empty volumes.
    private async Task CheckNameAsync()
    {
        var former = Settings.JobId(file.NameOfMainFile);
        if (former == Target.JobId || Target.JobBefore is not null)
            return;
        var hasVolumes = _known.Volumes!.Any(volume => volume.Name.StartsWith(AppJobs.VolumePrefixOf(former, Target.Namespace), StringComparison.Ordinal));
        if (hasVolumes || (await Target.ReadRunningGroupsAsync(former).ConfigureAwait(false)).Count > 0)
        {
            throw new DeployException($"The merged files name the project {file.Name}, but the region has it as {former}. Nothing was started. "
                + $"To keep its volumes and secrets, add -p {file.NameOfMainFile}. For a second job, add -p {file.Name}.");
        }
    }

    private async Task<Dictionary<ProjectUpload, StoredImage>> UploadFilesAsync()
    {
        var uploads = new Dictionary<ProjectUpload, StoredImage>();
        foreach (var upload in _result.Uploads)
        {
            var repository = $"{Repositories}/files/{App.NameOf(Path.GetRelativePath(App.Folder, upload.Path))}";
            var packed = await ProjectFiles.PackAsync(upload, Target.WorkFolder, Target.Cancellation).ConfigureAwait(false);
            uploads[upload] = await Target.Images.PushAsync(repository, Target.Options.Tag, packed, Target.Cancellation).ConfigureAwait(false);
        }

        return uploads;
    }
}
