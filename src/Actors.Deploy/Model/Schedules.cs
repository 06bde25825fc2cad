using Actors.Contracts.Jobs;
using Actors.Deploy.Jobs;
using Actors.JobSpec;

namespace Actors.Deploy.Model;

/// <summary>Gives the main task of a service its scheduled commands.</summary>
internal static class Schedules
{
    /// <summary>A schedule without a command stands for the program itself. The task then only waits, so that the program has a place to run in.</summary>
    /// <exception cref="DeployException">The service cannot have them.</exception>
    public static JobTask AddTo(JobTask task, AppService service)
    {
        var schedules = service.Settings.Schedules;
        if (schedules.Count > 0 && service.RunsOnce)
            throw new DeployException($"{DeployFile.Name}: {service.Name} cannot both run once and have a schedule. Remove one of them.");
        foreach (var (name, schedule) in schedules)
            task = (schedule.Command.Count > 0 ? schedule : schedule with { Command = [.. OwnCommand(service, name)] }).AddTo(task, name);
        if (schedules.Values.All(schedule => schedule.Command.Count > 0))
            return task;
        var waiting = AppMapper.Sleeper(task, "", service.Main);
        return task with
        {
            Config = waiting.Config.Aggregate(task.Config, (config, entry) => config.SetItem(entry.Key, entry.Value)),
            Constraints = [.. task.Constraints, .. waiting.Constraints],
            KillSignal = "SIGKILL",
        };
    }

    private static IReadOnlyList<string> OwnCommand(AppService service, string schedule) => service switch
    {
        { Ports.Count: 0, Main.Executable: { } program } => [$"{ServiceJob.ProgramFolder}/{program}"],
        { Ports.Count: 0, Main.Dotnet.Command: [_, ..] command } => command,
        _ => throw new DeployException($"{DeployFile.Name}: schedule \"{schedule}\" of {service.Name} needs a command. Only console projects run without one."),
    };
}
