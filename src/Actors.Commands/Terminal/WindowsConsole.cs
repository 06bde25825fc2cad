using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;

namespace Actors.Commands.Terminal;

/// <summary>Modes of a Windows console, which knows ANSI escapes and raw input only on request.</summary>
[SupportedOSPlatform("windows")]
internal sealed partial class WindowsConsole : IDisposable
{
    private const int Input = -10;
    private const int Output = -11;

    // Line editing, echo, and Ctrl-C as a signal.
    private const uint Cooked = 0x0001 | 0x0002 | 0x0004;
    private const uint EscapesOnInput = 0x0200;
    private const uint EscapesOnOutput = 0x0004;

    private readonly uint _before;

    private WindowsConsole(uint before) => _before = before;

    /// <summary>Passes every key on as bytes, as a Unix terminal does; null when standard input is no console.</summary>
    public static WindowsConsole? MakeRaw()
    {
        var handle = GetHandle(Input);
        return GetMode(handle, out var before) && SetMode(handle, (before & ~Cooked) | EscapesOnInput) ? new WindowsConsole(before) : null;
    }

    /// <summary>Writes UTF-8, to the console and to files. The console's own encoding returns when the process ends.</summary>
    public static void UseUtf8()
    {
        var before = Console.OutputEncoding;
        try
        {
            Console.OutputEncoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
        }
        catch (IOException)
        {
            // A service has no console.
            return;
        }

        AppDomain.CurrentDomain.ProcessExit += (_, _) => Console.OutputEncoding = before;
    }

    /// <summary>Lets the console show colours and replace lines.</summary>
    /// <returns>False: it cannot.</returns>
    public static bool AllowEscapes()
    {
        var handle = GetHandle(Output);
        return GetMode(handle, out var mode) && SetMode(handle, mode | EscapesOnOutput);
    }

    public void Dispose() => SetMode(GetHandle(Input), _before);

    [LibraryImport("kernel32", EntryPoint = "GetStdHandle")]
    private static partial nint GetHandle(int which);

    [LibraryImport("kernel32", EntryPoint = "GetConsoleMode")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetMode(nint handle, out uint mode);

    [LibraryImport("kernel32", EntryPoint = "SetConsoleMode")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool SetMode(nint handle, uint mode);
}
