using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts.Jobs;

namespace Actors.Commands.Jobs;

/// <summary>The steps of a batch job and its place in the queue, for <c>pbm job status</c>.</summary>
internal sealed class BatchStatusView(ApiJob job, string jobNamespace, ApiExplanation explanation)
{
    public bool HasFailed => job is { Status: "dead", Stop: false } && HasFailedStep;

    /// <summary>Its evaluation then has outdated reasons, which <see cref="Show"/> replaces.</summary>
    public bool IsQueued => explanation.QueuePosition is not null;

    private bool HasFailedStep => explanation.Steps.Any(step => step.State == "failed");

    public static async Task<BatchStatusView> ReadAsync(ApiClient api, ApiJob job, string jobNamespace, CancellationToken cancellation)
    {
        try
        {
            var explanation = job.Type == JobTypes.Batch ? await api.Jobs.ExplainAsync(job.Id, jobNamespace, cancellation, isBrief: true) : new();
            return new BatchStatusView(job, jobNamespace, explanation);
        }
        catch (ApiException e) when (e.IsNotFound)
        {
            // Nomad's agents do not explain.
            return new BatchStatusView(job, jobNamespace, new ApiExplanation());
        }
    }

    public void Show(Invocation invocation)
    {
        var output = invocation.Cli.Out;
        if (explanation.Steps.Count > 0)
            output.WriteLine($"\n{Output.Heading(invocation, "Steps")}\n{StepTable.Draw(explanation.Steps, invocation.Cli.Time.GetUtcNow())}");
        if (HasFailedStep && !job.Stop)
            output.WriteLine($"To rerun what has failed or was skipped: pbm job eval -force-reschedule {Output.JobArgument(jobNamespace, job.Id)}");
        if (!IsQueued) return;

        output.WriteLine($"\n{Output.Heading(invocation, "Placement Failures")}");
        foreach (var line in PlacementFailures.Describe(explanation.Failed)) output.WriteLine(line);
        output.WriteLine($"Position in the queue: {explanation.QueuePosition}");
    }
}
