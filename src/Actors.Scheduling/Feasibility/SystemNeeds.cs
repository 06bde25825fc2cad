using System.Text.RegularExpressions;
using Actors.Contracts.Jobs;

namespace Actors.Scheduling.Feasibility;

/// <summary>Keeps tasks away from operating systems that cannot run them. A constraint of the job on the system takes precedence.</summary>
internal static partial class SystemNeeds
{
    private const string Kernel = "${attr.kernel.name}";
    private const string Engine = "${attr.driver.docker.os_type}";
    private const string Windows = "windows";

    public static IEnumerable<Constraint> Of(Job job, TaskGroup group)
    {
        var written = job.Constraints.Concat(group.Constraints).Concat(group.Tasks.SelectMany(task => task.Constraints));
        return written.Any(constraint => constraint.LeftTarget is Kernel or Engine or "${attr.os.name}") ? [] : group.Tasks.Select(Of).OfType<Constraint>().Distinct();
    }

    /// <inheritdoc cref="ImplicitConstraints.Remedy"/>
    public static string? Remedy(string needed) => needed switch
    {
        $"{Kernel} != {Windows}" => "add a Linux node: a task has a command with a Unix path, a user, or this constraint",
        $"{Kernel} = {Windows}" => "add a Windows node: a task has a command for Windows, or this constraint",
        $"{Engine} != {Windows}" => $"add a node that runs Linux containers. If the image is for Windows, add the constraint {Kernel} = {Windows}",
        $"{Engine} = {Windows}" => "add a node whose Docker engine runs Windows containers",
        _ => null,
    };

    private static Constraint? Of(JobTask task) => task.Driver switch
    {
        "docker" => On(Engine, isWindows: WindowsImage().IsMatch(Setting(task, "image"))),
        "raw_exec" when WindowsCommand().IsMatch(Setting(task, "command")) => On(Kernel, isWindows: true),
        "raw_exec" when UnixCommand().IsMatch(Setting(task, "command")) => On(Kernel, isWindows: false),
        "raw_exec" or "java" when task.User.Length > 0 => On(Kernel, isWindows: false),
        _ => null,
    };

    private static string Setting(JobTask task, string key) => task.Config.GetValueOrDefault(key)?.AsString() ?? "";

    private static Constraint On(string attribute, bool isWindows) => new() { LeftTarget = attribute, Operand = isWindows ? "=" : "!=", RightTarget = Windows };

    [GeneratedRegex(@"^mcr\.microsoft\.com/(windows|dotnet/framework)\b|:[^/:]*(nanoserver|servercore)")]
    private static partial Regex WindowsImage();

    // Some programs for Linux end in .exe too.
    [GeneratedRegex(@"^[a-z]:|\\|\.(bat|cmd)$|^(cmd|powershell|pwsh|dotnet|java|python|node)\.exe$", RegexOptions.IgnoreCase)]
    private static partial Regex WindowsCommand();

    [GeneratedRegex(@"^/|\.sh$|^(ba|da|z)?sh$|/[^/]*(?<!\.exe)$", RegexOptions.IgnoreCase)]
    private static partial Regex UnixCommand();
}
