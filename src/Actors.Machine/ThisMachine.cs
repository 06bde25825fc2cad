using Actors.Machine.Linux;
using Actors.Machine.Portable;
using Actors.Machine.Windows;

namespace Actors.Machine;

/// <summary>The one place that chooses between operating systems. Systems without an implementation of their own get what .NET offers everywhere.</summary>
public static class ThisMachine
{
    /// <summary>Set to 1, it makes Linux use the implementation for macOS, so that it can be tested.</summary>
    public const string PortableVariable = "ACTORS_PORTABLE_MACHINE";

    static ThisMachine()
    {
        if (OperatingSystem.IsWindows())
            (Facts, Files, Processes, Supervision) = (new WindowsFacts(), new WindowsFiles(), new WindowsProcesses(), new WindowsSupervision());
        else if (OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable(PortableVariable) != "1")
            (Facts, Files, Processes, Supervision) = (new LinuxFacts(), new LinuxFiles(), new LinuxProcesses(), new ShellSupervision());
        else
            (Facts, Files, Processes, Supervision) = (new PortableFacts(), new UnixFiles(), new PortableProcesses(), new PortableSupervision());
    }

    public static IHostFacts Facts { get; }

    public static IHostFiles Files { get; }

    public static IHostProcesses Processes { get; }

    public static ISupervision Supervision { get; }

    /// <summary>Mounts, namespaces, control groups and <c>/proc</c>. Isolated tasks, networks of groups, the firewall and copies of volumes need them.</summary>
    public static bool HasNamespaces => Facts is LinuxFacts;
}

/// <summary>This machine cannot do what a task asks for, and another attempt would not help.</summary>
public sealed class MachineException(string message) : Exception(message);
