using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Jobs;
using Actors.Cli.Http;
using Actors.Contracts;
using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Compose;
using Actors.Deploy.Images;
using Actors.Deploy.Source;
using Actors.JobSpec;

namespace Actors.Cli.Commands.Deploy;

/// <summary><c>pbm up</c> for a compose file. Secrets, volumes and the job reach the region only after the plan was confirmed.</summary>
/// <param name="folder">An existing folder for what is built.</param>
internal sealed class UpCompose(Invocation invocation, ApiClient api, App app, UpSettings settings, string folder)
{
    private readonly ComposeFile _file = ComposeProject.Read(invocation, app.Path);
    private readonly string _place = settings.Namespace(invocation) ?? JobId.DefaultNamespace;

    /// <summary>The file of a source such as <c>compose.yaml#web</c>; null for other sources.</summary>
    public static string? FileOf(string source) => source.Split('#') is [var file, _] && Path.GetExtension(file) is ".yaml" or ".yml" ? file : null;

    /// <summary>How a compose file builds the services that a job file names as sources.</summary>
    /// <exception cref="DeployException">The file does not exist, or does not build one of them.</exception>
    public static Dictionary<string, DockerfileSource> BuildsOf(Invocation invocation, string root, string file, IEnumerable<string> sources)
    {
        var path = Path.GetFullPath(file, root);
        var builds = File.Exists(path)
            ? ComposeJob.Create(ComposeProject.Read(invocation, path), new ComposeTarget("", "", "") { Profiles = ["*"] }).Builds
            : throw new DeployException($"A task is built from {file}, which does not exist.");
        return sources.Select(source => source[(file.Length + 1)..]).ToDictionary(name => name, name => builds.GetValueOrDefault(name) ?? throw new DeployException($"A task is built from the service {name} of {file}, which has no such service with \"build\"."));
    }

    public async Task<int> RunAsync()
    {
        var target = new ComposeTarget(settings.JobId(_file.Name), _place, "docker") { Profiles = invocation.Flags.List("profile"), Settings = settings.Values };
        foreach (var line in _file.FurtherFiles)
            invocation.Cli.Out.WriteLine($"Merged   {line}");
        var nodes = await ExamineNodesAsync(target).ConfigureAwait(false);
        var guard = await VersionGuard.BeginAsync(invocation, api, target.JobId, _place, app.Folder).ConfigureAwait(false);
        var (volumes, secrets) = (new ComposeVolumes(invocation, api, nodes, _place), new ComposeSecrets(invocation, api, _place));
        target = await WithRegionAsync(target with { Environment = settings.Environment, Running = guard.Known }, nodes, volumes).ConfigureAwait(false);
        await CheckNameAsync(target).ConfigureAwait(false);
        var result = ComposeJob.Create(_file, target);
        await secrets.ReadAsync(result.Secrets).ConfigureAwait(false);
        Check([.. result.Problems, .. secrets.Problems(result.Secrets)]);
        settings.CheckServices(result.Services);
        await RightsFor(target).CheckChangesAsync(result, secrets.Changes(result.Secrets).Select(changed => changed.Key)).ConfigureAwait(false);
        await UpSteps.CheckVariablesAsync(invocation, api, target.JobId, _place, SourceApp.VariablesOf(target.JobId, settings.Values)).ConfigureAwait(false);

        // The images tell further ports and volumes.
        target = await WithUploadsAsync(target with { HasSecret = secrets.Has }, result, nodes.Summary).ConfigureAwait(false);
        result = ComposeJob.Create(_file, target);
        Check(result.Problems);
        UpSteps.Show(invocation.Cli, result.Report);
        ShowNotes([.. result.Problems, .. secrets.Problems(result.Secrets)]);
        var keys = new UpVariables(invocation, api, _place).KeyRings();
        result = result with { Job = await keys.PlanAsync(result.Job, guard.Known, TimeProvider.System.GetUtcNow()).ConfigureAwait(false) };
        secrets.Describe(result.Secrets);
        volumes.Describe(result.Volumes);

        var name = $"{target.JobId}.nomad.hcl";
        var planned = await JobSource.ParseAsync(invocation, name, JobHcl.Write(ComposeJob.WithSecretVersions(result, secrets.Versions(result.Secrets)))).ConfigureAwait(false);
        if (invocation.Flags.IsOn("write") && File.Exists(Path.Combine(app.Folder, name)))
            throw new UsageException($"-write: {name} exists already");
        await guard.CheckAsync().ConfigureAwait(false);
        var unplaced = UpSteps.WaitingFor(result.Volumes, result.Job);
        var (run, hasPrevious) = await UpPlan.ConfirmAsync(invocation, api, planned.Job, _place, unplaced).ConfigureAwait(false);
        if (!run)
        {
            await UpSteps.WriteAsync(invocation, app, name, planned.Text).ConfigureAwait(false);
            return 0;
        }

        // The question may have been open for long, and the secrets belong to the version that runs.
        await guard.CheckAsync().ConfigureAwait(false);
        await volumes.CreateAsync(result.Volumes).ConfigureAwait(false);
        await volumes.ConfigureAsync(result.Backups).ConfigureAwait(false);
        await secrets.StoreAsync(result.Secrets).ConfigureAwait(false);
        await keys.StoreAsync().ConfigureAwait(false);
        var text = JobHcl.Write(ComposeJob.WithSecretVersions(result, secrets.Versions(result.Secrets)));
        await UpSteps.WriteAsync(invocation, app, name, text).ConfigureAwait(false);
        return await UpSteps.RunAsync(invocation, api, app, await JobSource.ParseAsync(invocation, name, text).ConfigureAwait(false), _place, guard, hasPrevious).ConfigureAwait(false);
    }

