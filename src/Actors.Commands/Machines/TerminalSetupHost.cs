using Actors.Commands.CommandLine;
using Actors.Commands.Contexts;
using Actors.Commands.Http;
using Actors.Commands.Nodes;
using Actors.Commands.Operators;
using Actors.Commands.Terminal;
using Actors.Commands.Upgrades;
using Actors.Connection;
using Actors.Setup;

namespace Actors.Commands.Machines;

internal sealed class TerminalSetupHost(Invocation invocation) : ISetupHost
{
    private readonly CliContext _cli = invocation.Cli;

    public TimeProvider Time => _cli.Time;

    public ContextStore Contexts => new(_cli.Variable);

    public string Version => ProgramVersion.Number;

    public bool CanPrompt => _cli.IsInteractive;

    public RegionClient Connect(RegionContext context) => new ApiClient(context, _cli);

    public bool IsUnanswered(Exception error) => error is CommandFailedException;

    public void Report(string step, string text) => _cli.Out.WriteLine($"{step,-9}{text}");

    public void ReportSuccess(string text) => _cli.Out.WriteLine($"{_cli.Paint(Paint.Green, "✓")} {text}");

    public void Note(string text) => Output.Note(_cli, text);

    public void ShowRecoveryPlan(string plan) => _cli.Out.WriteLine($"\n{plan}\n");

    public bool Confirm() => Confirmation.Ask(invocation);

    public void MakeCurrent(string contextName) => ContextCommands.MakeCurrent(_cli, contextName);

    public Task DrainAsync(string nodeId) => invocation.RunAsync(NodeDrainCommand.Make(), "-enable", "-no-deadline", nodeId);

    public Task CheckUpgradeAsync() => invocation.RunAsync(UpgradeCheckCommand.Make());

    public Task SaveSnapshotAsync(string path) => invocation.RunAsync(SnapshotCommands.MakeSave(), path);
}
