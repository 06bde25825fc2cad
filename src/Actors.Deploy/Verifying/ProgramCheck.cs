using Actors.Connection.Answers;
using Actors.Connection.Operations;
using Actors.Contracts.Jobs;
using Actors.Deploy.Deploying;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;

namespace Actors.Deploy.Verifying;

/// <summary>Starts the program of a service a second time inside a running instance, with <see cref="StartupHook"/>.</summary>
/// <param name="hook">The path of the compiled hook, or null if no service can be checked.</param>
/// <param name="isUnchanged">A check that has passed in the same run of the task is not repeated.</param>
internal sealed class ProgramCheck(DeployTarget target, Task<string>? hook, bool isUnchanged)
{
    private const int OldestVersion = 8;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly string[] CommandKeys = ["entrypoint", "command", "args"];

    public static bool IsNeeded(AppService service)
    {
        var isScheduled = service.Settings.Schedules.Values.Any(schedule => schedule.Command.Count == 0);
        if (service.Main.Dotnet is not { } dotnet || isScheduled || service.RunsOnce || service.Settings.Migrate == false)
            return false;
        return RunsProgram(service) || ((dotnet.HasFileDatabase || AskForTables(service) is not null) && CanLoadHook(service.Main));
    }

    /// <returns>Null if the service needs no check, or if its program might do more than build its host.</returns>
    public static IReadOnlyList<string>? FindCommand(AppService service) => IsNeeded(service) ? FindCommand(service.Main) : null;

    public static bool CanLoadHook(AppProgram program) => FindCommand(program) is not null;

    public Task<CheckOutput> RunAsync(AppService service) => RunAsync(service, ListQuestions(service), position: 0);

    /// <summary>Asks each instance only for the files of its databases, which its node then watches.</summary>
    /// <returns>The answer with the most files outside of volumes.</returns>
    public async Task<CheckOutput> ListFilesAsync(AppService service, int instances)
    {
        string[] questions = [$"{StartupHook.WithoutProgramVariable}=1"];
        var asked = Enumerable.Range(0, Math.Max(instances, 1)).Select(position => RunAsync(service, questions, position));
        var outputs = await Task.WhenAll(asked).ConfigureAwait(false);
        return outputs.MaxBy(output => output.FindUnkeptFiles(service).Count)!;
    }

    // Only the services of its host know the answers.
    private static bool RunsProgram(AppService service) =>
        service.Main.Dotnet is { UsesEfCore: true } or { UsesMemoryDatabase: true } or { UsesRedis: true } || RouteRules.MayMissRoutes(service);

    /// <summary>The value of <see cref="StartupHook.TablesVariable"/> for a program that sends its own SQL to a database of the job, or null.</summary>
    private static string? AskForTables(AppService service)
    {
        if (service.Main.Dotnet is not { ExpectsTables: true, UsesEfCore: false } dotnet || service.OwnDatabases.Count != 1)
            return null;
        var key = service.Main.ListKeys().LastOrDefault(MissingSettings.IsDatabaseKey);
        var providers = Array.FindAll(ServerProvider.Databases, known => known.IsUsedBy(dotnet));
        if (key is null || providers is not [var provider])
            return null;
        return $"{provider.Packages.First(dotnet.Packages.Contains)} {provider.ConnectionType} {DotnetProgram.VariableOf(key)}";
    }

    private static IReadOnlyList<string>? FindCommand(AppProgram main)
    {
        if (main.Dotnet is not { BuildsGenericHost: true, ForbidsHooks: false, Version: >= OldestVersion } dotnet)
            return null;
        var isBundled = !dotnet.Files.Any(file => file.EndsWith(".runtimeconfig.json", StringComparison.Ordinal));
        if (isBundled)
            return null;
        if (main.Executable is { } executable)
            return ServiceJob.IsForWindows(executable) ? null : [$"{ServiceJob.ProgramFolder}/{executable}"];
        var program = Path.GetFileName(dotnet.Command.ElementAtOrDefault(0));
        var isDirect = program == "dotnet" ? dotnet.Command.Count > 1 : dotnet.Files.Contains($"{program}.runtimeconfig.json");
        return isDirect && !CommandKeys.Any(main.Task.Config.ContainsKey) ? dotnet.Command : null;
    }

