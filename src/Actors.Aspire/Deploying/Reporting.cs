using Aspire.Hosting.Pipelines;

namespace Actors.Aspire.Deploying;

internal static class Reporting
{
    /// <summary>Shows some work as a task of the step.</summary>
    /// <param name="done">The text when it has succeeded.</param>
    public static async Task<T> ReportAsync<T>(this PipelineStepContext context, string doing, Func<Task<T>> work, Func<T, string> done)
    {
        var task = await context.ReportingStep.CreateTaskAsync(doing, context.CancellationToken).ConfigureAwait(false);
        var (text, state) = ($"{doing} failed", CompletionState.CompletedWithError);
        try
        {
            var result = await work().ConfigureAwait(false);
            (text, state) = (done(result), CompletionState.Completed);
            return result;
        }
        finally
        {
            await task.CompleteAsync(text, state, CancellationToken.None).ConfigureAwait(false);
        }
    }
}
