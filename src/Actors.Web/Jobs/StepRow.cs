using Actors.Contracts.Queries;
using Actors.Web.Parts;

namespace Actors.Web.Jobs;

/// <summary>A step of a workflow, with its bar on a time axis that all steps share.</summary>
/// <param name="Duration">"" until it has started.</param>
/// <param name="From">The start of the bar in percent.</param>
/// <param name="Width">In percent, or 0 until it has started.</param>
public sealed record StepRow(JobStep Step, string Duration, double From, double Width)
{
    private const double LeastWidth = 1.5;

    public Tone Tone => Step.State switch
    {
        StepState.Running => Tone.Ok,
        StepState.Pending => Tone.Wait,
        StepState.Failed => Tone.Bad,
        _ => Tone.Done,
    };

    public string BarCss => Step.State switch
    {
        StepState.Running => "ok",
        StepState.Failed => "bad",
        _ => "end",
    };

    internal static IReadOnlyList<StepRow> Of(IReadOnlyList<JobStep> steps, DateTimeOffset now)
    {
        var start = steps.Min(step => step.StartedAt) ?? now;
        var isUnderWay = steps.Any(step => step is { StartedAt: not null, FinishedAt: null });
        var end = isUnderWay ? now : steps.Max(step => step.FinishedAt) ?? now;
        return [.. steps.Select(ToRow)];

        StepRow ToRow(JobStep step)
        {
            if (step.StartedAt is not { } started) return new StepRow(step, "", 0, 0);
            var finished = step.FinishedAt ?? now;
            var from = Math.Min(PercentOf(started), 100 - LeastWidth);
            return new StepRow(step, Format.Duration(finished - started), from, Math.Max(PercentOf(finished) - from, LeastWidth));
        }

        double PercentOf(DateTimeOffset time) => end > start ? 100 * ((time - start) / (end - start)) : 0;
    }
}
