using Actors.Commands.Terminal;
using Actors.Contracts.Jobs;

namespace Actors.Commands.Jobs;

/// <summary>Draws the steps of a workflow, each with a bar on a common time axis.</summary>
internal static class StepTable
{
    private const int AxisWidth = 24;

    public static string Draw(IReadOnlyList<ApiStep> steps, DateTimeOffset now)
    {
        var start = steps.Min(step => step.StartedAt) ?? now;
        var isUnderWay = steps.Any(step => step is { StartedAt: not null, FinishedAt: null });
        var end = isUnderWay ? now : steps.Max(step => step.FinishedAt) ?? now;
        return Columns.Table([["Step", "After", "State", "Complete", "Duration", "Timeline"], .. steps.Select(ToRow)]);

        string[] ToRow(ApiStep step)
        {
            string[] facts = [step.Name, step.After.Count > 0 ? string.Join(", ", step.After) : "-", step.State, $"{step.Complete}/{step.Wanted}"];
            if (step.StartedAt is not { } started) return [.. facts, "-", new string('.', AxisWidth)];
            var finished = step.FinishedAt ?? now;
            var duration = TimeSpan.FromSeconds(Math.Max(Math.Round((finished - started).TotalSeconds), 0));
            return [.. facts, GoDuration.Format(duration), DrawBar(ColumnOf(started), ColumnOf(finished))];
        }

        int ColumnOf(DateTimeOffset time) => end > start ? (int)Math.Round(AxisWidth * ((time - start) / (end - start))) : 0;
    }

    private static string DrawBar(int from, int to)
    {
        var first = Math.Clamp(from, 0, AxisWidth - 1);
        var length = Math.Clamp(to - first, 1, AxisWidth - first);
        return (new string('.', first) + new string('#', length)).PadRight(AxisWidth, '.');
    }
}
