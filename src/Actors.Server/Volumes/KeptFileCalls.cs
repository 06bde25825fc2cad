using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State;

namespace Actors.Server.Volumes;

public sealed record NodeRun(Node Node, KeptRun Run);

/// <param name="Runs">The newest first.</param>
/// <param name="SilentNodes">The nodes that have not answered. Only what they reported earlier is listed.</param>
public sealed record KeptList(IReadOnlyList<NodeRun> Runs, IReadOnlyList<Node> SilentNodes);

/// <summary>Lists, restores and discards the files that nodes keep of a job's ended containers.</summary>
public sealed class KeptFileCalls(IRegion region, JobId job, TimeProvider time)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    public static IEnumerable<Node> FindHolders(RegionState state, JobId job) => state.Nodes.Where(node => node.KeptRuns?.Any(run => run.JobId == job) == true);

    /// <summary>The instance that gets the files of a run: the one with the same name, or else the first of its group.</summary>
    /// <exception cref="VolumeException">None runs.</exception>
    public static Allocation FindReceiver(RegionState state, KeptRun run)
    {
        var instances = state.AllocationsOfJob(run.JobId).Where(own => own.TaskGroup == run.Group && !own.Terminal && own.TaskStates.ContainsKey(run.Task));
        return instances.MinBy(own => (own.Canary, own.NameIndex != run.NameIndex, own.NameIndex))
            ?? throw new VolumeException($"No instance of {run.Task} runs that could get the files. Start one, or export the files");
    }

    public async Task<KeptList> ListAsync(RegionState state, CancellationToken cancellationToken)
    {
        // The report of a node may lag behind the end of a container.
        var recent = state.AllocationsOfJob(job).Select(allocation => allocation.NodeId).Distinct().Select(state.FindNode).OfType<Node>()
            .Where(node => node.Status == NodeStatus.Ready && NodeKeys.CopiesVolumes.Read(node.Attributes));
        var nodes = FindHolders(state, job).UnionBy(recent, node => node.Id).ToList();
        var answers = await Task.WhenAll(nodes.Select(node => TryListAsync(node, cancellationToken))).ConfigureAwait(false);
        var runs = nodes.SelectMany((node, index) => answers[index] ?? ReportedBy(node), (node, run) => new NodeRun(node, run));
        return new KeptList([.. runs.OrderByDescending(found => found.Run.EndedAt)], [.. nodes.Where((_, index) => answers[index] is null)]);
    }

    /// <param name="path">A file or folder of the container, or null for all.</param>
    /// <returns>A call that streams a tar archive.</returns>
    public Task<IClientCall> ExportAsync(NodeRun source, string? path, CancellationToken cancellationToken) =>
        OpenAsync(source.Node.Id, KeptFileMethods.Export, new(job) { Run = source.Run.Id, Path = path }, cancellationToken);

    /// <summary>Restarts a task with the files, on whichever node it runs.</summary>
    /// <returns>The number of files that it got, and of those that were left out because it has a volume at their path.</returns>
    public async Task<(int Files, int InVolumes)> RestoreAsync(NodeRun source, Allocation receiver, string? path, CancellationToken cancellationToken)
    {
        var files = new KeptFileArguments(job) { Run = source.Run.Id, Path = path };
        var target = new KeptFileArguments(job) { Allocation = receiver.Id, Task = source.Run.Task };
        await using var sending = await OpenAsync(source.Node.Id, KeptFileMethods.Send, files, cancellationToken).ConfigureAwait(false);
        await using var receiving = await OpenAsync(receiver.NodeId, KeptFileMethods.Receive, target, cancellationToken).ConfigureAwait(false);
        await foreach (var piece in sending.ReadAllAsync(cancellationToken).ConfigureAwait(false))
        {
            if (!await receiving.TryWriteAsync(piece, cancellationToken).ConfigureAwait(false)) break;
        }

        var answer = await receiving.FinishAsync(cancellationToken).ConfigureAwait(false);
        var restored = JsonSerializer.Deserialize(answer, KeptFileJson.Default.RestoredFiles)!;
        if (restored is { Files: > 0, InVolumes: 0 }) await AskAsync(source.Node.Id, KeptFileMethods.MarkRestored, files, cancellationToken).ConfigureAwait(false);
        return (restored.Files, restored.InVolumes);
    }

    /// <param name="run">The ID of a run, or null for all that the node has of the job.</param>
    public Task DiscardAsync(Node node, string? run, CancellationToken cancellationToken) =>
        AskAsync(node.Id, KeptFileMethods.Discard, new(job) { Run = run }, cancellationToken);

    private IEnumerable<KeptRun> ReportedBy(Node node) => (node.KeptRuns ?? []).Where(run => run.JobId == job);

    private async Task<KeptRun[]?> TryListAsync(Node node, CancellationToken cancellationToken)
    {
        if (node.Status != NodeStatus.Ready) return null;
        try
        {
            var answer = await AskAsync(node.Id, KeptFileMethods.List, new(job), cancellationToken).ConfigureAwait(false);
            return JsonSerializer.Deserialize(answer, KeptFileJson.Default.KeptRunArray);
        }
        catch (Exception e) when (VolumeCalls.IsSilence(e) && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task<byte[]> AskAsync(NodeId node, string method, KeptFileArguments arguments, CancellationToken cancellationToken)
    {
        const int MaxAnswerBytes = 16 << 20;
        using var deadline = new CallDeadline(CallTimeout, time, cancellationToken);
        await using var call = await OpenAsync(node, method, arguments, deadline.Token).ConfigureAwait(false);
        return (await call.FinishAsync(new(), MaxAnswerBytes, deadline.Token).ConfigureAwait(false)).ToArray();
    }

    private Task<IClientCall> OpenAsync(NodeId node, string method, KeptFileArguments arguments, CancellationToken cancellationToken) =>
        region.CallClientAsync(node, method, JsonSerializer.SerializeToUtf8Bytes(arguments, KeptFileJson.Default.KeptFileArguments), cancellationToken);
}
