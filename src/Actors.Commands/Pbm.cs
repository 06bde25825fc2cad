using System.Net;
using System.Runtime.InteropServices;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Petabridge;
using Actors.Commands.Targets;
using Actors.Commands.Terminal;
using Actors.Connection;
using Actors.Contracts.Text;
using Actors.Deploy;
using Actors.Templates;
using Actors.Tls;

namespace Actors.Commands;

/// <summary>Finds the command that a command line names, and runs it.</summary>
internal static class Pbm
{
    /// <summary>What a shell expects of a process that ended by Ctrl-C.</summary>
    private const int Interrupted = 130;

    /// <summary>Runs the command line of this process.</summary>
    public static Task<int> RunProcessAsync(IReadOnlyList<string> args, CliContext cli) => RunUntilSignalAsync(stop => RunAsync(args, cli, stop));

    /// <summary>The first SIGINT or SIGTERM cancels the work, and the second ends the process.</summary>
    public static async Task<int> RunUntilSignalAsync(Func<CancellationToken, Task<int>> work)
    {
        using var stop = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Ask);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Ask);
        return await work(stop.Token).ConfigureAwait(false);

        void Ask(PosixSignalContext context)
        {
            context.Cancel = !stop.IsCancellationRequested;
            stop.Cancel();
        }
    }

    /// <summary>Runs a command line.</summary>
    /// <param name="args">Its words, without the program's name.</param>
    /// <param name="cli">Where it reads and writes.</param>
    /// <param name="cancellation">Someone pressed Ctrl-C.</param>
    /// <returns>The exit code: 0 when all went well, 1 when not; some commands have more.</returns>
    public static Task<int> RunAsync(IReadOnlyList<string> args, CliContext cli, CancellationToken cancellation)
    {
        if (args.Count == 0 || !LeadingServer.IsAddress(args[0]))
            return DispatchAsync(server: null, args, cli, cancellation);

        // Scripts may give a whole line as one argument.
        string[] rest = args.Count == 2 ? args[1].Split(' ', StringSplitOptions.RemoveEmptyEntries) : [.. args.Skip(1)];
        var opensPrompt = rest.Length == 0 || (rest[0].StartsWith('-') && !IsHelp(rest[0]));
        if (!opensPrompt)
            return DispatchAsync(args[0], rest, cli, cancellation);
        var prompt = PetabridgePrompt.Make(rest);
        return GuardAsync(() => RunAsync(args[0], prompt.Name, prompt, rest, cli, cancellation), cli, cancellation);
    }

    private static async Task<int> DispatchAsync(string? server, IReadOnlyList<string> args, CliContext cli, CancellationToken cancellation)
    {
        if (args.Count == 0 || args[0] is "-h" or "-help" or "--help" or "help")
            return Help(args.Skip(1).Where(arg => !arg.StartsWith('-')).ToList(), showsAll: args.Any(arg => arg is "-all" or "--all"), cli);
        if (args[0] is "-v" or "-version" or "--version")
            args = ["version"];
        var (entry, words) = Catalogue.Find(args);
        if (entry is null)
            return Unknown(args, cli);
        var command = entry.Make(cli.AgentCode);
        var rest = args.Skip(words).ToList();
        return await GuardAsync(() => RunAsync(server, entry.Name, command, rest, cli, cancellation), cli, cancellation, command, ComposeHabits.Advice(args));
    }

    private static async Task<int> RunAsync(
        string? server, string name, Command command, IReadOnlyList<string> args, CliContext cli, CancellationToken cancellation)
    {
        if (args.TakeWhile(arg => !command.FlagsFirst || arg.StartsWith('-')).Any(IsHelp))
            return ShowHelp(command, cli);

        var (flags, arguments) = FlagParser.Parse(args, command.AllFlags, command.FlagsFirst);

        // Only in a new container can the words for another program begin with an option: its entrypoint takes them.
        var program = command.FlagsFirst && !flags.IsOn("new") ? arguments.ElementAtOrDefault(1) : null;
        if (flags.IsOn("help") || flags.IsOn("h") || IsHelp(program))
            return ShowHelp(command, cli);
        FlagParser.CheckProgram(program);
        if (arguments.Count == 0 && flags.Has("env"))
            command = FolderRules.WithJobOfEnvironment(command);
        if (arguments.Count < command.MinArguments || arguments.Count > command.MaxArguments)
        {
            var expected = command.MaxArguments == 0 ? "none" : command.MinArguments == command.MaxArguments ? $"{command.MinArguments}" : command.MaxArguments == int.MaxValue ? $"{command.MinArguments} or more" : $"{command.MinArguments} to {command.MaxArguments}";
            throw new UsageException($"found {arguments.Count} argument(s), expected {expected}{(command.ArgumentNames.Length == 0 ? "" : ": " + command.ArgumentNames)}");
        }

        if (flags.IsOn("no-color"))
            cli.UseColor = false;
        using var trace = command.TalksToAgent ? CommandTrace.Begin(command.Name, cli) : null;
        var invocation = new Invocation(command, flags, arguments, cli, cancellation);
        if (server is not null)
            invocation = await LeadingServer.ApplyAsync(invocation, server).ConfigureAwait(false);
        return command.WorksWithoutLeader
            ? await StaleFallback.RunAsync(invocation, attempt => ResolveAndRunAsync(name, attempt))
            : await ResolveAndRunAsync(name, invocation);
    }

    private static async Task<int> ResolveAndRunAsync(string name, Invocation invocation)
    {
        var command = invocation.Command;
        if (command.TalksToAgent)
            invocation = await TargetResolver.ResolveAsync(name, invocation with { AsWritten = invocation }).ConfigureAwait(false);
        return await command.RunAsync(invocation).ConfigureAwait(false);
    }

    private static bool IsHelp(string? word) => word is "-h" or "-help" or "--help";

    private static int ShowHelp(Command command, CliContext cli)
    {
        cli.Out.Write(HelpWriter.For(command, Catalogue.AliasesOf(command.Name)));
        return 0;
    }

    private static async Task<int> GuardAsync(
        Func<Task<int>> run, CliContext cli, CancellationToken cancellation, Command? command = null, string? usageAdvice = null)
    {
        try
        {
            return await run().ConfigureAwait(false);
        }
        catch (Exception e) when (e is UsageException or DeployException { IsUsage: true })
        {
            Complain(cli, e.Message);
            if (usageAdvice is not null)
                await cli.Error.WriteLineAsync(usageAdvice).ConfigureAwait(false);
            if (command is not null)
                await cli.Error.WriteLineAsync($"For help: pbm {command.Name} -help").ConfigureAwait(false);
            return ErrorCode(command);
        }
        catch (CommandFailedException e)
        {
            Complain(cli, e.Message);
            return e.ExitCode == 1 ? ErrorCode(command) : e.ExitCode;
        }
        catch (ApiException e) when (e.IsUnknownRoute)
        {
            var needed = ProgramVersion.Number;
            Complain(cli, $"The server runs a release that lacks this command (404, {e.Body}). Actors {needed} has it. To upgrade: pbm machine upgrade");
            return ErrorCode(command);
        }
        catch (ApiException e)
        {
            Complain(cli, e.Message);
            if (e is { Status: HttpStatusCode.Forbidden, Body: "Permission denied" })
                await cli.Error.WriteLineAsync(e.Advice ?? "Set NOMAD_TOKEN or -token to the secret ID of a valid access token. In a new region, \"pbm acl bootstrap\" creates the first one.").ConfigureAwait(false);
            else if (e is { Status: HttpStatusCode.BadRequest, Advice: { } advice } && command?.Name == "acl bootstrap")
                await cli.Error.WriteLineAsync(advice).ConfigureAwait(false);
            return ErrorCode(command);
        }
        catch (TemplateException e)
        {
            Complain(cli, e.Message);
            return ErrorCode(command);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return Interrupted;
        }
        catch (Exception e) when (e is ConnectionException or DeployException or TlsException or IOException or UnauthorizedAccessException)
        {
            Complain(cli, e.Message);
            return ErrorCode(command);
        }
    }

    // A plan that finds changes ends with 1, so its errors need another number, as Nomad has it.
    private static int ErrorCode(Command? command) => command?.Name is "plan" or "job plan" ? 255 : 1;

    internal static void Complain(CliContext cli, string message) => cli.Error.WriteLine(cli.Paint(Paint.Red, "Error: ") + cli.QualifyHints(message));

    private static int Help(IReadOnlyList<string> words, bool showsAll, CliContext cli)
    {
        if (words.Count > 0 && Catalogue.Find(words).Entry is { } entry)
            return ShowHelp(entry.Make(cli.AgentCode), cli);

        if (words.Count == 0)
        {
            cli.Out.Write(showsAll ? HelpWriter.Overview(HelpTopics.All) : HelpWriter.FirstScreen(HelpTopics.Common));
            return 0;
        }

        var group = string.Join(' ', words);
        var entries = Catalogue.Within(group);
        if (entries.Count == 0)
            return Unknown(words, cli);
        cli.Out.Write(HelpWriter.List(group, entries));
        return 0;
    }

    private static int Unknown(IReadOnlyList<string> args, CliContext cli)
    {
        // A group alone, or with a flag such as -h, shows what is in it.
        var words = args.TakeWhile(arg => !arg.StartsWith('-')).ToList();
        var group = string.Join(' ', words);
        if (Catalogue.Within(group) is { Count: > 0 } members)
        {
            cli.Out.Write(HelpWriter.List(group, members));
            return IsHelp(args.ElementAtOrDefault(words.Count)) ? 0 : 1;
        }

        if (CommandPointers.Find(words) is { } pointer)
        {
            Complain(cli, $"unknown command \"{pointer.Typed}\". {pointer.Advice}");
            return 1;
        }

        if (words.Count > 1 && Catalogue.Within(words[0]) is { Count: > 0 } within)
        {
            var inGroup = NearestName.Find(words[1], within.Select(entry => entry.Name));
            Complain(cli, $"unknown command \"{words[0]} {words[1]}\"" + (inGroup is null ? $"; there are: {string.Join(", ", within.Select(entry => entry.Name))}" : $"; did you mean \"{words[0]} {inGroup}\"?"));
            return 1;
        }

        if (ComposeHabits.Advice(args) is { } advice)
        {
            Complain(cli, $"unknown command \"{args[0]}\". {advice}");
            return 1;
        }

        // Docker has no groups, so people write "history" for "job history".
        if (Catalogue.EndingWith(args[0]) is { Count: > 0 } longer)
        {
            Complain(cli, $"unknown command \"{args[0]}\"; did you mean {string.Join(" or ", longer.Select(name => $"\"{name}\""))}?");
            return 1;
        }

        var nearest = NearestName.Find(args[0], Catalogue.FirstWords);
        Complain(cli, $"unknown command \"{args[0]}\"" + (nearest is null ? "; pbm help -all lists the commands" : $"; did you mean \"{nearest}\"?"));
        return 1;
    }
}
