using System.Diagnostics;
using Actors.Machine.Portable;

namespace Actors.Machine.Linux;

/// <summary>Starts each command in a session of its own.</summary>
internal sealed class LinuxProcesses : PortableProcesses
{
    protected override string Detacher => "setsid";

    public override IChildProcess Start(ProgramStart program, TerminalSize? terminal)
    {
        if (terminal is not { } size) return new Session(Spawn(program, pty: null));
        var pty = new Pty();
        try
        {
            if (program.User.Length > 0) _ = Libc.Chown(pty.Path, LinuxPrograms.FindUser(program.User).Id, -1);
            if (size is { Columns: > 0, Rows: > 0 }) pty.Resize(size.Columns, size.Rows);
            var session = new TerminalSession(Spawn(program, pty), pty);
            session.Exited.ContinueWith(_ => pty.CloseOther(), TaskScheduler.Default);
            return session;
        }
        catch
        {
            pty.Dispose();
            throw;
        }
    }

    private static Process Spawn(ProgramStart program, Pty? pty)
    {
        var start = new ProcessStartInfo("/bin/sh")
        {
            WorkingDirectory = program.WorkDirectory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // The shell only puts the terminal in place and gives way; its id becomes the command's, its session's and its group's.
        start.ArgumentList.Add("-c");
        start.ArgumentList.Add(pty is null ? "exec \"$0\" \"$@\"" : $"exec \"$0\" \"$@\" <>{pty.Path} >&0 2>&0");
        if (program.Network is { } network)
        {
            foreach (var word in LinuxPrograms.Enter(network, program.User)) start.ArgumentList.Add(word);
        }

        start.ArgumentList.Add(LinuxPrograms.Setsid ?? throw new MachineException("the program setsid (util-linux) is not in PATH"));
        if (pty is not null) start.ArgumentList.Add("-c");
        foreach (var argument in LinuxPrograms.FreshSignals.Concat(program.Command)) start.ArgumentList.Add(argument);
        start.Environment.Clear();
        foreach (var (name, value) in program.Environment) start.Environment[name] = value;
        if (pty is not null) start.Environment.TryAdd("TERM", "xterm");
        if (program is { User.Length: > 0, Network: null }) start.UserName = program.User;
        return Process.Start(start) ?? throw new IOException("the operating system started no process");
    }

    private class Session(Process process) : PipedProcess(process)
    {
        public override void Kill()
        {
            // It may not have come to a group of its own yet.
            _ = Libc.Kill(Id, 9);
            _ = Libc.Kill(-Id, 9);
        }
    }

    private sealed class TerminalSession(Process process, Pty pty) : Session(process)
    {
        public override ValueTask<int> ReadAsync(bool isError, byte[] buffer, CancellationToken cancellationToken) => isError
            ? default
            : new(Task.Factory.StartNew(() => pty.Read(buffer, cancellationToken), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default));

        // A terminal takes a few kilobytes that nobody reads, then holds the writer up.
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken) =>
            new(Task.Run(() => pty.Write(data.Span), cancellationToken).WaitAsync(cancellationToken));

        public override ValueTask CloseInputAsync(CancellationToken cancellationToken) => WriteAsync(Pty.EndOfFile, cancellationToken);

        public override void Resize(TerminalSize size) => pty.Resize(size.Columns, size.Rows);

        public override void Dispose()
        {
            pty.Dispose();
            base.Dispose();
        }
    }
}
