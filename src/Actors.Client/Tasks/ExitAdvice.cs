using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;

namespace Actors.Client.Tasks;

/// <summary>Names the setting that helps after a task has run out of memory, or could not write a file.</summary>
internal static partial class ExitAdvice
{
    private const string HardLimit = "memory_hard_limit";

    public static void AddTo(Dictionary<string, string> details, RunEnded ended, TaskOrigin origin)
    {
        var isCompose = GroupMeta.IsCompose.Read(origin.Group.Meta);
        var isBuilt = origin.Task.Meta.ContainsKey(TaskMeta.SourceKey);
        if (ended.Exit.IsMachineFull)
        {
            details[TaskEvent.MachineOutOfMemory] = "true";
            details[TaskEvent.Advice] = MemoryPressure.Advise(ended.OtherTasks);
        }
        else if (ended.Exit.OutOfMemory)
        {
            var (limit, key) = FindLimit(origin);
            details[TaskEvent.MemoryLimit] = limit.ToString(CultureInfo.InvariantCulture);
            details[TaskEvent.Advice] = isCompose ? "Raise mem_limit of the service: without that key, it has a default limit" : $"To raise it, set {key}";
        }
        else if (ended.DeniedFolder is { } folder && FolderSyntax.Of(origin.Job) is { } syntax)
        {
            details[UnsavedFiles.DeniedKey] = folder;
            details[TaskEvent.Advice] = $"To let it write to {folder} and keep the files, add to {syntax.Place}: {syntax.KeepLine(origin.Task, [folder])}";
        }
        else if (isBuilt && !isCompose && FailedWrite().IsMatch(ended.LastErrorLine ?? ""))
        {
            details[TaskEvent.Advice] = "If it writes beside its program, give it a folder that lasts, such as volume = \"data\" in deploy.hcl";
        }
    }

    private static (long Megabytes, string Key) FindLimit(TaskOrigin origin)
    {
        var resources = origin.Resources;
        var configured = origin.Task.Config.GetValueOrDefault(HardLimit)?.ToText();
        if (long.TryParse(configured, CultureInfo.InvariantCulture, out var hard) && hard > resources.MemoryMb) return (hard, HardLimit);
        return resources.MemoryMaxMb > resources.MemoryMb ? (resources.MemoryMaxMb, "memory_max") : (resources.MemoryMb, "memory");
    }

    [GeneratedRegex("unable to open database file|write a readonly database|Access to the path .* is denied|Read-only file system", RegexOptions.IgnoreCase)]
    private static partial Regex FailedWrite();
}
