using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Actors.Drivers.Fixtures;

namespace Actors.DriverRun;

/// <summary>Does what each of the <see cref="Scripts"/> does, without a shell.</summary>
internal static class Puppet
{
    public const string Argument = "--play";
    public const int OutOfMemory = 12;

    private static readonly Stream Output = Console.OpenStandardOutput();

    public static string Path => Environment.ProcessPath!;

    public static int Play(string[] role) => role[0] switch
    {
        "end" => Write(string.Join('|', role[2..]), int.Parse(role[1], CultureInfo.InvariantCulture)),
        "allocate" => Allocate(),
        Scripts.WriteBoth => Write("to out\nno newline", error: "to err\n"),
        Scripts.PrintEnvironment => Write($"{Variable("PLAIN")}|{Variable("QUOTED")}|dotted.name={Variable("dotted.name")}\n"),
        Scripts.EndOnSignal => WaitForSignals("bye\n", ends: true),
        Scripts.IgnoreSignals => WaitForSignals("", ends: false),
        Scripts.Reload => WaitForSignals("reloaded\n", ends: false),
        Scripts.Spin => Repeat(() => Thread.SpinWait(1_000_000), pauseMs: 0),
        Scripts.Sleep => Repeat(() => { }, Timeout.Infinite),
        Scripts.SleepTwice => Repeat(() => Write($"{Process.Start(Path, [Argument, Scripts.Sleep]).Id}\n"), Timeout.Infinite),
        Scripts.MarkAndSleep => Repeat(Mark, Timeout.Infinite),
        Scripts.KeepMarking => Repeat(Mark, pauseMs: 20),
        Scripts.Converse => Write($"{Variable("GREETING")} {Console.In.ReadToEnd()}", File.Exists(Variable("MARK")) ? 6 : 1, "wrong\n"),
        Scripts.WatchTerminal => WatchTerminal(),
        Scripts.WriteMuch => Write(new string('x', 3_000_000)),
        Scripts.EndOnGo => EndOnGo("", 5),
        Scripts.LastWordsOnGo => EndOnGo("last words\n", 9),
        Scripts.CountSlowly => Count("line", 400, pauseMs: 1),
        Scripts.Count => Count("line number", 500, pauseMs: 0),
        _ => throw new ArgumentException($"No role plays {role[0]}"),
    };

    private static string Variable(string name) => Environment.GetEnvironmentVariable(name)!;

    private static void Mark() => File.AppendAllText(Variable("MARK"), "x\n");

    private static int Write(string text, int code = 0, string error = "")
    {
        Output.Write(Encoding.UTF8.GetBytes(text));
        Console.Error.Write(error);
        return code;
    }

    private static int Repeat(Action step, int pauseMs)
    {
        for (; ; Thread.Sleep(pauseMs)) step();
    }

    private static int Count(string prefix, int lines, int pauseMs)
    {
        for (var line = 1; line <= lines; line++, Thread.Sleep(pauseMs)) Write($"{prefix} {line}\n");
        return 0;
    }

    private static int EndOnGo(string text, int code)
    {
        while (!File.Exists(Variable("GO"))) Thread.Sleep(20);
        return Write(text, code);
    }

    private static int WaitForSignals(string answer, bool ends)
    {
        using var received = new SemaphoreSlim(0);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Receive);
        using var quit = PosixSignalRegistration.Create(PosixSignal.SIGQUIT, Receive);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Receive);
        Write("ready\n");
        do
        {
            received.Wait();
            Write(answer);
        }
        while (!ends);
        return 7;

        void Receive(PosixSignalContext signal)
        {
            signal.Cancel = true;
            received.Release();
        }
    }

    private static int WatchTerminal()
    {
        // Wine attaches a program to its pseudo console without giving it the standard handles.
        if (OperatingSystem.IsWindows() && Output == Stream.Null) OpenConsole();
        if (!Console.IsOutputRedirected) Console.WriteLine("a terminal");
        for (; (Console.WindowHeight, Console.WindowWidth) != (22, 77); Thread.Sleep(50)) Console.WriteLine($"{Console.WindowHeight} {Console.WindowWidth}");
        return 3;
    }

    private static void OpenConsole()
    {
        const int StandardOutput = -11;
        var console = File.OpenHandle(@"\\.\CONOUT$", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        _ = SetStdHandle(StandardOutput, console.DangerousGetHandle());
        console.SetHandleAsInvalid();
    }

    [DllImport("kernel32")]
    private static extern int SetStdHandle(int which, nint handle);

    private static int Allocate()
    {
        try
        {
            Marshal.FreeHGlobal(Marshal.AllocHGlobal(512 << 20));
            return 0;
        }
        catch (OutOfMemoryException)
        {
            return OutOfMemory;
        }
    }
}
