using System.Diagnostics;
using System.Globalization;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Jobs;
using Actors.Cli.Http;
using Actors.Cli.Terminal;
using Actors.Contracts;
using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;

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

    public static async Task<IReadOnlyList<BuiltService>> UploadAsync(Invocation invocation, ApiClient api, BuiltApp built, string prefix, string tag, string folder)
    {
        var store = StoreOf(api, folder);
        var services = new List<BuiltService>();
        foreach (var service in built.Services)
        {
            var repository = prefix.EndsWith("/" + service.Name, StringComparison.Ordinal) ? prefix : $"{prefix}-{service.Name}";
            var image = await store.PushAsync(repository, service.Program is null ? tag : $"{tag}-program", service.Image, invocation.Cancellation).ConfigureAwait(false);
            services.Add(new BuiltService(service.Name, service.Source, image, service.Program, service.Port, service.IsAspNet));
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
                var found = (await api.GetAsync(Variables.VarCommands.PathOf(variable.Path), invocation.Cancellation, ("namespace", variable.Namespace ?? place)).ConfigureAwait(false)).Body;
                var keys = found.Members("Items").Select(item => item.Name).ToHashSet(StringComparer.Ordinal);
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
            + string.Join('\n', missing.Select(entry => $"  pbm var set{option} {entry.Variable.Path} {(entry.Keys.Count == 0 ? "<key>=<value>" : string.Join(' ', entry.Keys.Select(key => $"{key}=<value>")))}")));
    }

    public static async Task<int> SubmitAsync(Invocation invocation, ApiClient api, App app, LoadedJob loaded, string place)
    {
        var (run, hasPrevious) = await UpPlan.ConfirmAsync(invocation, api, loaded.Job, place).ConfigureAwait(false);
        return run ? await RunAsync(invocation, api, app, loaded, place, hasPrevious).ConfigureAwait(false) : 0;
    }

    /// <summary>Registers a job whose plan was confirmed, and follows it.</summary>
    public static async Task<int> RunAsync(Invocation invocation, ApiClient api, App app, LoadedJob loaded, string place, bool hasPrevious)
    {
        var cli = invocation.Cli;
        var origin = await SourceOrigin.FindAsync(app.Folder, cli.Variable, invocation.Cancellation).ConfigureAwait(false);
        var answer = await JobRegistration.SendAsync(api, loaded, origin, [("namespace", place)], null, invocation.Cancellation).ConfigureAwait(false);
        var code = await FollowUp.RunAsync(invocation, api, answer.Body, "Job registration successful", loaded.Warnings).ConfigureAwait(false);
        if (!invocation.Flags.IsOn("detach"))
            await UpResult.ShowAsync(invocation, api, loaded.Job, place, isPrevious: hasPrevious && code == 1).ConfigureAwait(false);
        return code;
    }
}
