using Actors.Connection.Answers;
using Actors.Connection.Operations;
using Actors.Contracts.Jobs;
using Actors.Deploy.Deploying;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;

namespace Actors.Deploy.Verifying;

/// <summary>Looks at the databases of the .NET services that have started. It changes no data, and never fails a deployment.</summary>
internal sealed class DataObservation(DeployTarget target, Job job, AppReport report)
{
    /// <summary>
    /// Reads the hook, and starts the program with it. If memory runs out, this process is killed. A passed check is recorded in the instance.
    /// The arguments are the ID of the task's run, the ID of a run whose record may be reused, the program's folder, and its command.
    /// </summary>
    internal const string CheckScript = $"""
        set -e
        run=$1 reusable=$2 home=$3; shift 3
        if [ -z "$home" ]; then home=$NOMAD_TASK_DIR/app; set -- "$home/$1"; fi
        hook=$NOMAD_ALLOC_DIR/tmp/actors-check-$$.dll
        passed=$NOMAD_ALLOC_DIR/tmp/actors-check-passed
        trap 'rm -f "$hook"' EXIT
        cat >"$hook"
        if [ -s "$passed-$reusable" ]; then cat "$passed-$reusable"; exit; fi
        rm -f "$passed"-*
        options=$(cat "$home"/*.runtimeconfig.json)
        case $options in *StartupHookProvider*) echo {StartupHook.Skipped}Its program allows no startup hooks; exit ;; esac
        echo 1000 2>/dev/null >/proc/self/oom_score_adj || :
        DOTNET_STARTUP_HOOKS=$hook {StartupHook.CheckVariable}=1 DOTNET_gcServer=0 DOTNET_EnableDiagnostics=0 "$@" | while IFS= read -r line; do
          printf '%s\n' "$line"
          case $line in {StartupHook.Works} | {StartupHook.Skipped}) echo "$line" >"$passed-$run" ;; esac
        done
        """;

    private const int OldestVersion = 8;

    private static readonly TimeSpan CheckTimeout = TimeSpan.FromMinutes(1);
    private static readonly string[] CommandKeys = ["entrypoint", "command", "args"];

    /// <summary>Also removes the guesses from the report that a working database refutes.</summary>
    public async Task<List<Finding>> FindAsync(DeploymentPlan plan)
    {
        var files = FindFilesAsync(plan);
        var services = report.Services.Where(NeedsCheck).ToList();
        var version = services.Where(service => FindArguments(service) is not null).Min(service => service.Main.Dotnet?.Version);
        var hook = version is null ? null : target.ProvideHookAsync(version.Value);
        var isUnchanged = plan.IsUnchanged && plan.Secrets.Changes.Count == 0;
        var outputs = await Task.WhenAll(services.Select(service => CheckAsync(service, hook, isUnchanged))).ConfigureAwait(false);
        var findings = services.Zip(outputs, (service, output) => Judge(service, output, report)).OfType<Finding>();
        return [.. findings, .. await files.ConfigureAwait(false)];
    }

    private static bool NeedsCheck(AppService service)
    {
        var usesEfCore = service.Main.Dotnet?.UsesEfCore == true;
        var isScheduled = service.Settings.Schedules.Values.Any(schedule => schedule.Command.Count == 0);
        return usesEfCore && !isScheduled && !service.RunsOnce && service.Settings.Migrate != false;
    }

    /// <returns>Null if the service has no EF Core, or if its program might do more than build its host.</returns>
    internal static IReadOnlyList<string>? FindArguments(AppService service)
    {
        var main = service.Main;
        if (main.Dotnet is not { BuildsGenericHost: true, Version: >= OldestVersion } dotnet || !NeedsCheck(service))
            return null;
        var isBundled = !dotnet.Files.Any(file => file.EndsWith(".runtimeconfig.json", StringComparison.Ordinal));
        if (isBundled)
            return null;
        if (main.Executable is { } executable)
            return Jobs.ServiceJob.IsForWindows(executable) ? null : ["", executable];
        var isDirect = dotnet.Command.Count > 1 && Path.GetFileName(dotnet.Command[0]) == "dotnet";
        return isDirect && !CommandKeys.Any(main.Task.Config.ContainsKey) ? [dotnet.Folder, .. dotnet.Command] : null;
    }

