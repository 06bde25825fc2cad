using Actors.Contracts.Jobs;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Reads <c>x-schedule</c> of a service.</summary>
internal static class ServiceSchedules
{
    /// <summary>The settings with the schedules of the compose file. Those of <c>deploy.hcl</c> win.</summary>
    public static ServiceSettings AddTo(ServiceSettings settings, ComposeReader reader, ComposeService service, TaskEnvironment environment)
    {
        foreach (var entry in reader.Entries(service["x-schedule"]).Where(entry => !settings.Schedules.ContainsKey(entry.Key)))
        {
            reader.Map(entry, ["cron", "time_zone", "command"]);
            var words = environment.ScheduledWords(entry["command"]);
            var schedule = new ScheduledCommand(reader.Text(entry["cron"]) ?? "", reader.Text(entry["time_zone"]) ?? "", [.. words]);
            if ((schedule.Command.Count == 0 ? "the command is missing" : schedule.FindProblem(entry.Key)) is { } problem)
                reader.Error(entry, problem, "write it like this: nightly: { cron: \"0 3 * * *\", command: ./clean-up }");
            else
                settings = settings with { Schedules = settings.Schedules.SetItem(entry.Key, schedule) };
        }

        return settings;
    }
}
