using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Contracts.Databases;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Jobs;

namespace Actors.Deploy.Model;

/// <summary>What SQL Server gets from every input: enough memory, an x64 node and hourly backups. The plan names its edition.</summary>
internal static partial class SqlServerRules
{
    public const string Eula = "ACCEPT_EULA";
    public const string Edition = "MSSQL_PID";

    private const string OwnLimit = "MSSQL_MEMORY_LIMIT_MB";
    private const string HardLimit = "memory_hard_limit";
    private const int MinimumMb = 2048;

    /// <summary>The server's default share of a machine. Before 2022 CU20, it does not see the limit of a cgroup v2.</summary>
    private const double UsableShare = 0.8;

    private static readonly TimeSpan BackupInterval = TimeSpan.FromHours(1);

    private static readonly Constraint OnX64 = ServiceJob.OnArchitecture("amd64");

    public static AppService Apply(AppModel app, AppService service, AppReport report)
    {
        var main = service.Main;
        if (service.RunsOnce || !SqlServerTasks.IsServer(main.Task, main.Sets(Eula)))
            return service;
        DescribeEdition(service.Name, main, report);
        service = SqlServerLifecycle.Apply(service);
        if (FindRefusal(service.Name, main) is { } refusal)
            app.Refuse(refusal);
        if (main.HasMemoryLimit && LimitOf(main.Task) < MinimumMb)
        {
            report.AddNote(service.Name, $"SQL Server needs at least {MinimumMb} MB, "
                + $"and {service.Name} is limited to {LimitOf(main.Task)} MB, so it may not start. "
                + $"Raise its limit, or remove it to get {WantedMb(main.Task)} MB.");
            return service;
        }

        return service.WithMain(WithMemory) with { Constraints = [.. service.Constraints.Append(OnX64).Distinct()] };
    }

    /// <summary>Why the server would not start, or null. It needs no build.</summary>
    public static ServiceRefusal? FindRefusal(string service, AppProgram program)
    {
        var task = program.Task;
        if (!SqlServerTasks.IsServer(task, program.Sets(Eula)))
            return null;
        if (program.Sets(Eula) && task.Env.GetValueOrDefault(Eula) != "")
            return null;
        var problem = $"SQL Server does not start until you accept its licence terms, and {service} lacks {Eula}";
        return new(service, problem, $"if you accept them, set its environment variable {Eula} to \"Y\"");
    }

    /// <summary>Adds the hourly interval where the application names none. A volume without settings in the input gets it only when it is created.</summary>
    public static IReadOnlyDictionary<string, BackupSettings> PlanBackups(
        Job job, IReadOnlyDictionary<string, BackupSettings> backups, Func<string, bool> isNew, Action<string> note)
    {
        var planned = backups.ToDictionary();
        var writes = job.TaskGroups.SelectMany(group => VolumeWriters.WritesOf(group).Where(write => FollowsRules(group, write.Task)));
        foreach (var volume in writes.Where(write => SqlServerTasks.IsServer(write.Task, acceptsEula: true)).Select(write => write.Request.Source).Distinct())
        {
            var settings = backups.GetValueOrDefault(volume) ?? (isNew(volume) ? new BackupSettings() : null);
            if (settings is not { Disabled: false, Interval: null })
                continue;
            planned[volume] = settings with { Interval = BackupInterval };
            if (isNew(volume))
                note($"With a backup target, {volume} is backed up every hour. If its machine dies, SQL Server loses what was written since the last backup.");
        }

        return planned;
    }

    // A user may have written any one of these.
    private static bool FollowsRules(TaskGroup group, JobTask task) =>
        group.Constraints.Contains(OnX64) && new AppProgram(task).Sets(OwnLimit) && task.Resources?.MemoryMb >= MinimumMb;

    private static AppProgram WithMemory(AppProgram program)
    {
        var task = program.Task;
        var resources = task.Resources ?? new Resources();
        var limit = program.HasMemoryLimit ? LimitOf(task) : Math.Max(resources.MemoryMb ?? 0, WantedMb(task));
        var reserved = Math.Max(resources.MemoryMb ?? 0, Math.Min(limit, WantedMb(task)));
        task = task with { Resources = resources with { MemoryMb = reserved }, Config = limit > reserved ? task.Config : task.Config.Remove(HardLimit) };
        return (program with { Task = task }).WithDefault(OwnLimit, ((int)(limit * UsableShare)).ToString(CultureInfo.InvariantCulture));
    }

    private static void DescribeEdition(string service, AppProgram program, AppReport report)
    {
        var edition = program.Sets(Edition) ? program.Task.Env.GetValueOrDefault(Edition) : "";
        var name = edition switch
        {
            "" => "Developer",
            not null when EditionName().IsMatch(edition) => edition,
            _ => null,
        };
        report.AddFound(service, name is null ? $"SQL Server in the edition that {Edition} stands for" : $"SQL Server {name}");
        if (name is null)
            return;
        var remedy = $"Set {Edition} to \"Express\", which is free, or to the edition of your licence.";
        if (name.Contains("Developer", StringComparison.OrdinalIgnoreCase) || name.Equals("Evaluation", StringComparison.OrdinalIgnoreCase))
            report.AddNote(service, $"{service} runs the {name} edition of SQL Server, which is not licensed for production. {remedy}");
        else if (name.Equals("Express", StringComparison.OrdinalIgnoreCase))
            report.AddFound(service, "free for up to 10 GB per database (50 GB in version 2025)");
        else
            report.AddFound(service, "which needs a licence");
    }

    private static int WantedMb(JobTask task) => KnownImage.Of(task.Config["image"].AsString()!).MemoryMb;

    private static int LimitOf(JobTask task) =>
        int.TryParse(task.Config.GetValueOrDefault(HardLimit)?.ToText(), CultureInfo.InvariantCulture, out var limit) ? limit : task.Resources?.MemoryMb ?? 0;

    // Anything else is a product key, which the plan must not show.
    [GeneratedRegex(@"\A[A-Za-z]+\z")]
    private static partial Regex EditionName();
}
