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

        var plan = (await api.PutAsync($"/v1/job/{Uri.EscapeDataString(job.Id)}/plan", Body, invocation.Cancellation, ("namespace", place)).ConfigureAwait(false)).Body;
        var diff = plan.Child("Diff") ?? default;
        var hasPrevious = diff.Text("Type") != "Added";
        var lines = diff.Items("TaskGroups").Select(group => Line(group, job, cli)).ToList();
        for (var i = 0; i < lines.Count; i++)
            cli.Out.WriteLine((i == 0 ? "Plan     " : "         ") + lines[i]);
        if (invocation.Flags.IsOn("verbose"))
            cli.Out.WriteLine(string.Join('\n', JobDiffView.Lines(diff, cli, false)));
        foreach (var line in Failures(plan, unplaced ?? []))
            cli.Out.WriteLine("         " + cli.Paint(Paint.Yellow, line));
        var isUnchanged = diff.Text("Type") == "None" && unplaced is not { Count: > 0 };
        return (isUnchanged || Confirmation.Ask(invocation), hasPrevious);
    }

    private static IEnumerable<string> Failures(JsonElement plan, IReadOnlyCollection<string> unplaced)
    {
        using var rest = JsonDocument.Parse(JsonText.Write(writer =>
        {
            writer.WriteStartObject();
            writer.WriteStartObject("FailedTGAllocs");
            foreach (var group in plan.Members("FailedTGAllocs").Where(group => !unplaced.Contains(group.Name)))
                group.WriteTo(writer);
            writer.WriteEndObject();
            writer.WriteEndObject();
        }));
        return [.. PlacementFailures.Describe(rest.RootElement, plan.Members("Failed").ToDictionary(group => group.Name, group => group.Value, StringComparer.Ordinal))];
    }

    private static string Line(JsonElement diff, Job job, CliContext cli)
    {
        var name = diff.Text("Name");
        var group = job.TaskGroups.FirstOrDefault(candidate => candidate.Name == name);
        var count = group?.Count ?? 1;
        var instances = count == 1 ? "1 instance" : $"{count} instances";
        return diff.Text("Type") switch
        {
            "Added" => $"{cli.Paint(Paint.Green, "+")} {name}: {instances}",
            "Deleted" => $"{cli.Paint(Paint.Red, "-")} {name}: stops",
            "None" => $"  {name}: unchanged",
            _ => $"{cli.Paint(Paint.Yellow, "~")} {name}: {string.Join(", ", Changes(diff, instances))}",
        };
    }

    private static IEnumerable<string> Changes(JsonElement group, string instances)
    {
        var tasks = group.Items("Tasks").Where(task => task.Text("Type") != "None").ToList();
        var isNewBuild = tasks.Any(task => task.Items("Objects").Any(part => part.Text("Type") != "None" && (part.Text("Name") == "Artifact" || Changed(part).Contains("image"))));
        var isScaled = Changed(group).Contains("Count");
        if (isNewBuild)
            yield return "new build";
        if (isScaled)
            yield return instances;
        if (!isNewBuild && !isScaled)
            yield return "new settings";
    }

    private static IEnumerable<string> Changed(JsonElement diff) => diff.Items("Fields").Where(field => field.Text("Type") != "None").Select(field => field.Text("Name"));
}
