using Actors.AkkaSupport;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Scheduling;
using Actors.Server.Admission;
using Actors.Server.Entities;
using Actors.Server.Images;
using Actors.Server.Link;
using Actors.Server.Usage;
using Actors.State.Operators;
using Akka.Actor;

namespace Actors.Server.Hosting;

/// <summary>The region, as the server in this process sees it.</summary>
internal sealed class Region(ServerNode server, TimeProvider time) : IRegion
{
    /// <summary>A call to a client that follows something goes on for as long as its caller wants, but not for ever.</summary>
    private static readonly TimeSpan LongestCall = TimeSpan.FromHours(24);

    /// <summary>Clients try to connect at least every 30 s.</summary>
    private static readonly TimeSpan NodesReturnWithin = TimeSpan.FromMinutes(1);

    private readonly long _started = time.GetTimestamp();

    private static readonly TimeSpan PlanWithin = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RejoinInterval = TimeSpan.FromMilliseconds(100);

    private long _calls;

    public string Name => server.Options.Region;

    public string ServerName => server.Options.Name;

    public IReplica Replica => server.Replica;

    public string? WriteProblem => Replica.WriteProblem?.Reason
        ?? (server.Current is null ? $"Server {ServerName} is not ready. Waiting for {server.Latest?.WaitingFor ?? "its turn"}" : null);

    public string? Warning => HistoryRules.DescribeLoss(Replica.State)
        ?? (server.Directory.Silence is { Silent: > 0 and var silent } report
            ? $"{silent} of {report.Watched} nodes missed their heartbeats at the same time. They are marked down gradually. Check the network between clients and servers, and the load of the servers."
            : CertificateWarnings.Find(server.Directory.Members, time.GetUtcNow()))
        ?? server.Directory.Refusal
        ?? SkippedEventWarning;

    // Callers of every kind read it, so it names no objects.
    private string? SkippedEventWarning => Replica.State.SkippedEvents is [.., var last] skipped
        ? $"{skipped.Count} event{(skipped.Count == 1 ? "" : "s")} of the region's log contradicted its state and {(skipped.Count == 1 ? "was" : "were")} skipped on all servers, the last one at index {last.Index}. The region continues. The servers' logs name what it was about: check that. This message ends after a week."
        : null;

    public ServerMember? Leader => server.Directory.Leader;

    public AdmissionStatus Admission => server.Current?.Submissions?.Status ?? AdmissionStatus.Idle;

    public IReadOnlyList<ServerMember> Members =>
        [.. server.Directory.Members.Select(m => m with { ClockOffset = server.Directory.Clocks.OffsetOf(m.ClusterAddress) })];

    public int UnknownServers =>
        server.Options.Storage.Kind == StorageKind.PostgreSql ? Math.Max(0, server.Options.ConfiguredServers - server.Directory.Members.Count) : 0;

    public bool HasBackupTarget => server.Options.Backups.Target is not null;

    public IRegionUsage Usage => server.Usage;

    public bool IsOlderThanNodes =>
        !Replica.State.Operator.NewerNodes.IsEmpty || (server.Options.Storage.AcceptDataLoss && time.GetElapsedTime(_started) < NodesReturnWithin);

    public IReadOnlyList<string> RefusedAgents => server.RefusedAgents.RecentAddresses;

    public bool HasUnmarkedLoss => DataLossStart.IsDue(server.Options.DataDir);

    public bool Supports(string feature) => !server.Directory.MissingFeatures.ContainsKey(feature);

    public async Task<ICommandReply> SendAsync(IRegionCommand command, CancellationToken cancellationToken)
    {
        // What is wrong with a job is wrong without a leader, too.
        if ((server.Current is null || Leader is null) && FindJobErrors(command) is { } errors)
            return errors;
        if (FeatureRules.Refuse(command, server.Directory.MissingFeatures) is { } early)
            return early;
        if (server.Current is not { } current)
            return new CommandRefused(RefusalKind.Unavailable, $"server {ServerName} is not ready yet: there is no leader, or its log is still being read");
        ResolvedJob? resolved = null;
        if (command is RegisterJob { Job: { } job } register)
        {
            resolved = await ResolveImagesAsync(register.JobId, job, cancellationToken).ConfigureAwait(false);
            command = register with { Job = resolved.Job };
        }

        return await RouteAsync(current, command, cancellationToken).ConfigureAwait(false) switch
        {
            CommandRefused { Kind: RefusalKind.Unavailable } refused => FindJobErrors(command) ?? refused,
            JobChanged changed when resolved is { Warnings.Count: > 0 } => changed with { Warnings = [.. changed.Warnings, .. resolved.Warnings] },
            var reply => reply,
        };
    }

