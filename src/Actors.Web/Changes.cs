using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Actors.Api.Changes;
using Actors.Api.Endpoints;
using Actors.Api.Http;
using Actors.Api.Jobs;
using Actors.Api.Models;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Operations.Releases;
using Actors.Server;
using Actors.State.Jobs;
using Actors.Web.Variables;
using Actors.Web.Volumes;

namespace Actors.Web;

/// <summary>Handles submitted forms with the same commands as the HTTP API.</summary>
internal static class Changes
{
    /// <summary>How many clients are called at the same time.</summary>
    private const int MaxCalls = 32;

    /// <summary>Executes the change and returns the address of the page to show next.</summary>
    /// <returns>The page to show then.</returns>
    /// <exception cref="ApiException">It was refused, or there is no such form.</exception>
    public static Task<string> RunAsync(PageRequest visit) => visit.Path switch
    {
        ["jobs", "run"] => RegisterAsync(visit),
        ["jobs", var job, "restart"] => RestartAsync(visit, visit.Job(job)),
        ["jobs", var job, "undo"] => UndoAsync(visit, visit.Job(job)),
        ["jobs", var job, "cancel-change"] => CancelChangeAsync(visit, visit.Job(job)),
        ["jobs", var job, var change] => JobAsync(visit, visit.Job(job), change),
        ["jobs", var job, "data", "files", var run, "restore"] => new KeptFileForm(visit, visit.Job(job), run).RestoreAsync(),
        ["jobs", var job, "data", "files", var run, "discard"] => new KeptFileForm(visit, visit.Job(job), run).DiscardAsync(),
        ["jobs", var job, "data", var volume, "backup"] => new VolumeForm(visit, visit.Job(job), volume).BackUpAsync(),
        ["jobs", var job, "data", var volume, "restore"] => new VolumeForm(visit, visit.Job(job), volume).RestoreAsync(),
        ["jobs", var job, "data", var volume, "failover"] => new VolumeForm(visit, visit.Job(job), volume).FailOverAsync(),
        ["jobs", var job, "data", var volume, "merge"] => new VolumeForm(visit, visit.Job(job), volume).MergeAsync(),
        ["jobs", var job, "secrets", .. var path] => SecretForm.SetAsync(visit, visit.Job(job), path),
        ["clients", var node, var change] => NodeAsync(visit, visit.Node(node), change),
        ["allocations", var allocation, var change] => AllocationAsync(visit, visit.Allocation(allocation), change),
        ["deployments", var deployment, var change] => DeploymentAsync(visit, visit.Deployment(deployment), change),
        _ => throw NoForm(visit),
    };

    private static ApiException NoForm(PageRequest visit) => ApiException.NotFound($"{visit.Address} does not accept changes.");

    private static async Task<string> JobAsync(PageRequest visit, JobState job, string change)
    {
        var context = visit.Api.NewCommand();
        IJobCommand command = change switch
        {
            "stop" => new DeregisterJob(context, job.Id, Purge: false),
            "purge" => new DeregisterJob(context, job.Id, Purge: true),
            // Reverting to the latest version that was not stopped starts the job and keeps its text.
            "start" => new RevertJob(context, job.Id, job.Versions.FirstOrDefault(v => v.Stop != true)?.Version ?? throw ApiException.BadRequest("It has no version that can be started. Run its job file again.")),
            "launch" => new LaunchJob(context, job.Id, Due: null),
            "rerun" => new EvaluateJob(context, job.Id, ForceReschedule: true),
            "scale" => new ScaleJob(context, job.Id, await visit.FieldAsync("group"), Number(await visit.FieldAsync("count")), "Changed in the web UI"),
            "revert" => visit.Api.Caller.Sign(new RevertJob(context, job.Id, (ulong)Number(await visit.FieldAsync("version")))),
            _ => throw NoForm(visit),
        };
        await visit.Api.SendAnyAsync(command);
        return change == "purge" ? "jobs" : Links.Job(job.Id);
    }

    private static async Task<string> UndoAsync(PageRequest visit, JobState job)
    {
        var text = await visit.FieldAsync("data");
        if (!Enum.TryParse<DataChoice>(text, out var data) || !Enum.IsDefined(data))
            throw ApiException.BadRequest($"Expected None, Keep or Return, found \"{text}\".");
        var plan = visit.Releases.PlanUndo(visit.State, job);
        ChangeEndpoints.DemandVersion((ulong)Number(await visit.FieldAsync("version")), plan.Release.Version);
        await ChangeEndpoints.BeginAsync(visit.Api, visit.State, job, plan.ToPlan(new UndoChoice(data, Secrets: false)));
        return Links.Job(job.Id);
    }

    private static async Task<string> CancelChangeAsync(PageRequest visit, JobState job)
    {
        await ChangeEndpoints.CancelAsync(visit.Api, job.Id, await visit.FieldAsync("change"));
        return Links.Job(job.Id);
    }

