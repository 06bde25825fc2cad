using System.Text.RegularExpressions;
using Actors.Connection.Answers;
using Actors.Connection.Operations;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Deploying;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;
using Actors.State.Images;

namespace Actors.Deploy.Verifying;

/// <summary>What a task that does not start has left behind.</summary>
/// <param name="Trace">The exceptions and stack frames at the end of its logs.</param>
internal sealed record StartFailure(string Trace)
{
    /// <summary>It runs, and its requests fail.</summary>
    public bool IsRunning { get; init; }

    /// <summary>Why its driver could not even create it, or null if it has run.</summary>
    public string? DriverError { get; init; }

    public bool IsOutOfMemory { get; init; }

    /// <summary>The folder to which it may not write, or null.</summary>
    public string? DeniedFolder { get; init; }
}

/// <summary>Says what would help the services whose new instances have failed.</summary>
internal sealed partial class StartFailures(DeployTarget target, AppReport report)
{
    private const int TailBytes = 32 * 1024;

    private static readonly TimeSpan LogTimeout = TimeSpan.FromSeconds(10);

    /// <param name="registeredAt">The index at which the version was registered. Earlier instances say nothing about it.</param>
    public async Task<List<Finding>> FindAsync(long registeredAt)
    {
        var all = await target.Region.Jobs.ListAllocationsAsync(target.JobId, target.Namespace, target.Cancellation).ConfigureAwait(false);
        var troubled = all.Where(allocation => allocation.CreateIndex >= registeredAt && allocation.Problem.Length > 0).ToList();
        var findings = new List<Finding>();
        foreach (var service in report.Services)
        {
            // The migrations of a service run its program, in its group or in one of their own.
            var own = troubled.Where(allocation => allocation.TaskGroup == service.Name || allocation.TaskGroup == Migrations.NameOf(service));
            if (own.MaxBy(allocation => allocation.CreateIndex) is not { } latest)
                continue;
            var failure = await ReadAsync(latest).ConfigureAwait(false);
            if (failure is not null && Explain(service, failure, report, target.Options.Folder) is { } finding)
                findings.Add(finding);
        }

        return findings;
    }

    /// <summary>The same for services that run, and whose addresses answer with errors. Many programs read a setting only for a request.</summary>
    public async Task<List<Finding>> FindInRequestsAsync(IReadOnlyList<string> names)
    {
        var unexplained = names.Except(report.Fixable.Select(finding => finding.Service)).ToList();
        if (unexplained.Count == 0)
            return [];
        var all = await target.Region.Jobs.ListAllocationsAsync(target.JobId, target.Namespace, target.Cancellation).ConfigureAwait(false);
        var findings = new List<Finding>();
        foreach (var service in report.Services.Where(service => unexplained.Contains(service.Name)))
        {
            var running = all.Where(allocation => allocation.TaskGroup == service.Name && allocation.ClientStatus == "running");
            if (running.MaxBy(allocation => allocation.CreateIndex) is not { } latest)
                continue;
            var trace = await ReadTraceAsync(latest, service.Main.Task.Name).ConfigureAwait(false);
            if (trace.Length > 0 && Explain(service, new StartFailure(trace) { IsRunning = true }, report, target.Options.Folder) is { } finding)
                findings.Add(finding);
        }

        return findings;
    }

    /// <param name="folder">That of the application.</param>
    internal static Finding? Explain(AppService service, StartFailure failure, AppReport report, string folder)
    {
        var symptom = failure.IsRunning ? "answers with an exception" : "crashes at its start";
        var crash = Finding.Doubt(service.Name, Evidence.Observed, $"{service.Name} {symptom}.");
        if (failure.DriverError is { } error)
            return report.Input == ApplicationKinds.Compose && LacksImage(service.Main, error) ? AdviseBuild(service, folder) : null;
        if (failure.IsOutOfMemory)
            return CheckRules.WithMoreMemory(crash with { Problem = $"{service.Name} runs out of memory." }, service, report.Input);
        if (service.Main.Dotnet is null)
            return null;
        if (failure.DeniedFolder is { } denied)
            return DatabaseFiles.WithFix(crash with { Problem = $"{service.Name} may not write to {denied}." }, report.Input, service, [denied]);
        return new MissingServers(report.Input, report.Services, service).Explain(crash, failure.Trace, [])
            ?? FindMissingTables(service, failure.Trace)
            ?? FindMissingFile(crash, failure.Trace)
            ?? FindMissingSecret(service, failure.Trace);
    }

    // A driver also fails for a device or a mount, and then does not name the image.
    private static bool LacksImage(AppProgram program, string error) =>
        program.Build is null && error.Contains(program.Task.ConfiguredImage(), StringComparison.Ordinal);

    private static Finding AdviseBuild(AppService service, string folder)
    {
        var solution = Directory.EnumerateFiles(folder, "*.sln*").Where(Building.Solution.IsSolution).Order(StringComparer.Ordinal).FirstOrDefault();
        var alternative = solution is null ? "" : $" Or deploy the solution instead: pbm up {Path.GetFileName(solution)}";
        var advice = $"If its image is built from this repository and is in no registry, add \"build\" to its service in the compose file.{alternative}";
        return new Finding(service.Name, Evidence.Observed, $"The node cannot create the container of {service.Name}.") { Advice = advice };
    }

