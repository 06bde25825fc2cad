using Actors.Commands.Terminal;

namespace Actors.Commands.Jobs;

/// <summary>
/// Shows a job's difference as a plan gives it: + for what comes, - for what goes, +/- for what changes, with annotations in
/// parentheses. What stays the same shows only when it is asked for.
/// </summary>
internal static class JobDiffView
{
    /// <summary>The lines of a job's difference.</summary>
    /// <param name="diff">The API's JobDiff.</param>
    /// <param name="cli">Says whether there are colours.</param>
    /// <param name="verbose">Also show every field of what comes or goes as a whole.</param>
    public static IReadOnlyList<string> Lines(ApiDiff diff, CliContext cli, bool verbose)
    {
        var lines = new List<string> { $"{Mark(diff, cli)}Job: \"{diff.Id}\"" };
        if (verbose || diff.Type == "Edited")
            AddContent(lines, diff, "  ", cli);
        foreach (var group in diff.TaskGroups)
            AddGroup(lines, group, cli, verbose);
        return lines;
    }

    private static void AddGroup(List<string> lines, ApiDiff group, CliContext cli, bool verbose)
    {
        var updates = group.Updates.Where(update => update.Value > 0).Select(update =>
        {
            var text = $"{update.Value} {update.Name}";
            return update.Name switch
            {
                "create" or "in-place update" => cli.Paint(Paint.Green, text),
                "destroy" => cli.Paint(Paint.Red, text),
                "migrate" or "create/destroy update" or "canary" => cli.Paint(Paint.Yellow, text),
                _ => text,
            };
        }).ToList();
        lines.Add($"{Mark(group, cli)}Task Group: \"{group.Name}\"{(updates.Count == 0 ? "" : $" ({string.Join(", ", updates)})")}");
        if (verbose || group.Type == "Edited")
            AddContent(lines, group, "  ", cli);
        foreach (var task in group.Tasks)
        {
            if (task.Type == "None" && !verbose)
                continue;
            var annotations = task.Annotations.ToList();
            var remark = annotations.Count == 0 ? "" : $" ({string.Join(", ", annotations)})";
            lines.Add($"  {Mark(task, cli)}Task: \"{task.Name}\"{remark}");
            if (verbose || task.Type == "Edited" || group.Type == "Edited")
                AddContent(lines, task, "    ", cli);
        }
    }

    private static void AddContent(List<string> lines, ApiDiff diff, string indent, CliContext cli)
    {
        var fields = diff.Fields.Where(field => field.Type != "None" || field.Annotations.Any()).ToList();
        var width = fields.Count == 0 ? 0 : fields.Max(field => field.Name.Length);
        foreach (var field in fields)
        {
            var annotations = field.Annotations.ToList();
            var value = field.Type switch
            {
                "Added" => $"\"{field.New}\"",
                "Deleted" => $"\"{field.Old}\"",
                "Edited" => $"\"{field.Old}\" => \"{field.New}\"",
                _ => $"\"{field.New}\"",
            };
            var remarks = annotations.Count == 0 ? "" : $" ({string.Join(", ", annotations)})";
            lines.Add($"{indent}{Mark(field, cli)}{(field.Name + ":").PadRight(width + 1)} {value}{remarks}");
        }

        foreach (var child in diff.Objects.Where(child => child.Type != "None"))
        {
            lines.Add($"{indent}{Mark(child, cli)}{child.Name} {{");
            AddContent(lines, child, indent + "  ", cli);
            lines.Add($"{indent}{Blank(child)}}}");
        }
    }

    private static string Mark(ApiDiff diff, CliContext cli) => diff.Type switch
    {
        "Added" => cli.Paint(Paint.Green, "+") + " ",
        "Deleted" => cli.Paint(Paint.Red, "-") + " ",
        "Edited" => cli.Paint(Paint.Yellow, "+/-") + " ",
        _ => "",
    };

    private static string Blank(ApiDiff diff) => diff.Type switch
    {
        "Added" or "Deleted" => "  ",
        "Edited" => "    ",
        _ => "",
    };
}