    /// <summary>A server that was removed from its cluster joins again with a new actor system. Commands are idempotent, so those that were under way are sent again there.</summary>
    private async Task<ICommandReply> RouteAsync(ServerSystem system, IRegionCommand command, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, system.Ended);
        try
        {
            return await system.Commands!.SendAsync(command, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (system.Ended.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            while (time.GetUtcNow() < command.Context.Deadline)
            {
                if (server.Current is { } next)
                {
                    var reply = await RouteAsync(next, command, cancellationToken).ConfigureAwait(false);
                    return reply is CommandRefused refusal ? Refusals.AsUnknownOutcome(refusal) : reply;
                }

                await Task.Delay(RejoinInterval, time, cancellationToken).ConfigureAwait(false);
            }

            return CommandRouter.Expired($"while server {ServerName} joined its cluster again");
        }
    }

    public Task<ResolvedJob> ResolveImagesAsync(JobId id, Job job, CancellationToken cancellationToken) =>
        server.Options.Images.ResolvesTags ? RegistryTags.ResolveAsync(job, Replica.State.FindJob(id)?.Job, time, cancellationToken) : Task.FromResult(new ResolvedJob(job, []));

    /// <summary>A server that starts may not know all namespaces and node pools yet: those that are missing are no error of the job.</summary>
    private CommandRefused? FindJobErrors(IRegionCommand command) =>
        command is RegisterJob { Job: { } job } register && server.Admission.Admit(Replica.State, register.JobId, job) is { Misplaced: null, Refusal: { } errors } ? errors : null;

    public Task<PlaceResult> PlanAsync(PlaceRequest request, CancellationToken cancellationToken)
    {
        var current = server.Current;
        return current is { Leader: { } leader, Submissions: { } submissions }
            ? submissions.RunAsync(() => PlanAsync(leader, request, cancellationToken), cancellationToken)
            : throw new RegionUnavailableException($"server {ServerName} is not ready yet");
    }

    private static async Task<PlaceResult> PlanAsync(IActorRef leader, PlaceRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await leader.Ask<object>(request with { DryRun = true }, PlanWithin, cancellationToken).ConfigureAwait(false) switch
            {
                PlaceResult result => result,
                CommandRefused refused => throw new RegionUnavailableException(refused.Message),
                var other => throw new RegionUnavailableException($"the scheduler answered {other.GetType().Name}"),
            };
        }
        catch (AskTimeoutException e)
        {
            throw new RegionUnavailableException($"the scheduler did not answer within {PlanWithin.TotalSeconds} s", e);
        }
    }

    public async Task<IClientCall> CallClientAsync(NodeId node, string method, ReadOnlyMemory<byte> argumentsJson, CancellationToken cancellationToken)
    {
        if (server.Current is not { } current)
            throw new RegionUnavailableException($"server {ServerName} is not ready yet");

        var id = $"{ServerName}-{time.GetUtcNow().ToUnixTimeMilliseconds():x}-{Interlocked.Increment(ref _calls)}";
        var open = new OpenCall(id, node, method, argumentsJson.ToArray(), time.GetUtcNow() + LongestCall);
        var state = new CallState();
        var links = current.Links();
        var call = current.System.ActorOf(ActorFactory.PropsOf(() => new CallActor(open, state, links, () => Replica.State.FindNode(node) is { Status: NodeStatus.Ready }, time)));
        try
        {
            await state.Opened.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
            return new ClientCall(id, call, state);
        }
        catch (OperationCanceledException)
        {
            call.Tell(new CallActor.Abandoned());
            throw;
        }
    }
}
