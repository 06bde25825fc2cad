using System.Net;
using Actors.Commands.Changes;
using Actors.Commands.CommandLine;
using Actors.Commands.Deploy;
using Actors.Contracts.Jobs;

namespace Actors.Commands.Databases;

/// <summary>Records a database load as a change of its job, so that the region refuses deployments and undos while it runs.</summary>
internal sealed class LoadChange(Invocation invocation, ProjectJob job)
{
    private const int ConfirmAttempts = 20;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(20);

    /// <summary>Null if the region does not record this load.</summary>
    private string? _id;

    /// <param name="fill">Loads the dump beside the database.</param>
    /// <param name="swap">Replaces the database. It runs only if nobody has cancelled the change.</param>
    public async Task RunAsync(Func<Task> fill, Func<Task> swap)
    {
        await BeginAsync();
        var outcome = AppChangePhase.Failed;
        try
        {
            var filling = fill();
            while (await Task.WhenAny(filling, Task.Delay(ReportInterval, CancellationToken.None)) != filling) await TryReportAsync(AppChangePhase.Staging);
            await filling;
            await ConfirmAsync();
            await swap();
            outcome = AppChangePhase.Done;
        }
        finally
        {
            await TryReportAsync(outcome);
        }
    }

    private async Task BeginAsync()
    {
        await new ChangeSession(invocation, job).DemandIdleAsync();
        try
        {
            _id = (await job.Api.Changes.BeginAsync(job.Id, new AppChangeRequest(AppChangeKind.Load), job.Namespace, invocation.Cancellation)).ChangeId;
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            invocation.Cli.Error.WriteLine("Do not deploy during the load. The servers cannot prevent that, because the token may not change the job.");
        }
    }

    // An election must not cost a complete load.
    private async Task ConfirmAsync()
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await ReportAsync(AppChangePhase.Staging, invocation.Cancellation);
                return;
            }
            catch (Exception e) when (attempt < ConfirmAttempts && IsOutage(e))
            {
                await Task.Delay(RetryInterval, invocation.Cancellation);
            }
        }

        static bool IsOutage(Exception e) => e is not (OperationCanceledException or ApiException { Status: < HttpStatusCode.InternalServerError });
    }

    private Task ReportAsync(AppChangePhase phase, CancellationToken cancellation) =>
        _id is null ? Task.CompletedTask : job.Api.Changes.ReportLoadAsync(job.Id, _id, phase, job.Namespace, cancellation);

    // The change outlasts several lost reports, and then ends by itself.
    private async Task TryReportAsync(AppChangePhase phase)
    {
        using var timeout = new CancellationTokenSource(ReportInterval);
        await ReportAsync(phase, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
