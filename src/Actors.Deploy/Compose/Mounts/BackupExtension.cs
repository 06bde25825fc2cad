using Actors.Contracts.Volumes;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Reads <c>x-backup</c> of a named volume.</summary>
internal static class BackupExtension
{
    private static readonly string[] Keys = ["enabled", "interval", "keep_daily", "keep_weekly", "max_pause", "continuous", "task", "before", "after", "dump"];

    /// <param name="environment">That of a service which mounts the volume.</param>
    /// <param name="runsCommands">The commands may run in that service, so it needs their secrets.</param>
    public static BackupSettings? Read(ComposeReader reader, YamlValue volume, TaskEnvironment environment, bool runsCommands)
    {
        if (reader.Map(volume["x-backup"], Keys) is not { } written) return null;
        var settings = new BackupSettings
        {
            Disabled = reader.Flag(written["enabled"]) == false,
            Interval = reader.Duration(written["interval"]),
            KeepDaily = reader.Number(written["keep_daily"]),
            KeepWeekly = reader.Number(written["keep_weekly"]),
            MaxPause = reader.Duration(written["max_pause"]),
            Continuous = reader.Flag(written["continuous"]),
            Task = reader.Text(written["task"]),
            Before = [.. Command("before")],
            After = [.. Command("after")],
            Dump = [.. Command("dump")],
        };
        foreach (var (_, text) in HostVolumeValidator.ProblemsOf(settings)) reader.Error(written, text, null, DiagnosticCodes.OutOfRange);
        return settings;

        IEnumerable<string> Command(string key) => environment.BackupWords(written[key], $"{volume.Key}_{key}", runsCommands);
    }
}