    private static Finding? FindMissingTables(AppService service, string trace)
    {
        var isInQuery = trace.Contains("Microsoft.EntityFrameworkCore.Storage.RelationalCommand", StringComparison.Ordinal);
        if (!isInQuery || !Migrations.AreUndecided(service) || trace.Contains("Migrator", StringComparison.Ordinal))
            return null;
        var problem = $"{service.Name} fails in a query, and nothing has created its tables before.";
        return Finding.Doubt(service.Name, Evidence.Guessed, problem).FixedBy(new() { Migrate = true });
    }

    private static Finding? FindMissingFile(Finding crash, string trace)
    {
        if (MissingFile().Match(trace) is not { Success: true } match)
            return null;
        return crash with
        {
            Problem = $"{crash.Problem} It cannot find {match.Groups["path"].Value}.",
            Advice = "It has only the files that its build publishes. Copy the file to the output in the project file, and use a path below the program.",
            Remark = "If it writes there, list the folder under \"keep\".",
        };
    }

    private static Finding? FindMissingSecret(AppService service, string trace)
    {
        var messages = string.Join('\n', trace.Split('\n').Where(line => !StackFrame().IsMatch(line)));
        var settings = service.Main.Dotnet!.ConfigurationIn(EnvironmentName.Of(service.Main), []);
        var keys = SettingKey().Matches(messages).Select(match => DotnetProgram.KeyOf(match.Value)).Distinct()
            .Where(key => !service.Main.Sets(key) && settings.GetValueOrDefault(key, "").Length == 0).ToList();
        const string Remark = "Then set each secret with \"pbm var set\".";
        if (keys.Count == 0)
            return MissingSecrets.Find(service) is { } guess ? guess with { Level = FindingLevel.Doubt, Remark = Remark } : null;
        var problem = $"{service.Name} fails with an error that names {string.Join(" and ", keys)}, for which it has no value.";
        var finding = Finding.Doubt(service.Name, Evidence.Observed, problem).FixedBy(MissingSettings.AsSecrets(service, keys));
        return finding with { Remark = Remark };
    }

    private async Task<StartFailure?> ReadAsync(ApiAllocation allocation)
    {
        var tasks = allocation.TaskStates.Where(task => task.Value.Failed || task.Value.Restarts > 0 || task.Value.Events.Any(IsDriverFailure));
        if (tasks.FirstOrDefault() is not { Name: { } name, Value: var state })
            return null;
        var hasRun = state.Events.Any(happened => happened.Type == TaskEventTypes.Started);
        return new StartFailure(await ReadTraceAsync(allocation, name).ConfigureAwait(false))
        {
            DriverError = hasRun ? null : state.Events.LastOrDefault(IsDriverFailure)?.DisplayMessage,
            IsOutOfMemory = FindDetail(TaskEvent.MemoryLimit) is not null,
            DeniedFolder = FindDetail(UnsavedFiles.DeniedKey),
        };

        string? FindDetail(string key) => state.Events.Select(happened => happened.Details[key]).LastOrDefault(value => !string.IsNullOrEmpty(value));

        static bool IsDriverFailure(ApiTaskEvent happened) => happened.Type == TaskEventTypes.DriverFailure;
    }

    private static bool IsOfException(string line) =>
        StackFrame().IsMatch(line) || MissingFile().IsMatch(line) || line.Contains("Exception", StringComparison.Ordinal);

    // Logging frameworks write exceptions to standard output.
    private async Task<string> ReadTraceAsync(ApiAllocation allocation, string task)
    {
        var errors = await ReadTraceAsync(new TaskLog(allocation.Id, task, "stderr")).ConfigureAwait(false);
        return errors.Length > 0 ? errors : await ReadTraceAsync(new TaskLog(allocation.Id, task, "stdout")).ConfigureAwait(false);
    }

    private async Task<string> ReadTraceAsync(TaskLog log)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(target.Cancellation);
        deadline.CancelAfter(LogTimeout);
        try
        {
            var range = new TextRange(TailBytes, Follows: false);
            using var reader = new StreamReader(await target.Region.Allocations.OpenLogAsync(log, range, deadline.Token).ConfigureAwait(false));
            var lines = (await reader.ReadToEndAsync(deadline.Token).ConfigureAwait(false)).Split('\n');
            return string.Join('\n', lines.Where(IsOfException));
        }
        catch (Exception) when (!target.Cancellation.IsCancellationRequested)
        {
            // The token need not read logs, and the failure is reported also without advice.
            return "";
        }
    }

    [GeneratedRegex(@"(File name:|Could not find (file|a part of the path)) '(?<path>/[^']+)'", RegexOptions.ExplicitCapture)]
    private static partial Regex MissingFile();

    [GeneratedRegex(@"^\s+at \S")]
    private static partial Regex StackFrame();

    [GeneratedRegex(@"\b[A-Z][A-Za-z]+((:|__)[A-Z][A-Za-z0-9]+)+\b")]
    private static partial Regex SettingKey();
}