    private static async Task<string> RestartAsync(PageRequest visit, JobState job)
    {
        var running = visit.State.AllocationsOfJob(job.Id).Where(a => a.ClientStatus == AllocationClientStatus.Running && a.DesiredStatus == AllocationDesiredStatus.Run).ToList();
        if (running.Count == 0) throw ApiException.BadRequest($"No allocation of {job.Id.Id} is running.");
        await AllocationEndpoints.AnnounceRestartAsync(visit.Api, job.Id);
        var problems = new ConcurrentQueue<string>();
        await Parallel.ForEachAsync(running, new ParallelOptions { MaxDegreeOfParallelism = MaxCalls, CancellationToken = visit.Api.Aborted }, async (allocation, _) =>
        {
            try
            {
                await RestartAsync(visit, allocation, inTurn: true);
            }
            catch (Exception e) when (e is ApiException or ClientUnreachableException)
            {
                problems.Enqueue($"{allocation.Name} ({allocation.Id.Short}): {e.Message}");
            }
        });
        return problems.IsEmpty ? Links.Job(job.Id) : throw ApiException.BadRequest($"{problems.Count} of {running.Count} allocations could not be restarted: {string.Join("; ", problems.Take(3))}");
    }

    private static async Task RestartAsync(PageRequest visit, Allocation allocation, bool inTurn)
    {
        var arguments = JsonSerializer.SerializeToUtf8Bytes(new AllocationArguments { AllocationId = allocation.Id, InTurn = inTurn }, StreamJson.Default.AllocationArguments);
        await using var call = await visit.Api.Region.CallClientAsync(allocation.NodeId, StreamMethods.Restart, arguments, visit.Api.Aborted);
        await ClientReply.ReadWholeAsync(visit.Api, call);
    }

    private static async Task<string> DeploymentAsync(PageRequest visit, Deployment deployment, string change)
    {
        await visit.Api.SendAnyAsync(new OperateDeployment(visit.Api.NewCommand(), deployment.JobId, deployment.Id, change switch
        {
            "promote" => DeploymentAction.Promote,
            "pause" => DeploymentAction.Pause,
            "resume" => DeploymentAction.Resume,
            "fail" => DeploymentAction.Fail,
            _ => throw NoForm(visit),
        }));
        return Links.Job(deployment.JobId);
    }

    private static async Task<string> RegisterAsync(PageRequest visit)
    {
        var (text, variables) = (await visit.FieldAsync("text"), await visit.FieldAsync("variables"));
        var job = JobTexts.Parse(visit.Api, new JobsParseRequest { JobHcl = text, Variables = variables });
        var id = new JobId(job.Namespace.Length > 0 ? job.Namespace : JobId.DefaultNamespace, job.Id);

        // The index prevents overwriting a job that was changed after it was planned.
        ulong? planned = ulong.TryParse(await visit.FieldAsync("index"), NumberStyles.None, CultureInfo.InvariantCulture, out var index) ? index : null;
        var command = new RegisterJob(visit.Api.NewCommand(), id, job, planned, Submission: new JobSubmission { Source = text, Variables = variables });
        await visit.Api.SendAnyAsync(visit.Api.Caller.Sign(command));
        return Links.Job(id);
    }

    private static async Task<string> NodeAsync(PageRequest visit, Node node, string change)
    {
        var context = visit.Api.NewCommand();
        INodeCommand command = change switch
        {
            "open" => new SetNodeEligibility(context, node.Id, NodeEligibility.Eligible),
            "close" => new SetNodeEligibility(context, node.Id, NodeEligibility.Ineligible),
            "drain" => new SetNodeDrain(context, node.Id, await DrainAsync(visit), MarkEligible: false),
            "undrain" => new SetNodeDrain(context, node.Id, null, MarkEligible: true),
            "purge" => new PurgeNode(context, node.Id),
            _ => throw NoForm(visit),
        };
        await visit.Api.SendAnyAsync(command);
        return change == "purge" ? "clients" : Links.Node(node.Id);
    }

    // A deadline of 0 minutes means none.
    private static async Task<DrainStrategy> DrainAsync(PageRequest visit) =>
        new(Number(await visit.FieldAsync("deadline")) is > 0 and var minutes ? TimeSpan.FromMinutes(minutes) : null, await visit.FieldAsync("system") == "keep", visit.Now);

    private static async Task<string> AllocationAsync(PageRequest visit, Allocation allocation, string change)
    {
        switch (change)
        {
            case "stop":
                await AllocationEndpoints.AnnounceRestartAsync(visit.Api, allocation.JobId);
                await visit.Api.SendAnyAsync(new StopAllocation(visit.Api.NewCommand(), allocation.NodeId, allocation.Id));
                break;
            case "restart":
                await AllocationEndpoints.AnnounceRestartAsync(visit.Api, allocation.JobId);
                await RestartAsync(visit, allocation, inTurn: false);
                break;
            default:
                throw NoForm(visit);
        }

        return Links.Allocation(allocation.Id);
    }

    private static int Number(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : throw ApiException.BadRequest($"Expected a number, found \"{text}\".");
}
