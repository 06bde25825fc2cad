using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using Microsoft.Win32.SafeHandles;

namespace Actors.Machine.Windows;

/// <summary>
/// Starts a process. <see cref="Process.Start()"/> cannot put it into a job before it starts others, has no terminals,
/// and passes on handles that a task would keep open after the agent has ended.
/// </summary>
[SupportedOSPlatform("windows")]
internal sealed unsafe partial record ProcessCreation(ProgramStart Program, JobObject? Job)
{
    private const uint Suspended = 0x4;
    private const uint UnicodeEnvironment = 0x400;
    private const uint ExtendedStartup = 0x80000;
    private const uint OwnHiddenConsole = 0x8000000;
    private const int UseStandardHandles = 0x100;
    private const int Inheritable = 1;
    private const nint HandleListAttribute = 0x20002;
    private const nint PseudoConsoleAttribute = 0x20016;
    private const int AttributeBytes = 256;

    /// <param name="sharesConsole">It gets the Ctrl+Break of this process's console.</param>
    public Process Start(SafeHandle input, SafeHandle output, SafeHandle error, bool sharesConsole)
    {
        SafeHandle[] streams = [input, output, error];
        foreach (var stream in streams) Kernel32.Check(Kernel32.SetHandleInformation(stream, Inheritable, Inheritable));
        var handles = Array.ConvertAll(streams, stream => stream.DangerousGetHandle());
        var startup = new Kernel32.StartupInfo { Input = handles[0], Output = handles[1], Error = handles[2] };
        nint[] inherited = [.. handles.Distinct()];
        fixed (nint* list = inherited)
            return Start(startup, sharesConsole ? 0 : OwnHiddenConsole, HandleListAttribute, list, inherited.Length * sizeof(nint));
    }

    public Process StartIn(nint pseudoConsole) => Start(default, 0, PseudoConsoleAttribute, (void*)pseudoConsole, sizeof(nint));

    private Process Start(Kernel32.StartupInfo startup, uint flags, nint attribute, void* value, nint valueSize)
    {
        var attributes = stackalloc byte[AttributeBytes];
        nint size = AttributeBytes;
        Kernel32.Check(Kernel32.InitializeProcThreadAttributeList(attributes, 1, 0, ref size));
        try
        {
            Kernel32.Check(Kernel32.UpdateProcThreadAttribute(attributes, 0, attribute, value, valueSize, 0, 0));
            startup = startup with { Size = sizeof(Kernel32.StartupInfo), Flags = UseStandardHandles, Attributes = attributes };
            flags |= Suspended | UnicodeEnvironment | ExtendedStartup;
            var inherit = attribute == HandleListAttribute ? 1 : 0;
            fixed (char* commandLine = $"{CommandLine()}\0".ToCharArray(), environment = EnvironmentBlock())
            {
                Kernel32.Check(Kernel32.CreateProcessW(null, commandLine, 0, 0, inherit, flags, environment, Program.WorkDirectory, startup, out var started));
                return Resume(started);
            }
        }
        finally
        {
            Kernel32.DeleteProcThreadAttributeList(attributes);
        }
    }

    private Process Resume(Kernel32.ProcessInformation started)
    {
        using var first = new SafeProcessHandle(started.Process, ownsHandle: true);
        using var thread = new SafeWaitHandle(started.Thread, ownsHandle: true);
        var process = Process.GetProcessById(started.ProcessId);

        // With its own handle, the object can tell the exit code later.
        var handle = process.SafeHandle;
        if (Job?.TryAdd(handle) != false && Kernel32.ResumeThread(thread) >= 0) return process;

        var problem = new Win32Exception();
        process.Kill();
        process.Dispose();
        throw problem;
    }

    /// <summary>Programs split it by the rules of the C runtime. Only cmd takes the text after /c as it is.</summary>
    private string CommandLine()
    {
        var program = Path.GetFullPath(Program.Command[0]);
        var isShell = Path.GetFileName(program).Equals("cmd.exe", StringComparison.OrdinalIgnoreCase);
        return isShell && Program.Command is [_, "/c" or "/C", var script]
            ? $"{Quote(program)} /s /c \"{script}\""
            : string.Join(' ', Program.Command.Skip(1).Prepend(program).Select(Quote));
    }

    private static string Quote(string word) => word.Length > 0 && !word.AsSpan().ContainsAny(" \t\n\v\"")
        ? word
        : $"\"{SlashesBeforeQuote().Replace(word, "$0$0").Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    /// <summary>Sorted, and with each name once. Of names that differ in case only, the later one wins.</summary>
    private string EnvironmentBlock()
    {
        var variables = new SortedDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in Program.Environment) variables[name] = value;
        return string.Concat(variables.Select(variable => $"{variable.Key}={variable.Value}\0")) + '\0';
    }

    [GeneratedRegex("""\\+(?="|\z)""")]
    private static partial Regex SlashesBeforeQuote();
}
