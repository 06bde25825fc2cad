using Actors.Agent;
using Actors.Agent.Configuration;
using Actors.Commands;
using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using Actors.Hocon;
using Actors.Server.Backups;
using Actors.State.Csi;
using Actors.State.Volumes;

namespace Actors.Cli.Commands.Operators;

/// <summary><c>pbm operator recover</c>.</summary>
internal static class RecoverCommand
{
    public static Command Make() => new(
        "operator recover",
        "<key-file>",
        "Disaster recovery: restore a lost region from its backups, including jobs, variables, tokens, images, volumes and CA. "
        + "The file is a copy of its master key.\n\n"
        + "Run this on a new server before its agent starts. Its configuration must have the original region name and server.backups.target. "
        + "The command first shows the age of the state and of each volume's backup.",
        [
            Flag.List("config", "path", "Configuration file or directory of the agent. Default: /etc/actors."),
            Flag.Switch("dry-run", "Only show what would be recovered."),
            Flag.Switch("yes", "Skip the confirmation on a terminal."),
        ],
        1,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var cli = invocation.Cli;
        try
        {
            var paths = invocation.Flags.List("config").DefaultIfEmpty("/etc/actors");
            var settings = SettingsReader.Read(new AgentSettings(), paths, cli.FullPath, cli.Variable, cli.Error.WriteLine);
            var keyFile = cli.FullPath(invocation.Arguments[0]);
            var restored = await ServerRecovery.RunAsync(settings, keyFile, plan => Confirm(invocation, plan), cli.Time, invocation.Cancellation)
                .ConfigureAwait(false);
            if (restored is null)
                return invocation.Flags.IsOn("dry-run") ? 0 : 1;
            cli.Out.WriteLine($"Recovered region {settings.Region} to {settings.DataDir}. Jobs: {restored.Jobs}.");
            cli.Out.WriteLine("Start this agent, and let the other machines join with tokens. Each volume is restored as soon as a node can run its groups.");
            if (restored.HasCsiVolumes) cli.Out.WriteLine(CsiTexts.AfterRestore);
            return 0;
        }
        catch (Exception e) when (e is AgentException or ConfigException or HoconException)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }
    }

    internal static string Describe(RecoveryPlan plan, DateTimeOffset now)
    {
        var state = $"The state is from {ShowTime(plan.At, now)}, at index {plan.Index}. Jobs: {plan.Jobs}. Later changes are lost.";
        if (plan.Volumes.Count == 0)
            return state;
        var rows =
            from recovered in plan.Volumes
            orderby recovered.Volume.Namespace, recovered.Volume.Name
            select Output.Row(recovered.Volume.Name, recovered.Volume.Namespace, ShowBackup(recovered, now));
        return $"{state}\n\n{Columns.Table([["Volume", "Namespace", "Last Backup"], .. rows])}";
    }

    private static bool Confirm(Invocation invocation, RecoveryPlan plan)
    {
        var cli = invocation.Cli;
        cli.Out.WriteLine($"{Describe(plan, cli.Time.GetUtcNow())}\n");
        if (invocation.Flags.IsOn("dry-run"))
            return false;
        return !cli.IsInteractive || Confirmation.Ask(invocation);
    }

    private static string ShowBackup(RecoveredVolume recovered, DateTimeOffset now)
    {
        if (recovered.Volume.LastBackup() is not { } last)
            return "none; the data is lost";
        var time = ShowTime(last.At, now);
        if (!recovered.IsInTarget)
            return $"{time}; missing in the target";
        if (VolumeDuties.IsRestorable(recovered.Volume))
            return time;
        return $"{time}; {(last.IsDump ? "a dump" : "of a registered directory")}, which you must restore yourself";
    }

    private static string ShowTime(DateTimeOffset at, DateTimeOffset now) =>
        at > now.AddMinutes(1) ? $"{VolumeTexts.Time(at, null)} (in the future, so a clock is or was wrong)" : VolumeTexts.Time(at, now);
}
