using System.Net.WebSockets;
using System.Text;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Deploy.Deploying;

namespace Actors.Commands.Allocations;

/// <summary>What a command in a task reads, and where its standard output goes. The caller closes them.</summary>
internal sealed record ExecStreams(Stream? Input, Stream? Output);

/// <summary><c>pbm alloc exec</c> and <c>pbm action</c>.</summary>
internal static class AllocExecCommand
{
    private const string NoEscape = "none";

    private static readonly Flag[] SessionFlags =
    [
        Flag.Switch("i", "Pass standard input to the command. Default: true."),
        Flag.Switch("t", "Allocate a terminal. Default: true if standard input is a terminal."),
        Flag.Text("e", "char", "Escape character. To end the session, type it at the start of a line, followed by a dot. \"none\" disables it. Default: ~."),
    ];

    public static Command Make() => new(
        "alloc exec",
        "<allocation|job [task]|service> <command> [args...]",
        "Run a command in a task and return its exit code. Options must precede the allocation.\n\n"
            + "\"pbm exec shop/db psql\" uses the latest instance of the service db in the job shop. In the folder of the application, omit the job.",
        [
            AllocationArgument.Task,
            AllocationArgument.ByJob,
            Flag.Switch("new", "Run it in a new container with the image, entrypoint, variables, volumes and network of the task."),
            .. SessionFlags,
        ],
        2,
        int.MaxValue,
        RunAsync)
    {
        FlagsFirst = true,
        JobArgument = JobArgument.WholeId,
        TakesService = true,
    };

    public static Command MakeAction() => new(
        "action",
        "<action>",
        "Run an action of a job in its task and return the exit code. The job file defines actions in action blocks.",
        [
            Flag.Text("job", "job", "Job that defines the action."),
            Flag.Text("allocation", "id", "Allocation. Default: the latest running one that has the action."),
            Flag.Text("group", "name", "Only use allocations of this group."),
            Flag.Text("task", "name", "Task. Required only if several tasks have the action."),
            .. SessionFlags,
        ],
        1,
        1,
        RunActionAsync);

    /// <summary>Runs a command in a task, without this terminal.</summary>
    /// <returns>Its exit code, and what it wrote to no stream of the caller, or why it did not run.</returns>
    public static async Task<(int Code, string Output)> CaptureAsync(
        Invocation invocation, ApiClient api, string id, string task, IReadOnlyList<string> command, ExecStreams? streams = null)
    {
        using var written = new MemoryStream();
        try
        {
            var request = new ExecRequest(task, command, InNewContainer: false, HasTerminal: false);
            using var socket = await api.Allocations.OpenExecAsync(id, request, invocation.Cancellation).ConfigureAwait(false);
            using var session = new ExecSession(socket, invocation.Cli, new EscapeReader(null));
            var code = await session.RunAsync(streams?.Input, streams?.Output ?? written, written, tty: false, invocation.Cancellation).ConfigureAwait(false);
            return (code, Encoding.UTF8.GetString(written.ToArray()));
        }
        catch (Exception e) when (e is CommandFailedException or ApiException { IsForbidden: false })
        {
            return (1, Encoding.UTF8.GetString(written.ToArray()) + e.Message);
        }
    }

    /// <summary>Joins this terminal with a command inside a task, for commands without the options of a session.</summary>
    /// <returns>The command's exit code.</returns>
    public static async Task<int> JoinAsync(Invocation invocation, ApiClient api, string id, string task, IReadOnlyList<string> command, bool takesInput)
    {
        var request = new ExecRequest(task, command, InNewContainer: false, HasTerminal: takesInput && invocation.Cli.IsInteractive);
        using var socket = await api.Allocations.OpenExecAsync(id, request, invocation.Cancellation).ConfigureAwait(false);
        return await TalkAsync(invocation, socket, takesInput, request.HasTerminal, Escape(null)).ConfigureAwait(false);
    }

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var (id, named, words) = await ExecTarget.FindAsync(invocation, api).ConfigureAwait(false);
        var task = await AllocationArgument.TaskAsync(invocation, api, id, named).ConfigureAwait(false);
        var isNew = invocation.Flags.IsOn("new");
        if (!isNew)
            FlagParser.CheckProgram(words[0]);
        else
            await ServerRelease.RequireAsync(api, invocation.Cancellation);
        return await TalkAsync(invocation, OpenAsync).ConfigureAwait(false);

        Task<WebSocket> OpenAsync(bool tty) => api.Allocations.OpenExecAsync(id, new ExecRequest(task, words, isNew, tty), invocation.Cancellation);
    }

    private static async Task<int> RunActionAsync(Invocation invocation)
    {
        var flags = invocation.Flags;
        using var api = new ApiClient(invocation);
        var (job, ns) = await Lookup.JobAsync(api, flags.Text("job") ?? throw new UsageException("-job is required"), invocation.Cancellation).ConfigureAwait(false);
        var allocation = flags.Text("allocation") is { } given ? await Lookup.IdAsync(api, ThingKind.Allocation, given, invocation.Cancellation).ConfigureAwait(false) : null;
        return await TalkAsync(invocation, OpenAsync).ConfigureAwait(false);

        Task<WebSocket> OpenAsync(bool tty)
        {
            var request = new ActionRequest(invocation.Arguments[0], allocation, flags.Text("group"), flags.Text("task"), tty);
            return api.Jobs.OpenActionAsync(job, request, ns, invocation.Cancellation);
        }
    }

    /// <summary>Joins this terminal with a command inside a task.</summary>
    /// <returns>The command's exit code.</returns>
    /// <param name="open">Starts the command, with or without a terminal.</param>
    private static async Task<int> TalkAsync(Invocation invocation, Func<bool, Task<WebSocket>> open)
    {
        var flags = invocation.Flags;
        var input = flags.Choice("i") ?? true;
        var tty = flags.Choice("t") ?? (input && invocation.Cli.IsInteractive);
        if (tty && !input)
            throw new UsageException("-t needs standard input and cannot be combined with -i=false");
        var escape = Escape(flags.Text("e"));
        using var socket = await open(tty).ConfigureAwait(false);
        return await TalkAsync(invocation, socket, input, tty, escape).ConfigureAwait(false);
    }

    private static async Task<int> TalkAsync(Invocation invocation, WebSocket socket, bool input, bool tty, byte? escape)
    {
        using var raw = tty ? RawTerminal.Open() : null;
        using var session = new ExecSession(socket, invocation.Cli, tty ? new EscapeReader(escape) : new EscapeReader(null));
        return await session.RunAsync(input, tty, invocation.Cancellation).ConfigureAwait(false);
    }

    private static byte? Escape(string? given) => given switch
    {
        null => (byte)'~',
        NoEscape or "" => null,
        [var character] when char.IsAscii(character) => (byte)character,
        _ => throw new UsageException($"flag -e: found \"{given}\", expected one character, or \"{NoEscape}\""),
    };
}