    /// <param name="output">That of <see cref="StartupHook"/>, among the lines of the program.</param>
    internal static Finding? Judge(AppService service, string output, AppReport report)
    {
        if (Read(StartupHook.Works) is not null)
        {
            report.ConfirmDatabase(service.Name);
            return null;
        }

        if (Read(StartupHook.Fails) is { } problem)
        {
            var doubt = Finding.Doubt(service.Name, Evidence.Observed, $"{service.Name} cannot use the database of {problem}.");
            return doubt with { Advice = "Check its connection string, and that something creates its tables." };
        }

        var reason = Read(StartupHook.Skipped) ?? "Its image has no shell, or its program ended early";
        if (reason.Length == 0)
            return null;
        var skipped = new Finding(service.Name, Evidence.Observed, $"The database of {service.Name} was not checked. {reason}.");

        // The migrations of this version have reached the database and created its tables.
        if (service.Migrates)
            return skipped;
        return skipped.FixedBy(new() { Migrate = false }) with
        {
            Level = FindingLevel.Doubt,
            NeedsDecision = true,
            Remark = "That line turns the check off, so first try a request that reads data.",
        };

        string? Read(string word) => Array.Find(output.Split('\n'), line => line.StartsWith(word, StringComparison.Ordinal))?[word.Length..].TrimEnd('.');
    }

    // For a plan, the region asks the nodes what the containers have written.
    private async Task<List<Finding>> FindFilesAsync(DeploymentPlan plan)
    {
        if (!report.Services.Any(service => service.Main is { Dotnet.HasFileDatabase: true, Executable: null }))
            return [];
        try
        {
            var seen = plan.IsUnchanged ? plan.Changes : await target.Region.Jobs.PlanAsync(job, target.Namespace, target.Cancellation).ConfigureAwait(false);
            return [.. seen.UnsavedFiles.Where(files => files.DatabaseGroup.Length > 0).Select(ToFinding)];
        }
        catch (Exception e) when (!target.Cancellation.IsCancellationRequested)
        {
            return [new Finding("", Evidence.Observed, $"The nodes were not asked for database files. {e.Message}")];
        }

        static Finding ToFinding(ApiFileNotice files) =>
            Finding.Doubt(files.DatabaseGroup, Evidence.Observed, "The node has seen a database without a volume.") with { Advice = files.Text };
    }

    private async Task<string> CheckAsync(AppService service, Task<string>? building, bool isUnchanged)
    {
        if (building is null || FindArguments(service) is not { } arguments)
            return $"{StartupHook.Skipped}That needs a host of .NET {OldestVersion} or later on Linux, started by dotnet as the image's own command";
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(target.Cancellation);
        try
        {
            var hook = await File.ReadAllBytesAsync(await building.ConfigureAwait(false), deadline.Token).ConfigureAwait(false);
            deadline.CancelAfter(CheckTimeout);
            var all = await target.Region.Jobs.ListAllocationsAsync(job.Id, target.Namespace, deadline.Token).ConfigureAwait(false);
            var running = all.Where(allocation => allocation.TaskGroup == service.Name && allocation is { DesiredStatus: "run", ClientStatus: "running" });

            // Each deployment asks the same instance, which has the record.
            var ordered = running.OrderBy(allocation => allocation.Id, StringComparer.Ordinal);
            if (ordered.MaxBy(allocation => allocation.JobVersion) is not { } instance)
                return StartupHook.Skipped;

            // A new secret restarts the task without a new version.
            var run = $"{instance.JobVersion}-{instance.TaskStates.Find(service.Main.Task.Name)?.StartedAt?.UtcTicks}";
            string[] command = ["sh", "-c", CheckScript, "sh", run, isUnchanged ? run : "none", .. arguments];
            var request = new ExecRequest(service.Main.Task.Name, command, InNewContainer: false, HasTerminal: false);
            using var socket = await target.Region.Allocations.OpenExecAsync(instance.Id, request, deadline.Token).ConfigureAwait(false);
            return await TaskCommand.RunAsync(socket, hook, deadline.Token).ConfigureAwait(false);
        }
        catch (DeployException) when (building.IsFaulted)
        {
            return $"{StartupHook.Skipped}That needs the .NET SDK on this machine";
        }
        catch (Exception e) when (!target.Cancellation.IsCancellationRequested)
        {
            // Each client has its own types for failed requests.
            const string Forbidden = "That needs the permission alloc-exec, which a workflow gets when you repeat \"pbm up -ci github\"";
            return StartupHook.Skipped + (e is ApiException { IsForbidden: true } ? Forbidden : e.Message);
        }
    }
}
