using Actors.Commands.CommandLine;
using Actors.Commands.Deploy;
using Actors.Contracts.Jobs;
using Actors.Deploy.Deploying;

namespace Actors.Commands.Changes;

/// <summary>What the terminal does for a recorded change: it shows the plan, asks, and follows the region's work.</summary>
internal sealed class ChangeSession(Invocation invocation, ProjectJob job)
{
    public const string Help = "The operation continues on the servers if you interrupt this command.";

    private const int ShortestTopic = 7;

    private readonly CancellationToken _cancellation = invocation.Cancellation;

    public static Flag Detach { get; } = Flag.Switch("detach", "Exit without waiting for the result.");

    /// <returns>False if the user does not wait for its end.</returns>
    /// <exception cref="CommandFailedException">It was refused, or has failed.</exception>
    public async Task<bool> RunAsync(AppChangeRequest request, string question)
    {
        var plan = await job.Api.Changes.PlanAsync(job.Id, request, job.Namespace, _cancellation);
        Confirm(plan, question);
        var begun = await job.Api.Changes.BeginAsync(job.Id, request with { Version = plan.Version }, job.Namespace, _cancellation);
        if (invocation.Flags.IsOn(Detach.Name)) return false;
        await FollowAsync(begun.ChangeId, removesJob: request.Kind == AppChangeKind.Remove);
        return true;
    }

    /// <exception cref="CommandFailedException">It cannot be done, or the user has declined.</exception>
    public void Confirm(ApiChangePlan plan, string question)
    {
        var width = plan.Lines.Select(line => line.Topic.Length).Append(ShortestTopic).Max();
        foreach (var topic in plan.Lines.GroupBy(line => line.Topic))
        {
            foreach (var (index, line) in topic.Index())
                invocation.Cli.Out.WriteLine($"{(index == 0 ? topic.Key : "").PadRight(width)}  {invocation.Cli.QualifyHints(line.Text)}");
        }

        if (plan.Obstacle.Length > 0) throw new CommandFailedException($"Nothing was changed. {plan.Obstacle.TrimEnd('.')}.");
        if (plan.MissingRules.Count > 0) throw new CommandFailedException(DeployRights.DescribeMissing(plan.MissingRules));
        Confirmation.Demand(invocation, question);
    }

    /// <summary>For commands that change data in a way that the region does not see.</summary>
    /// <exception cref="CommandFailedException">A change of the job is running.</exception>
    public async Task DemandIdleAsync()
    {
        if (await job.ReadReleaseAsync() is null || !(await ListAsync()).Any(change => change.IsRunning)) return;
        throw new CommandFailedException($"Nothing was changed. Another change of job {job.Id} is still running: pbm change status {job.Argument}");
    }

    public Task<ApiList<ApiAppChange>> ListAsync() => job.Api.Changes.ListAsync(job.Id, job.Namespace, _cancellation);

    /// <exception cref="CommandFailedException">The change has failed, or was cancelled.</exception>
    public async Task FollowAsync(string changeId, bool removesJob = false)
    {
        var ended = await job.Api.Changes.FollowAsync(job.Id, changeId, job.Namespace, line => Output.Say(invocation.Cli, line), _cancellation);
        if (ended is null && !removesJob) throw new CommandFailedException($"Job \"{job.Id}\" was removed meanwhile.");
        if (ended is { HasFailed: true }) throw new CommandFailedException(ended.Summary);
    }
}
