using System.Diagnostics;
using Actors.Commands.CommandLine;
using Actors.Commands.Databases;
using Actors.Commands.Deploy;
using Actors.Commands.Http;

namespace Actors.Commands.Volumes;

/// <summary>A command's work with one volume: begins operations, and follows them.</summary>
internal sealed record VolumeSession(Invocation Invocation, ApiClient Api, ApiVolume Volume)
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan OfferedWithin = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan BackupWithin = TimeSpan.FromMinutes(2);

    private DateTimeOffset? _switchedAt;

    public static Flag Detach { get; } = Flag.Switch("detach", "Exit without waiting for the result.");

    /// <summary>The operation creates the volume.</summary>
    public bool IsNew { get; init; }

    /// <summary>The operation takes the volume from a node that does not answer.</summary>
    public bool IsMachineOff { get; init; }

    public string Name => Volume.Name;

    /// <summary>A command whose first argument is a volume.</summary>
    /// <param name="replacesData">The beginning of a name is not enough.</param>
    public static Command Make(string verb, string arguments, string help, IReadOnlyList<Flag> flags, Func<VolumeSession, Task> run, bool replacesData = false)
    {
        var count = arguments.Split(' ').Length;
        return new Command($"volume {verb}", arguments, help, flags, count, count, async invocation =>
        {
            using var api = new ApiClient(invocation);
            var (given, cancellation) = (invocation.Arguments[0], invocation.Cancellation);
            var lookup = replacesData ? VolumeLookup.ExactAsync(api, given, cancellation) : VolumeLookup.OneAsync(api, given, cancellation);
            await run(new VolumeSession(invocation, api, await lookup.ConfigureAwait(false))).ConfigureAwait(false);
            return 0;
        });
    }

    /// <summary>The ID of the node that <c>-node</c> names, or null.</summary>
    public async Task<string?> FindNodeAsync() =>
        Invocation.Flags.Text("node") switch
        {
            null => null,

            // A whole ID needs no right to read nodes.
            var id when Guid.TryParseExact(id, "D", out _) => id,
            var name => await Lookup.IdAsync(Api, ThingKind.Node, name, Invocation.Cancellation).ConfigureAwait(false),
        };

    public async Task<ApiVolumePlan> RequestAsync(VolumeDataRequest request)
    {
        try
        {
            return await Api.Volumes.BeginAsync(Volume, request, Invocation.Cancellation).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.IsConflict)
        {
            await WaitForAutomaticBackupAsync().ConfigureAwait(false);
            return await Api.Volumes.BeginAsync(Volume, request, Invocation.Cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>The region backs up a database right after it has got other data, when a person may already want something else.</summary>
    public async Task WaitForAutomaticBackupAsync()
    {
        for (var begun = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(begun) < BackupWithin;)
        {
            var found = await Api.Volumes.ListStatusAsync(Volume.Namespace, Invocation.Cancellation, Volume.Id).ConfigureAwait(false);
            if (found is not [{ Data.Operation: { IsAutomatic: true, Kind: "Backup" } or { Kind: "Open" }, Archive.Count: > 0 }]) return;
            await Task.Delay(JobData.Pause, Invocation.Cancellation).ConfigureAwait(false);
        }
    }

    public async Task RunAsync(VolumeDataRequest request)
    {
        var begun = await RequestAsync(request).ConfigureAwait(false);
        Describe(begun);
        await FollowAsync(begun.OperationId).ConfigureAwait(false);
    }

    /// <summary>Waits until the node has opened the database as it was at a time. Standard output stays free for rows.</summary>
    /// <returns>The ID of the operation.</returns>
    public async Task<string> OpenPastAsync(string time)
    {
        var begun = await RequestAsync(VolumeDataRequest.Open with { To = time });
        Invocation.Cli.Error.WriteLine($"Opening a read-only copy of {Name}. {begun.Text[^1]}");
        for (var index = 0UL; ;)
        {
            var found = await Api.Volumes.WatchStatusAsync(Volume, new BlockingQuery(index, Wait), Invocation.Cancellation);
            var data = found.FirstOrDefault()?.Data ?? throw new CommandFailedException($"Volume {Name} was deleted");
            index = found.StateIndex;
            if (data.Operation?.Id == begun.OperationId) continue;
            var problem = data.Ended.FirstOrDefault(ended => ended.Id == begun.OperationId)?.Problem;
            return problem is null or "" ? begun.OperationId : throw new CommandFailedException($"Cannot open the past of volume {Name}. {problem}.");
        }
    }

    public void Describe(ApiVolumePlan operation)
    {
        foreach (var line in operation.Text) Invocation.Cli.Out.WriteLine(line);
    }

    /// <exception cref="CommandFailedException">The operation failed.</exception>
    public async Task FollowAsync(string id)
    {
        var (shown, index) = ("", 0UL);
        while (!Invocation.Flags.IsOn("detach"))
        {
            var found = await Api.Volumes.WatchStatusAsync(Volume, new BlockingQuery(index, Wait), Invocation.Cancellation).ConfigureAwait(false);
            var volume = found.FirstOrDefault() ?? throw new CommandFailedException($"Volume {Name} was deleted");
            index = found.StateIndex;
            if (volume.Data.Operation is { } running && running.Id == id)
            {
                if (running.NodeId != "" && running.Term > 0 && volume.Progress != shown)
                    Output.Say(Invocation.Cli, shown = volume.Progress);
            }
            else if (Result(volume, id) is { } result)
            {
                Output.Say(Invocation.Cli, result);
                return;
            }
        }
    }

    /// <summary>Follows a restore or an import, and waits until the services on the new data work.</summary>
    /// <exception cref="CommandFailedException">The operation failed, or they do not.</exception>
    public async Task FollowReplacementAsync(string id)
    {
        await FollowAsync(id).ConfigureAwait(false);
        if (Invocation.Flags.IsOn("detach")) return;
        var found = await Api.Volumes.WatchStatusAsync(Volume, new BlockingQuery(0, Wait), Invocation.Cancellation).ConfigureAwait(false);
        foreach (var user in found.SelectMany(volume => volume.Jobs))
        {
            using var job = new ProjectJob(Invocation, new ApiClient(Invocation), user, Volume.Namespace);
            if (!await WorksAsync(job).ConfigureAwait(false))
                throw new CommandFailedException($"Volume {Name} has the new data, but job {job.Id} does not work. To see why: pbm why {job.Argument}");
        }
    }

    private async Task<bool> WorksAsync(ProjectJob job)
    {
        try
        {
            var data = await JobData.ReadAsync(Invocation, job).ConfigureAwait(false);
            return data.Definition.Stop == true || await data.VerifyAsync().ConfigureAwait(false) == 0;
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            Invocation.Cli.Out.WriteLine($"The token may not read job {job.Id}, so check yourself that it works.");
            return true;
        }
    }

    private string DescribeFailure(ApiVolumeStatus volume, ApiVolumeOperation ended)
    {
        var failure = $"{ended.Kind} of volume {Name} failed. {ended.Problem}.";
        var tellsMore = volume.Obstacle.Length > 0 && !volume.Obstacle.Contains(ended.Problem, StringComparison.Ordinal);
        if (volume.Standby.Length == 0 || !tellsMore) return failure;
        return $"{failure} {volume.Obstacle}. For the result: pbm volume status {Name}";
    }

    /// <returns>Null: the node does not offer the new data yet.</returns>
    private string? Result(ApiVolumeStatus volume, string id)
    {
        if (volume.Data.Ended.Where(operation => operation.Id == id).ToList() is not [var ended])
        {
            var place = volume.NodeId == Volume.NodeId ? "" : $", and the volume is now on node {volume.NodeName}";
            throw new CommandFailedException($"Another operation has followed{place}. For its result: pbm volume status {Name}");
        }

        if (ended.Problem.Length > 0) throw new CommandFailedException(DescribeFailure(volume, ended));
        return ended.Kind switch
        {
            "Backup" when volume.Data.Backups[0] is var made =>
                $"Backup {made.Id} has {VolumeDataView.Size(made)}. Tasks were frozen for {VolumeDataView.Pause(made)}",
            "Verify" when ended.HasOnlyRead => "All data in the target has the right hashes. No restore was tried, because the node has no room for one",
            "Verify" => "The backup was restored, and all files have the right hashes",
            _ when volume.State == "ready" && IsNew => $"Volume {Name} is ready on node {volume.NodeName}",
            _ when volume.State == "ready" && IsMachineOff =>
                $"Volume {Name} is ready on node {volume.NodeName}. If the earlier node returns, its files are kept until you discard them",
            _ when volume.State == "ready" => $"Volume {Name} is ready on node {volume.NodeName}. Its earlier files are kept for 7 days",
            _ when Invocation.Cli.Time.GetUtcNow() - (_switchedAt ??= Invocation.Cli.Time.GetUtcNow()) < OfferedWithin => null,
            _ => throw new CommandFailedException(
                $"Node {volume.NodeName} has the data of volume {Name}, but does not offer it. See the leader's log"),
        };
    }
}
