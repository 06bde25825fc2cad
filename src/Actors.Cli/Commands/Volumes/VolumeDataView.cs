using System.Globalization;
using System.Net;
using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Cli.Terminal;

namespace Actors.Cli.Commands.Volumes;

/// <summary>Reads and shows the backups, operations and problems of volumes.</summary>
internal static class VolumeDataView
{
    public const string Path = "/v1/volumes/data";

    /// <summary>Empty for Nomad, for earlier releases, and for a token that may not read volumes.</summary>
    public static async Task<List<JsonElement>> ReadAsync(ApiClient api, CancellationToken cancellation, params (string, string?)[] query)
    {
        try
        {
            return [.. (await api.GetAsync(Path, cancellation, query).ConfigureAwait(false)).Body.EnumerateArray()];
        }
        catch (ApiException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            return [];
        }
    }

    public static (string, string?)[] Selecting(JsonElement volume) => [("id", volume.Text("ID")), ("namespace", volume.Text("Namespace"))];

    public static IEnumerable<JsonElement> Backups(JsonElement volume) => volume.GetProperty("Data").Items("Backups");

    public static IEnumerable<JsonElement> Ended(JsonElement volume) => volume.GetProperty("Data").Items("Ended");

    public static string Jobs(JsonElement volume) => string.Join(", ", volume.Items("Jobs").Select(job => job.GetString()).DefaultIfEmpty("none"));

    public static string LastBackup(JsonElement volume, TimeProvider clock) =>
        Backups(volume).Select(backup => Times.Ago(backup.Time("At"), clock)).FirstOrDefault("none");

    /// <summary>Writes to standard error, so that scripts still find the tables that they know.</summary>
    public static void WarnOfBackups(CliContext cli, IEnumerable<JsonElement> volumes)
    {
        foreach (var alike in volumes.GroupBy(volume => volume.Text("BackupProblem"), volume => volume.Text("Name")).Where(alike => alike.Key.Length > 0))
            cli.Error.WriteLine($"\nWarning for volume {string.Join(", ", alike)}: {alike.Key}.");
    }

    public static void Warn(CliContext cli, List<JsonElement> volumes)
    {
        foreach (var text in volumes.SelectMany(volume => (string[])[volume.Text("Progress"), volume.Text("Obstacle")]).Distinct().Where(text => text != ""))
            cli.Error.WriteLine($"\n{text}.");
        WarnOfBackups(cli, volumes);
    }

    public static string Whole(Invocation invocation, JsonElement volume)
    {
        var clock = invocation.Cli.Time;
        var backups = Backups(volume).Select(backup => Output.Row(
            Output.Id(backup.Text("ID"), whole: false), Times.Show(backup.Time("At"), clock), Size(backup), Seconds(backup, "Pause"),
            backup.Flag("IsDump") ? "dump" : "files")).ToList();
        var table = backups.Count > 0 ? Columns.Table([["ID", "Time", "Size", "Pause", "Content"], .. backups])
            : volume.Flag("WantsBackups") ? "No backups yet" : "Backups are off";
        var text = $"\n{Output.Heading(invocation, "Backups")}\n{table}";
        var ended = Ended(volume).Select(operation => Output.Row(
            operation.Text("Kind"), Times.Show(operation.Time("EndedAt"), clock), operation.Child("Problem")?.GetString() ?? "Complete")).ToList();
        return ended.Count == 0 ? text
            : $"{text}\n\n{Output.Heading(invocation, "Last Operations")}\n{Columns.Table([["Kind", "Ended", "Result"], .. ended])}";
    }

    public static string Size(JsonElement backup) => string.Create(CultureInfo.InvariantCulture, $"{backup.Number("Bytes") / 1048576.0:0.0} MiB");

    public static string Seconds(JsonElement owner, string member) =>
        string.Create(CultureInfo.InvariantCulture, $"{TimeSpan.Parse(owner.Text(member), CultureInfo.InvariantCulture).TotalSeconds:0.00} s");
}
