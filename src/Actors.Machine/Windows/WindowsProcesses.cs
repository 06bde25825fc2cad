using System.Collections;
using System.Diagnostics;
using System.Runtime.Versioning;
using System.Security.AccessControl;

namespace Actors.Machine.Windows;

[SupportedOSPlatform("windows")]
internal sealed class WindowsProcesses : IHostProcesses
{
    public IReadOnlyList<string> TempVariables => ["TMP", "TEMP", "TMPDIR"];

    public IReadOnlyList<string> SystemVariables =>
    [
        "SystemRoot", "SystemDrive", "windir", "ComSpec", "PATHEXT", "OS", "COMPUTERNAME", "NUMBER_OF_PROCESSORS", "PROCESSOR_ARCHITECTURE",
        "ProgramData", "ProgramFiles", "ProgramFiles(x86)", "ProgramW6432", "CommonProgramFiles", "ALLUSERSPROFILE", "PSModulePath",
        "USERNAME", "USERDOMAIN", "USERPROFILE", "APPDATA", "LOCALAPPDATA",
    ];

    public string UsualPath => Environment.SystemDirectory;

    public IChildProcess Start(ProgramStart program, TerminalSize? terminal) => new WindowsChild(program, JobObject.Create(), terminal, sharesConsole: false);

    public Process StartDetached(IReadOnlyList<string> command, string log, IReadOnlyDictionary<string, string> variables)
    {
        var environment = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().ToDictionary(own => (string)own.Key, own => (string)own.Value!);
        foreach (var (name, value) in variables) environment[name] = value;
        using var input = File.OpenHandle(@"\\.\NUL", share: FileShare.ReadWrite);
        using var output = new FileInfo(log).Create(
            FileMode.OpenOrCreate, FileSystemRights.AppendData, FileShare.ReadWrite | FileShare.Delete, bufferSize: 1, FileOptions.None, fileSecurity: null);
        var creation = new ProcessCreation(new ProgramStart(command, Environment.SystemDirectory, environment), Job: null);
        return creation.Start(input, output.SafeFileHandle, output.SafeFileHandle, sharesConsole: false);
    }
}