    // A second job would start on empty volumes.
    private async Task CheckNameAsync(ComposeTarget target)
    {
        var former = settings.JobId(_file.NameOfMainFile);
        if (former == target.JobId || target.Running is not null)
            return;
        var hasVolumes = target.Volumes!.Any(volume => volume.Name.StartsWith(ComposeJob.VolumePrefix(former, _place), StringComparison.Ordinal));
        if (hasVolumes || (await CurrentJob.ReadAsync(api, former, _place, invocation.Cancellation).ConfigureAwait(false)).Groups.Count > 0)
        {
            throw new CommandFailedException($"The merged files name the project {_file.Name}, but the region has it as {former}. Nothing was started. "
                + $"To keep its volumes and secrets, add -p {_file.NameOfMainFile}. For a second job, add -p {_file.Name}.");
        }
    }

    private UpRights RightsFor(ComposeTarget target) => new(invocation, api, target.JobId, _place);

    private async Task<RegionNodes> ExamineNodesAsync(ComposeTarget target)
    {
        try
        {
            await RightsFor(target).CheckComposeAsync(ComposeJob.Create(_file, target)).ConfigureAwait(false);
            return await RegionNodes.ExamineAsync(invocation, api).ConfigureAwait(false);
        }
        catch (Exception e) when (e is CommandFailedException or ApiException)
        {
            // The mistakes of the file can be corrected without a region.
            Check(ComposeJob.Create(_file, target).Problems);
            throw;
        }
    }

    private async Task<ComposeTarget> WithRegionAsync(ComposeTarget target, RegionNodes nodes, ComposeVolumes volumes)
    {
        var driver = invocation.Flags.Text("driver") ?? nodes.Summary.ContainerDriver ?? throw new DeployException("A compose file needs nodes with Docker or Podman, and no node that is ready has one.");
        if (!NodeSummary.IsContainerDriver(driver))
            throw new UsageException($"-driver: a compose file needs docker or podman, found {driver}");
        var (ports, folders) = (new Dictionary<string, IReadOnlyList<int>>(), new Dictionary<string, IReadOnlyList<string>>());
        foreach (var users in ComposeJob.Create(_file, target).Images.GroupBy(image => image.Value, image => image.Key))
        {
            var (exposed, declared) = await UpSteps.FindImageAsync(invocation, api, driver, users.Key, folder).ConfigureAwait(false);
            foreach (var service in users)
            {
                ports[service] = exposed;
                if (declared is not null)
                    folders[service] = declared;
            }
        }

        var prefix = $"driver.{driver}.";
        var attributes = nodes.Details.Select(node => node.Attributes
            .Where(attribute => attribute.Name.StartsWith(prefix, StringComparison.Ordinal))
            .ToDictionary(attribute => attribute.Name[prefix.Length..], attribute => attribute.Value));
        return target with
        {
            Driver = driver,
            ImagePorts = ports,
            Volumes = await volumes.ReadAsync().ConfigureAwait(false),
            Counts = (await CurrentJob.ReadAsync(api, target.JobId, _place, invocation.Cancellation).ConfigureAwait(false)).Counts,
            ImageVolumes = folders,
            Nodes = [.. attributes.Where(node => node.Count > 0)],
        };
    }

