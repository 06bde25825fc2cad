using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Jobs;
using Actors.Cli.Http;
using Actors.Cli.Terminal;
using Actors.Contracts.Jobs;

namespace Actors.Cli.Commands.Deploy;

/// <summary>Shows in one line for each service what a deployment would change.</summary>
internal static class UpPlan
{
    /// <summary>Shows the plan and asks, unless nothing would change or <c>-yes</c> was given.</summary>
    /// <param name="unplaced">Groups that no node can take yet, because their volumes are created after the confirmation.</param>
    /// <returns>Whether to run it, and whether an earlier version runs.</returns>
    /// <exception cref="CommandFailedException">Nobody can be asked.</exception>
    public static async Task<(bool Run, bool HasPrevious)> ConfirmAsync(Invocation invocation, ApiClient api, Job job, string place, IReadOnlyCollection<string>? unplaced = null)
    {
        var cli = invocation.Cli;
        void Body(Utf8JsonWriter writer)
        {
            writer.WriteStartObject();
            writer.WritePropertyName("Job");
            JsonSerializer.Serialize(writer, job, JobJson.Default.Job);
            writer.WriteBoolean("Diff", true);
            writer.WriteEndObject();
        }

        var plan = (await api.PutAsync(
            $"/v1/job/{Uri.EscapeDataString(job.Id)}/plan", Body, invocation.Cancellation, ("namespace", place)).ConfigureAwait(false)).As<ApiPlan>();
        var diff = plan.Diff ?? new();
        var hasPrevious = diff.Type != "Added";
        var lines = diff.TaskGroups.Select(group => Line(group, job, cli)).ToList();
        for (var i = 0; i < lines.Count; i++)
            cli.Out.WriteLine((i == 0 ? "Plan     " : "         ") + lines[i]);
        if (invocation.Flags.IsOn("verbose"))
            cli.Out.WriteLine(string.Join('\n', JobDiffView.Lines(diff, cli, false)));
        foreach (var line in Failures(plan, unplaced ?? []))
            cli.Out.WriteLine("         " + cli.Paint(Paint.Yellow, line));
        foreach (var sharing in job.TaskGroups.Select(group => VolumeWriters.DescribeSharing(job, group)).OfType<string>())
            UpSteps.Note(cli, sharing);
        foreach (var line in plan.Sizing)
            cli.Out.WriteLine("Sizing   " + line);
        var isUnchanged = diff.Type == "None" && unplaced is not { Count: > 0 };
        return (isUnchanged || Confirmation.Ask(invocation), hasPrevious);
    }

    private static IEnumerable<string> Failures(ApiPlan plan, IReadOnlyCollection<string> unplaced) =>
        PlacementFailures.Describe(plan.FailedGroups.Where(group => !unplaced.Contains(group.Name)), plan.Failed);

    private static string Line(ApiDiff diff, Job job, CliContext cli)
    {
        var name = diff.Name;
        var group = job.TaskGroups.FirstOrDefault(candidate => candidate.Name == name);
        var count = group?.Count ?? 1;
        var instances = count == 1 ? "1 instance" : $"{count} instances";
        return diff.Type switch
        {
            "Added" => $"{cli.Paint(Paint.Green, "+")} {name}: {instances}",
            "Deleted" => $"{cli.Paint(Paint.Red, "-")} {name}: stops",
            "None" => $"  {name}: unchanged",
            _ => $"{cli.Paint(Paint.Yellow, "~")} {name}: {string.Join(", ", Changes(diff, instances))}",
        };
    }

    private static IEnumerable<string> Changes(ApiDiff group, string instances)
    {
        var tasks = group.Tasks.Where(task => task.Type != "None").ToList();
        var isNewBuild = tasks.Any(task => task.Objects.Any(part => part.Type != "None" && (part.Name == "Artifact" || Changed(part).Contains("image"))));
        var isScaled = Changed(group).Contains("Count");
        if (isNewBuild)
            yield return "new build";
        if (isScaled)
            yield return instances;
        if (!isNewBuild && !isScaled)
            yield return "new settings";
    }

    private static IEnumerable<string> Changed(ApiDiff diff) => diff.Fields.Where(field => field.Type != "None").Select(field => field.Name);
}
