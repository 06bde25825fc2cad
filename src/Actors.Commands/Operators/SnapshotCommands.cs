using System.Globalization;
using System.Security.Cryptography;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Machine;

namespace Actors.Commands.Operators;

/// <summary><c>pbm operator snapshot save</c> and <c>list</c>.</summary>
internal static class SnapshotCommands
{
    public static Command MakeSave() => new(
        "operator snapshot save",
        "[file]",
        "Save a snapshot of the region's state to a file. Default: a new file in the current directory.",
        [Flag.Switch("stale", "No effect: a snapshot always has all acknowledged changes.")],
        0,
        1,
        SaveAsync);

    public static Command MakeList() => new(
        "operator snapshot list",
        "",
        "List scheduled snapshots. If the last attempt failed, the error is shown.",
        [Output.Json, Output.Template],
        0,
        0,
        ListAsync);

    private static async Task<int> ListAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var answer = await api.Operator.GetSnapshotScheduleAsync(invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, answer))
            return 0;
        var cli = invocation.Cli;
        if (answer.Target is not { Length: > 0 } target)
        {
            await cli.Out.WriteLineAsync("No backups are scheduled. Set server.backups.target in the configuration of the servers.").ConfigureAwait(false);
            return 0;
        }

        await cli.Out.WriteLineAsync(Columns.Pairs([("Target", target), ("Interval", answer.Interval), ("Kept", $"{answer.Keep}")])).ConfigureAwait(false);
        await cli.Out.WriteLineAsync("\n" + (answer.Backups.Any()
            ? Columns.Table([["Name", "Time", "Index", "Size"], .. answer.Backups.Select(b => Output.Row(b.Name, Times.Show(b.Time, cli.Time), $"{b.Index}", $"{b.Bytes}"))])
            : "No backups yet.")).ConfigureAwait(false);
        var lag = answer.HasLatestVolumes ? "" : ", without the newest backups of volumes";
        if (answer.RecoveryPoint is { Year: > 1 } point)
            await cli.Out.WriteLineAsync($"\nThe whole region can be recovered as of {Times.Show(point, cli.Time)}{lag}.").ConfigureAwait(false);
        if (answer.RecoveryProblem is { Length: > 0 } failure)
            await cli.Error.WriteLineAsync($"\nWarning: the last backup of the whole region failed. {failure}").ConfigureAwait(false);
        if (answer.Problem is not { Length: > 0 } problem)
            return 0;
        await cli.Error.WriteLineAsync($"\nThe last attempt failed: {problem}").ConfigureAwait(false);
        return 1;
    }

    private static async Task<int> SaveAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        if (invocation.Arguments is [var wanted] && Path.Exists(invocation.Cli.FullPath(wanted)) && !PlainFiles.IsPlain(invocation.Cli.FullPath(wanted)))
            throw new CommandFailedException($"{wanted} exists and is not a file");
        var file = invocation.Cli.FullPath(invocation.Arguments is [var given] ? given : string.Create(CultureInfo.InvariantCulture, $"actors-state-{invocation.Cli.Time.GetUtcNow():yyyyMMdd-HHmmss}.snap"));
        await using var content = await api.Operator.OpenSnapshotAsync(invocation.Cancellation).ConfigureAwait(false);
        var part = file + AtomicFile.Unfinished;
        string digest;
        await using (var target = PrivateFiles.Create(part))
        {
            await content.CopyToAsync(target, invocation.Cancellation).ConfigureAwait(false);
            target.Flush(flushToDisk: true);
            target.Position = 0;
            digest = $"sha-256={Convert.ToBase64String(await SHA256.HashDataAsync(target, invocation.Cancellation).ConfigureAwait(false))}";
        }

        if (content.Digest != digest)
            throw new CommandFailedException($"the received snapshot is damaged: {part} is incomplete. Try again");
        AtomicFile.Move(part, file);
        await invocation.Cli.Out.WriteLineAsync($"State file written to {file}").ConfigureAwait(false);
        return 0;
    }
}
