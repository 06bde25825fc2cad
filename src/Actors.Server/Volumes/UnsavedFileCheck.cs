using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Volumes;

/// <summary>Asks the nodes for the files that an application has outside of its volumes now. Their regular reports may be minutes old.</summary>
public static class UnsavedFileCheck
{
    /// <summary>The instances of a task write to the same places, so the reports of further ones will do.</summary>
    private const int MaxAskedPerTask = 3;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <param name="next">The next version of the job, with its defaults.</param>
    /// <param name="isReplaced">Whether that version stops instances of a group.</param>
    /// <exception cref="VolumeException">The version would drop a database.</exception>
    public static async Task<IReadOnlyList<FileNotice>> RunAsync(
        IRegion region, RegionState state, JobId id, Job next, Func<string, bool> isReplaced, TimeProvider time, CancellationToken cancellationToken)
    {
        if (state.FindJob(id)?.Job is not { } current) return [];
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        var asked = UnsavedFileRules.FindReports(state, current, time.GetUtcNow())
            .GroupBy(report => (report.Allocation.TaskGroup, report.Task.Name))
            .SelectMany(instances => instances.Select((report, index) =>
                index < MaxAskedPerTask && CanTell(state, report) ? AskAsync(region, report, either.Token) : Task.FromResult(report)));
        var reports = await Task.WhenAll(asked).ConfigureAwait(false);

        // The registration would be refused as soon as these answers have reached the log.
        var databases =
            from report in reports
            where isReplaced(report.Allocation.TaskGroup)
            from unsaved in report.Files.Paths.Where(UnsavedPath.IsDatabase)
            select new ContainerDatabase(report.Allocation, report.Task.Name, unsaved.Path);
        if (ContainerDatabases.WhyUnfit(state, current, next, [.. databases]) is { } loss) throw new VolumeException(loss);
        return [.. UnsavedFileRules.Plan(state, next, reports, isReplaced)];
    }

    private static bool CanTell(RegionState state, InstanceFiles report) =>
        report.Allocation.TaskStates.GetValueOrDefault(report.Task.Name)?.State == TaskRunState.Running
        && state.FindNode(report.Allocation.NodeId) is { Status: NodeStatus.Ready } node
        && UnsavedFileRules.WatchesFiles(node);

    private static async Task<InstanceFiles> AskAsync(IRegion region, InstanceFiles report, CancellationToken cancellationToken)
    {
        var question = new AllocationArguments { AllocationId = report.Allocation.Id, Task = report.Task.Name };
        var arguments = JsonSerializer.SerializeToUtf8Bytes(question, StreamJson.Default.AllocationArguments);
        try
        {
            await using var call = await region.CallClientAsync(report.Allocation.NodeId, StreamMethods.UnsavedFiles, arguments, cancellationToken)
                .ConfigureAwait(false);
            var answer = await call.FinishAsync(cancellationToken).ConfigureAwait(false);
            return report with { Files = UnsavedFiles.Read(JsonSerializer.Deserialize(answer, StreamJson.Default.EquatableMapString)) };
        }
        catch (Exception e) when (VolumeCalls.IsSilence(e) || e is JsonException or VolumeException)
        {
            return report with { IsCurrent = false };
        }
    }
}