    private async Task<ComposeTarget> WithUploadsAsync(ComposeTarget target, ComposeResult needs, NodeSummary nodes)
    {
        var prefix = $"{_place}/{App.NameOf(target.JobId)}";
        if (needs.Builds.Count > 0)
        {
            var built = await UpSteps.BuildAsync(invocation, app, nodes, () => new AppBuilder(nodes, target.Driver, folder).BuildServicesAsync(Path.GetFileName(app.Path), needs.Builds, invocation.Cancellation)).ConfigureAwait(false);
            built = await UpSteps.InspectAsync(invocation, built).ConfigureAwait(false);
            var stored = await UpSteps.UploadAsync(invocation, api, built, prefix, settings.Tag, folder).ConfigureAwait(false);
            static string NameOf(string source) => source[(source.LastIndexOf('#') + 1)..];
            target = target with
            {
                Architecture = built.Architecture,
                Built = stored.ToDictionary(service => NameOf(service.Source), service => service.Image),
                Dotnet = stored.ToDictionary(service => NameOf(service.Source), service => service.Dotnet),
                ImageVolumes = target.ImageVolumes
                    .Concat(built.Services.Select(service => KeyValuePair.Create(NameOf(service.Source), service.Image.Volumes))).ToDictionary(),
                ImagePorts = target.ImagePorts.Concat(built.Services.Select(service => KeyValuePair.Create(NameOf(service.Source), service.Image.ExposedPorts))).ToDictionary(),
            };
        }

        var (store, uploads) = (UpSteps.StoreOf(api, folder), new Dictionary<ProjectUpload, StoredImage>());
        foreach (var upload in needs.Uploads)
        {
            var repository = $"{prefix}/files/{App.NameOf(Path.GetRelativePath(app.Folder, upload.Path))}";
            var packed = await ProjectFiles.PackAsync(upload, folder, invocation.Cancellation).ConfigureAwait(false);
            uploads[upload] = await store.PushAsync(repository, settings.Tag, packed, invocation.Cancellation).ConfigureAwait(false);
        }

        return target with { Uploads = uploads };
    }

    /// <exception cref="CommandFailedException">There are errors: they were shown.</exception>
    private void Check(IReadOnlyList<Diagnostic> problems)
    {
        var errors = InOrder(problems).Where(problem => problem.Severity == DiagnosticSeverity.Error).ToList();
        foreach (var error in errors)
            invocation.Cli.Error.WriteLine(_file.Render(error, invocation.Cli.UseColor));
        if (errors.Count > 0)
            throw new CommandFailedException($"{Path.GetFileName(app.Path)} has {errors.Count} problem{(errors.Count == 1 ? "" : "s")}. Nothing was started.");
    }

    private void ShowNotes(IReadOnlyList<Diagnostic> notes)
    {
        foreach (var same in InOrder(notes).GroupBy(note => (note.Span?.File, note.Message)))
            UpSteps.Note(invocation.Cli, $"{same.Key.File}:{string.Join(',', same.Select(note => note.Span?.Line).Distinct())}: {same.Key.Message}.");
    }

    private static IEnumerable<Diagnostic> InOrder(IEnumerable<Diagnostic> problems) =>
        problems.OrderBy(problem => problem.Span?.File, StringComparer.Ordinal).ThenBy(problem => problem.Span?.Offset);
}
