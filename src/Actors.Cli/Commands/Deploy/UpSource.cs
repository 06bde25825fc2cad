using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Jobs;
using Actors.Cli.Http;
using Actors.Contracts;
using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.Deploy.Source;
using Actors.JobSpec;

namespace Actors.Cli.Commands.Deploy;

/// <summary><c>pbm up</c> for a solution, a project or a Dockerfile. Passwords, volumes and the job are stored only after the plan was confirmed.</summary>
/// <param name="folder">An existing folder for what is built.</param>
internal sealed class UpSource(Invocation invocation, ApiClient api, App app, UpSettings settings, string folder)
{
    private readonly string _id = settings.JobId(app.Name);
    private readonly string _place = settings.Namespace(invocation) ?? JobId.DefaultNamespace;
    private readonly AppReport _report = new();

    private string Repositories => $"{_place}/{App.NameOf(app.Name)}";

    public async Task<int> RunAsync()
    {
        await new UpRights(invocation, api, _id, _place).CheckSourceAsync(settings.Values).ConfigureAwait(false);
        await UpSteps.CheckVariablesAsync(invocation, api, _id, _place, SourceApp.VariablesOf(_id, settings.Values)).ConfigureAwait(false);
        var guard = await VersionGuard.BeginAsync(invocation, api, _id, _place, app.Folder).ConfigureAwait(false);
        var nodes = await RegionNodes.ExamineAsync(invocation, api).ConfigureAwait(false);
        var built = await BuildAsync(nodes.Summary).ConfigureAwait(false);
        var target = TargetOf(built, nodes) with { Running = guard.Known };
        target = target with { ImageVolumes = await FindImageVolumesAsync(built, target.ContainerDriver).ConfigureAwait(false) };
        var services = await UpSteps.UploadAsync(invocation, api, Choose(built, target), Repositories, settings.Tag, folder).ConfigureAwait(false);

        // Somebody may have scaled the job during the build.
        var counts = (await CurrentJob.ReadAsync(api, _id, _place, invocation.Cancellation).ConfigureAwait(false)).Counts;
        var model = SourceApp.Read(services, target with { Counts = counts }, _report);
        model = model with { MigrationHook = await UploadMigrationHookAsync(model).ConfigureAwait(false) };
        var text = JobHcl.Write(AppMapper.ToJob(model, _report));
        UpSteps.Show(invocation.Cli, _report);
        var name = $"{_id}.nomad.hcl";
        await UpSteps.WriteAsync(invocation, app, name, text).ConfigureAwait(false);
        return await SubmitAsync(model, await JobSource.ParseAsync(invocation, name, text).ConfigureAwait(false), nodes, guard).ConfigureAwait(false);
    }

    private async Task<BuiltApp> BuildAsync(NodeSummary nodes)
    {
        var current = await CurrentJob.ReadAsync(api, _id, _place, invocation.Cancellation).ConfigureAwait(false);
        if (await IsForWindowsAsync(nodes).ConfigureAwait(false))
            nodes = nodes.OnWindows();
        var driver = invocation.Flags.Text("driver") ?? nodes.KeptDriver(current.Drivers);
        var builder = new AppBuilder(nodes, driver, folder) { Settings = settings.Values.Build };
        var built = await UpSteps.BuildAsync(invocation, app, nodes, () => builder.BuildAsync(app, invocation.Cancellation)).ConfigureAwait(false);
        var images = settings.Values.Services.Where(service => service.Value.Image.Length > 0).Select(service => service.Key);
        settings.CheckServices(built.Services.Select(service => service.Name).Concat(images));
        return await UpSteps.InspectAsync(invocation, built).ConfigureAwait(false);
    }

    private async Task<bool> IsForWindowsAsync(NodeSummary nodes) => app.Kind == AppKind.Dotnet
        && invocation.Flags.Text("driver") is null or "raw_exec"
        && nodes.OnWindows().Nodes.Count > 0
        && (nodes.Kernel == NodeSummary.Windows || await new DotnetBuild(app.Folder, folder).TargetsWindowsAsync(app.Path, invocation.Cancellation).ConfigureAwait(false));

    private SourceTarget TargetOf(BuiltApp built, RegionNodes nodes) => new(_id, _place, built.Driver, settings.Values)
    {
        Architecture = built.Architecture,
        Environment = settings.Environment,
        HasSeveralNodes = nodes.Summary.Nodes.Count > 1,
        ContainerDriver = NodeSummary.IsContainerDriver(built.Driver) ? built.Driver : nodes.Summary.ContainerDriver,
        HasBridge = nodes.HaveBridge(built.Driver),
    };

    private async Task<Dictionary<string, IReadOnlyList<string>>> FindImageVolumesAsync(BuiltApp built, string? engine)
    {
        var found = built.Services.ToDictionary(service => service.Name, service => service.Image.Volumes);
        if (engine is null)
            return found;
        foreach (var (name, service) in settings.Values.Services.Where(service => service.Value.Image.Length > 0))
        {
            var (_, declared) = await UpSteps.FindImageAsync(invocation, api, engine, service.Image, folder).ConfigureAwait(false);
            if (declared is not null)
                found[name] = declared;
        }

        return found;
    }

    private BuiltApp Choose(BuiltApp built, SourceTarget target)
    {
        var dockerfile = app.Kind == AppKind.Dockerfile ? File.ReadAllText(app.Path) : null;
        var services = SourceChoice.Services(built.Services, target, _report);
        return built with { Services = [.. services.Select(service => SourceChoice.WithWebPort(service, dockerfile, target, _report))] };
    }

    private async Task<StoredImage?> UploadMigrationHookAsync(AppModel model)
    {
        if (model.Services.Where(service => service.Migrates).Min(service => service.Main.Dotnet?.Version) is not { } version)
            return null;
        var path = await MigrationHook.BuildAsync($"net{version}.0", folder, invocation.Cancellation).ConfigureAwait(false);
        var store = UpSteps.StoreOf(api, folder);
        return await store.PushFilesAsync($"{Repositories}/files/migrations", settings.Tag, path, invocation.Cancellation).ConfigureAwait(false);
    }

    private async Task<int> SubmitAsync(AppModel model, LoadedJob loaded, RegionNodes nodes, VersionGuard guard)
    {
        // Without volumes, the token needs no right to list them.
        var volumes = new ComposeVolumes(invocation, api, nodes, _place);
        var existing = model.Services.Any(service => service.Volumes.Count > 0) ? await volumes.ReadAsync().ConfigureAwait(false) : [];
        var sets = VolumePlan.Of(loaded.Job, existing, (_, problem) => throw new DeployException(problem));
        var passwords = new DatabasePasswords(new UpVariables(invocation, api, _place), model);
        if (await passwords.PlanAsync(sets).ConfigureAwait(false) is { Count: > 0 } items)
            invocation.Cli.Out.WriteLine($"Secret   {string.Join(", ", items)} → variable {JobSecrets.PathOf(_id)}");
        volumes.Describe(sets);
        return await UpSteps.SubmitAsync(invocation, api, app, loaded, _place, guard, sets, PrepareAsync).ConfigureAwait(false);

        async Task PrepareAsync()
        {
            await passwords.StoreAsync().ConfigureAwait(false);
            await volumes.CreateAsync(sets).ConfigureAwait(false);
            await volumes.ConfigureAsync(BackupPlan.Of(model)).ConfigureAwait(false);
        }
    }
}