    private async Task<CheckOutput> RunAsync(AppService service, IEnumerable<string> questions, int position)
    {
        if (hook is null || FindCommand(service.Main) is not { } command)
            return CheckOutput.Skip($"That needs an untrimmed host of .NET {OldestVersion} or later on Linux, started by the image's own command");
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(target.Cancellation);
        try
        {
            var assembly = await File.ReadAllBytesAsync(await hook.ConfigureAwait(false), deadline.Token).ConfigureAwait(false);
            deadline.CancelAfter(Timeout);
            if (await FindInstanceAsync(service, position, deadline.Token).ConfigureAwait(false) is not { } instance)
                return CheckOutput.Skip("");
            string[] words = [NodeTools.WithHook, .. ListVariables(service, instance), .. questions, .. command];
            var request = new ExecRequest(service.Main.Task.Name, words, InNewContainer: false, HasTerminal: false);
            using var socket = await target.Region.Allocations.OpenExecAsync(instance.Id, request, deadline.Token).ConfigureAwait(false);
            return new CheckOutput(await TaskCommand.RunAsync(socket, assembly, deadline.Token).ConfigureAwait(false)) with { Instance = instance.Id };
        }
        catch (DeployException) when (hook.IsFaulted)
        {
            return CheckOutput.Skip("That needs the .NET SDK on this machine");
        }
        catch (Exception e) when (!target.Cancellation.IsCancellationRequested)
        {
            // Each client has its own types for failed requests.
            const string Forbidden = "That needs the permission alloc-exec, which a workflow gets when you repeat \"pbm up -ci github\"";
            return new CheckOutput(StartupHook.Skipped + (e is ApiException { IsForbidden: true } ? Forbidden : e.Message));
        }
    }

    private static IEnumerable<string> ListVariables(AppService service, ApiAllocation instance)
    {
        // A new secret restarts the task without a new version.
        var started = instance.TaskStates.Find(service.Main.Task.Name)?.StartedAt;
        yield return $"{StartupHook.CheckVariable}={instance.JobVersion}-{started?.UtcTicks}";
        yield return "DOTNET_gcServer=0";
        yield return "DOTNET_EnableDiagnostics=0";
    }

    private IEnumerable<string> ListQuestions(AppService service)
    {
        if (!RunsProgram(service))
            yield return $"{StartupHook.WithoutProgramVariable}=1";
        if (AskForTables(service) is { } tables)
            yield return $"{StartupHook.TablesVariable}={tables}";
        if (isUnchanged)
            yield return $"{StartupHook.ReuseVariable}=1";
        if (RouteRules.MayMissRoutes(service))
            yield return $"{StartupHook.RoutesVariable}=1";
    }

    // Each deployment asks the same instance, which has the record.
    private async Task<ApiAllocation?> FindInstanceAsync(AppService service, int position, CancellationToken cancellation)
    {
        var all = await target.Region.Jobs.ListAllocationsAsync(target.JobId, target.Namespace, cancellation).ConfigureAwait(false);
        var running = all.Where(allocation => allocation.TaskGroup == service.Name && allocation is { DesiredStatus: "run", ClientStatus: "running" });
        var latestFirst = running.OrderByDescending(allocation => allocation.JobVersion).ThenBy(allocation => allocation.Id, StringComparer.Ordinal);
        return latestFirst.ElementAtOrDefault(position);
    }
}

/// <param name="Text">The lines of <see cref="StartupHook"/>, among those of the program.</param>
internal sealed record CheckOutput(string Text)
{
    /// <summary>The ID of the allocation that has answered, or "".</summary>
    public string Instance { get; init; } = "";

    /// <param name="reason">Empty if there was nothing to check.</param>
    public static CheckOutput Skip(string reason) => new(StartupHook.Skipped + reason);

    /// <summary>The rest of each line that begins with a word of the hook.</summary>
    public List<string> All(string word) =>
        [.. Text.Split('\n').Where(line => line.StartsWith(word, StringComparison.Ordinal)).Select(line => line[word.Length..].TrimEnd('.'))];

    public string? Last(string word) => All(word).LastOrDefault();

    public bool Has(string word) => All(word).Count > 0;

    /// <summary>The files of a service's databases that no volume has.</summary>
    public List<string> FindUnkeptFiles(AppService service)
    {
        // Without a root of its own, a program also sees the lasting folders of its node.
        var files = All(StartupHook.DataSource).Distinct();
        var own = service.Main.Task.Driver == "raw_exec" ? files.Where(file => file.StartsWith("/local/", StringComparison.Ordinal)) : files;
        return [.. own.Where(file => !DatabaseFiles.IsSettled(service, file))];
    }
}
