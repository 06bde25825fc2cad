using System.Diagnostics;
using System.Globalization;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Jobs;
using Actors.Cli.Http;
using Actors.Cli.Terminal;
using Actors.Contracts;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Compose;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;

namespace Actors.Cli.Commands.Deploy;

/// <summary>The steps of <c>pbm up</c> that all kinds of applications share.</summary>
internal static class UpSteps
{
    public static void Note(CliContext cli, string text) => cli.Out.WriteLine($"{cli.Paint(Paint.Yellow, "Note")}     {text}");

    public static async Task<BuiltApp> BuildAsync(Invocation invocation, App app, NodeSummary nodes, Func<Task<BuiltApp>> build)
    {
        var output = invocation.Cli.Out;
        var begun = Stopwatch.GetTimestamp();
        output.WriteLine($"Building {Path.GetFileName(app.Path)}");
        output.Flush();
        var built = await build().ConfigureAwait(false);
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Built    {string.Join(", ", built.Services.Select(service => service.Name))} in {Stopwatch.GetElapsedTime(begun).TotalSeconds:0.0} s{(built.LeftOut.Count > 0 ? $" ({string.Join(", ", built.LeftOut)})" : "")}"));
        foreach (var note in new[] { built.Note, nodes.DescribeLeftOut(built.Driver) }.OfType<string>())
            Note(invocation.Cli, note);

        // Also if all nodes have this architecture now: others may be down, or join later.
        return built with { Architecture = nodes.ArchitectureFor(built.Driver) };
    }

    /// <summary>Finds the .NET programs in the images.</summary>
    public static async Task<BuiltApp> InspectAsync(Invocation invocation, BuiltApp built)
    {
        var services = new List<LocalService>();
        foreach (var service in built.Services)
        {
            var dotnet = await DotnetImage.ReadAsync(service.Image, service.CompiledAssembly, invocation.Cancellation).ConfigureAwait(false);
            services.Add(service with { Dotnet = dotnet is not null && service.IsAspNet ? dotnet with { IsAspNet = true } : dotnet });
        }

        return built with { Services = services };
    }

    public static void Show(CliContext cli, AppReport report)
    {
        foreach (var (index, line) in report.Found.Index())
            cli.Out.WriteLine((index == 0 ? "Found    " : "         ") + line);
        foreach (var note in report.Notes)
            Note(cli, note);
    }

    public static ImageUploader StoreOf(ApiClient api, string folder) => new(
        async (request, cancellation) =>
        {
            try
            {
                return await api.SendRawAsync(request, cancellation).ConfigureAwait(false);
            }
            catch (CommandFailedException e)
            {
                throw new HttpRequestException(e.Message, e);
            }
        },
        folder);

    /// <summary>Reads an image that is not built from the region or from the engine of this machine. Nothing is pulled.</summary>
    /// <returns>Its ports, and its <c>VOLUME</c> paths or null if they are unknown.</returns>
    public static async Task<(IReadOnlyList<int> Ports, IReadOnlyList<string>? Volumes)> FindImageAsync(
        Invocation invocation, ApiClient api, string engine, string name, string folder)
    {
        if (RegionImage.Parse(name) is { } image)
        {
            var version = image.Digest.Length > 0 ? image.Digest : image.Tag;
            if (await StoreOf(api, folder).FindConfigurationAsync(image.Repository, version, invocation.Cancellation).ConfigureAwait(false) is { } stored)
                return (stored.ExposedPorts, stored.Volumes);
        }

        return ([], await EngineImage.FindVolumesAsync(engine, name, folder, invocation.Cancellation).ConfigureAwait(false));
    }

    public static async Task<IReadOnlyList<BuiltService>> UploadAsync(Invocation invocation, ApiClient api, BuiltApp built, string prefix, string tag, string folder)
    {
        var store = StoreOf(api, folder);
        var services = new List<BuiltService>();
        foreach (var service in built.Services)
        {
            var repository = prefix.EndsWith("/" + service.Name, StringComparison.Ordinal) ? prefix : $"{prefix}-{service.Name}";
            var image = await store.PushAsync(repository, service.Program is null ? tag : $"{tag}-program", service.Image, invocation.Cancellation).ConfigureAwait(false);
            services.Add(new BuiltService(service.Name, service.Source, image, service.Program, service.Port, service.IsAspNet) { Dotnet = service.Dotnet });
        }

        invocation.Cli.Out.WriteLine($"Uploaded {Size(services.Sum(service => service.Image.UploadedBytes))} ({Size(services.Sum(service => service.Image.ReusedBytes))} reused)");
        return services;
    }

    /// <summary>Saves a generated job file if <c>-write</c> asks for it.</summary>
    public static async Task WriteAsync(Invocation invocation, App app, string name, string text)
    {
        if (!invocation.Flags.IsOn("write"))
            return;
        await NewFile.WriteAsync(invocation, Path.Combine(app.Folder, name), text).ConfigureAwait(false);
        invocation.Cli.Out.WriteLine($"Written  {name}");
    }

    private static string Size(long bytes) => bytes < 1_000_000 ? string.Create(CultureInfo.InvariantCulture, $"{(bytes + 999) / 1000} KB") : string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e6:0} MB");

    /// <exception cref="CommandFailedException">The job needs variables that the region does not have: the message names them.</exception>
    public static async Task CheckVariablesAsync(Invocation invocation, ApiClient api, string id, string place, IReadOnlyList<RequiredVariable> variables)
    {
        var missing = new List<(RequiredVariable Variable, IReadOnlyList<string> Keys)>();
        foreach (var variable in variables)
        {
            try
            {
                var found = (await api.GetAsync(Variables.VarCommands.PathOf(variable.Path), invocation.Cancellation,
                    ("namespace", variable.Namespace ?? place)).ConfigureAwait(false)).As<ApiVariable>();
                var keys = found.Items.Select(item => item.Name).ToHashSet(StringComparer.Ordinal);
                if (variable.Keys.Where(key => !keys.Contains(key)).ToList() is { Count: > 0 } absent)
                    missing.Add((variable, absent));
            }
            catch (ApiException e) when (e.Status == System.Net.HttpStatusCode.NotFound)
            {
                missing.Add((variable, variable.Keys));
            }
            catch (ApiException e) when (e.Status == System.Net.HttpStatusCode.Forbidden)
            {
                // Who may run a job need not be able to read its secrets.
            }
        }

        if (missing.Count == 0)
            return;
        var option = place == JobId.DefaultNamespace ? "" : $" -namespace {place}";
        throw new CommandFailedException($"Job \"{id}\" needs variables that are not set. Nothing was started. Set them first:\n"
            + string.Join('\n', missing.Select(entry => $"  pbm var set{option} {ShellWord.Quote(entry.Variable.Path)} {(entry.Keys.Count == 0 ? "<key>=<value>" : string.Join(' ', entry.Keys.Select(key => $"{ShellWord.Quote(key)}=<value>")))}")));
    }

    /// <param name="volumes">Those that <paramref name="prepare"/> creates.</param>
    /// <param name="prepare">Gives the region what the job needs, after the plan was confirmed.</param>
    public static async Task<int> SubmitAsync(
        Invocation invocation, ApiClient api, App app, LoadedJob loaded, string place, VersionGuard guard,
        IReadOnlyList<VolumeSet>? volumes = null, Func<Task>? prepare = null)
    {
        await guard.CheckAsync().ConfigureAwait(false);
        var keys = new UpVariables(invocation, api, place).KeyRings();
        loaded = loaded with { Job = await keys.PlanAsync(loaded.Job, guard.Known, TimeProvider.System.GetUtcNow()).ConfigureAwait(false) };
        var (run, hasPrevious) = await UpPlan.ConfirmAsync(invocation, api, loaded.Job, place, WaitingFor(volumes ?? [], loaded.Job)).ConfigureAwait(false);
        if (!run)
            return 0;
        if (prepare is not null)
            await prepare().ConfigureAwait(false);
        await keys.StoreAsync().ConfigureAwait(false);
        return await RunAsync(invocation, api, app, loaded, place, guard, hasPrevious).ConfigureAwait(false);
    }

    /// <summary>The groups that need volumes which do not exist yet.</summary>
    public static List<string> WaitingFor(IReadOnlyList<VolumeSet> volumes, Job job) =>
        [.. job.TaskGroups.Where(group => volumes.SelectMany(set => set.Missing).Any(volume => group.Volumes.ContainsKey(volume.Name)))
            .Select(group => group.Name)];

    /// <summary>Registers a job whose plan was confirmed, and follows it.</summary>
    /// <returns>0 only if this version runs and works.</returns>
    public static async Task<int> RunAsync(Invocation invocation, ApiClient api, App app, LoadedJob loaded, string place, VersionGuard guard, bool hasPrevious)
    {
        var origin = await SourceOrigin.FindAsync(app.Folder, invocation.Cli.Variable, invocation.Cancellation).ConfigureAwait(false);
        var answer = await guard.RegisterAsync(loaded, origin).ConfigureAwait(false);
        var code = await FollowUp.RunAsync(invocation, api, answer, "Job registration successful", loaded.Warnings).ConfigureAwait(false);
        if (invocation.Flags.IsOn("detach") || loaded.Job.Stop == true)
            return code;

        var version = (ulong)answer.JobModifyIndex;
        var result = new UpResult(invocation, api, loaded.Job, place);
        if (loaded.Job.Multiregion is null && await guard.FindSuccessorAsync(version).ConfigureAwait(false) is { } successor)
            throw new CommandFailedException($"{successor} meanwhile, so the version of this command does not run.");
        if (code == 0)
            return await result.VerifyAsync().ConfigureAwait(false) ? 0 : 1;
        await result.ShowRemainsAsync(isPrevious: hasPrevious && code == 1).ConfigureAwait(false);
        return code;
    }
}
