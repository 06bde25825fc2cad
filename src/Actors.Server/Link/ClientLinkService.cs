using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Operators;
using Actors.Contracts.Serialization;
using Actors.Operations.Schedules;
using Actors.Server.Access;
using Actors.Server.Certificates;
using Actors.Server.Csi;
using Actors.Server.Entities;
using Actors.Server.Hosting;
using Actors.Server.Identity;
using Actors.Server.Ingress;
using Actors.Server.Leader;
using Actors.Server.Variables;
using Actors.Tls;
using Akka.Actor;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Link;

/// <summary>The gRPC service of the client link: lets clients in, joins a stream and its session, and answers heartbeats. All other decisions are the session's.</summary>
internal sealed class ClientLinkService(
    ServerNode server, TaskVariables variables, WorkloadIdentities identities, CertificateStore certificates, ClaimFeed claims, AuditLog audit,
    CsiClaims csiClaims, TimeProvider time, ILogger<ClientLinkService> log) : ClientLink.ClientLinkBase
{
    /// <summary>A client that doesn't take a frame for so long is gone, or as good as. Longer than a process may be suspended, by far.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan HelloTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(30);

    public override async Task Connect(IAsyncStreamReader<ClientFrame> requestStream, IServerStreamWriter<ServerFrame> responseStream, ServerCallContext context)
    {
        if (server.Current is not { ClientLink: { } sessions, Link: { } link } current)
            throw StillStarting();

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, current.Ended);
        if (await FirstFrameAsync(requestStream, ended.Token).ConfigureAwait(false) is not { } first)
            return;

        if (first.BodyCase != ClientFrame.BodyOneofCase.Hello)
        {
            await RejectAsync(responseStream, new Rejected { Reason = $"expected a hello first, found {first.BodyCase}" }).ConfigureAwait(false);
            return;
        }

        var certifiedNode = context.GetHttpContext().Connection.ClientCertificate is { } certificate ? CertificateNames.NodeOf(certificate) : null;
        if (await new CopyDetector(server.Region, time, log).FindRejectionAsync(first.Hello, certifiedNode, ended.Token).ConfigureAwait(false) is { } copied)
        {
            await RejectAsync(responseStream, copied).ConfigureAwait(false);
            return;
        }

        var (place, retryAfter) = await link.Hellos.EnterAsync(ended.Token).ConfigureAwait(false);
        if (place is null)
        {
            // A client that left while it waited cannot be told anything.
            if (ended.IsCancellationRequested)
                return;
            await RejectAsync(responseStream, new Rejected { Reason = "too many clients register at the same time", Retry = true, RetryAfterMs = (long)retryAfter.TotalMilliseconds }).ConfigureAwait(false);
            return;
        }

        using var contact = new SessionContact(link, new OutgoingFrames(), place)
        {
            CertifiedNode = certifiedNode,
            AuditRefusal = (node, reason) => AuditRefusal($"node {node}", "", context.Peer, "CLIENT", reason),
        };
        var session = await sessions.Ask<IActorRef>(new OpenSession(contact), SessionTimeout, ended.Token).ConfigureAwait(false);
        await RunAsync(requestStream, responseStream, first, contact, session, link.NodeAddresses, ended).ConfigureAwait(false);
    }

    public override Task<VariablesAnswer> ReadVariables(VariablesQuery request, ServerCallContext context)
    {
        // While the log is replayed, the state has old values, and tasks would restart with them. A server that loses its quorum later still answers.
        var mayAnswer = server.Ready.IsCompletedSuccessfully || (request.AllowStale && server.CanServeStaleVariables);
        if (!mayAnswer)
            throw StillStarting();

        var state = server.Region.State;
        var known = HistoryMark.Read(request.HistoryMark) ?? new LogPoint(0, TermStartedAt: null);
        var isOutdated = NodeId.TryParse(request.NodeId, out var node) && LostHistory.IsBehind(server.Options, state, node, known);
        if (isOutdated && !request.AllowStale)
            throw new RpcException(new Grpc.Core.Status(StatusCode.Unavailable, "This server lacks changes that the node knows."));
        try
        {
            var proof = new TaskProof(request.NodeId, request.SecretId, request.AllocId, request.Task);
            var found = variables.Read(state, new TaskVariablesQuery(proof, request.Namespace, request.Path, request.List), context.Peer);
            var lastChange = found.Variables.Select(variable => variable.ModifyIndex).DefaultIfEmpty().Max();
            return Task.FromResult(new VariablesAnswer
            {
                VariablesJson = ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(found.Variables, ContractsJson.Default.IReadOnlyListTaskVariable)),
                IsForbidden = found.IsForbidden,
                HistoryMark = isOutdated ? "" : HistoryMark.Advance(state, known, lastChange),
            });
        }
        catch (UnauthorizedAccessException e)
        {
            throw new RpcException(new Grpc.Core.Status(StatusCode.PermissionDenied, e.Message));
        }
        catch (KeyringException e)
        {
            throw new RpcException(new Grpc.Core.Status(StatusCode.FailedPrecondition, e.Message));
        }
    }

    public override async Task<IdentitiesAnswer> SignIdentities(IdentitiesQuery request, ServerCallContext context)
    {
        try
        {
            var proof = new TaskProof(request.NodeId, request.SecretId, request.AllocId, request.Task);
            var signed = await identities.SignAsync(server.Region, proof, request.Names, context.Peer, context.CancellationToken).ConfigureAwait(false);
            return new IdentitiesAnswer { Identities = { signed.Select(i => new SignedIdentity { Name = i.Name, Token = i.Token, ExpiresUnixMs = i.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0 }) } };
        }
        catch (UnauthorizedAccessException e)
        {
            throw new RpcException(new Grpc.Core.Status(StatusCode.PermissionDenied, e.Message));
        }
        catch (KeyringException e)
        {
            throw new RpcException(new Grpc.Core.Status(StatusCode.FailedPrecondition, e.Message));
        }
        catch (RegionUnavailableException e)
        {
            throw new RpcException(new Grpc.Core.Status(StatusCode.Unavailable, e.Message));
        }
    }

    public override async Task<RestartAnswer> TakeRestartTurn(RestartQuery request, ServerCallContext context)
    {
        var allocation = Prove(new TaskProof(request.NodeId, request.SecretId, request.AllocId, request.Task), "RESTART", context);
        var take = new TakeRestartTurn(allocation, request.MayBeReplaced);
        var answer = await AskLeaderAsync<RestartTurnAnswer>(take, context).ConfigureAwait(false);
        return new RestartAnswer { WaitsFor = answer.WaitsFor };
    }

    public override async Task<ScheduleAnswer> TakeScheduleTurn(ScheduleQuery request, ServerCallContext context)
    {
        var allocation = Prove(new TaskProof(request.NodeId, request.SecretId, request.AllocId, request.Task), "SCHEDULE", context);
        var report = new ScheduleReport(allocation, (SchedulePhase)request.Phase, TimeOf(request.DueUnixMs), TimeOf(request.NowUnixMs));
        var answer = await AskLeaderAsync<ScheduleTurnAnswer>(new TakeScheduleTurn(request.Task, request.Name, report), context).ConfigureAwait(false);
        return new ScheduleAnswer { Verdict = (int)answer.Verdict };

        // A time far ahead would count as handled all times before it.
        DateTimeOffset TimeOf(long milliseconds) =>
            DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(milliseconds, 0, (time.GetUtcNow() + ScheduledCommand.LongestDelay).ToUnixTimeMilliseconds()));
    }

    public override async Task<CsiVolumeAnswer> ClaimCsiVolume(CsiVolumeQuery request, ServerCallContext context)
    {
        var allocation = Prove(new TaskProof(request.NodeId, request.SecretId, request.AllocId, request.Task), "VOLUME", context);
        try
        {
            return await csiClaims.AnswerAsync(allocation, request.VolumeId, request.IsRenewal, context.CancellationToken).ConfigureAwait(false);
        }
        catch (KeyringException e)
        {
            return new CsiVolumeAnswer { WaitsFor = $"The server cannot open the secrets of volume {request.VolumeId}. {e.Message}" };
        }
        catch (Exception e) when (e is RegionUnavailableException or OperationCanceledException)
        {
            throw new RpcException(new Grpc.Core.Status(StatusCode.Unavailable, e.Message));
        }
    }

    private AllocationId Prove(TaskProof proof, string method, ServerCallContext context)
    {
        if (NodeTask.Find(server.Region.State, proof) is { } task) return task.Allocation.Id;
        AuditRefusal(
            $"node {proof.NodeId}", $"task {proof.Task} of allocation {proof.AllocationId}", context.Peer, method, "the secret of the allocation's node");
        throw new RpcException(new Grpc.Core.Status(StatusCode.PermissionDenied, "This node does not run this task."));
    }

    private async Task<T> AskLeaderAsync<T>(IServerMessage question, ServerCallContext context)
    {
        if (server.Current is not { Leader: { } leader })
            throw StillStarting();
        try
        {
            return await leader.Ask<T>(question, TurnTimeout, context.CancellationToken).ConfigureAwait(false);
        }
        catch (AskTimeoutException e)
        {
            throw new RpcException(new Grpc.Core.Status(StatusCode.Unavailable, $"the leader did not answer: {e.Message}"));
        }
    }

    private static RpcException StillStarting() => new(new Grpc.Core.Status(StatusCode.Unavailable, "this server is still starting"));

    private void AuditRefusal(string caller, string name, string from, string method, string reason) =>
        audit.Write(new AuditEntry(time.GetUtcNow(), caller, name, from, method, "", "", 403, reason));

    private async Task RunAsync(
        IAsyncStreamReader<ClientFrame> requests,
        IServerStreamWriter<ServerFrame> responses,
        ClientFrame first,
        SessionContact contact,
        IActorRef session,
        NodeAddressBook addresses,
        CancellationTokenSource ended)
    {
        Traced.Sessions.Add(1);
        var writing = contact.Outgoing.PumpAsync(responses, session, WriteTimeout, ended.Token);
        var reading = ReadAsync(requests, first, contact, session, ended.Token);
        var feeding = new CertificateFeed(certificates, server.Region).RunAsync(contact, ended.Token);
        var claiming = claims.RunAsync(contact, ended.Token);
        var feedingAddresses = addresses.FeedAsync(contact, ended.Token);
        var over = await Task.WhenAny(reading, writing, feeding, claiming, feedingAddresses).ConfigureAwait(false);

        // Whoever ends first ends the other; what is still queued for the client goes out when it is the client that has ended.
        session.Tell(new StreamClosed(Why(over)));
        contact.Outgoing.Complete();
        if (over != reading)
            await ended.CancelAsync().ConfigureAwait(false);
        await SettleAsync(writing).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await SettleAsync(reading).ConfigureAwait(false);
        await SettleAsync(feeding).ConfigureAwait(false);
        await SettleAsync(claiming).ConfigureAwait(false);
        await SettleAsync(feedingAddresses).ConfigureAwait(false);
        Traced.Sessions.Add(-1);
    }

    private static async Task<ClientFrame?> FirstFrameAsync(IAsyncStreamReader<ClientFrame> stream, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(HelloTimeout);
        try
        {
            return await stream.MoveNext(timeout.Token).ConfigureAwait(false) ? stream.Current : null;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or RpcException)
        {
            return null;
        }
    }

    private static Task RejectAsync(IServerStreamWriter<ServerFrame> stream, Rejected rejected) => stream.WriteAsync(new ServerFrame { Rejected = rejected });

    /// <summary>Every frame is a sign of life, and heartbeats are answered here: neither waits for the session's other work.</summary>
    private static async Task ReadAsync(IAsyncStreamReader<ClientFrame> stream, ClientFrame first, SessionContact contact, IActorRef session, CancellationToken cancellationToken)
    {
        var frame = first;
        do
        {
            contact.Heard();
            if (!contact.TryHandle(frame))
            {
                await contact.WaitForRoomAsync(cancellationToken).ConfigureAwait(false);
                session.Tell(new FrameReceived(frame));
            }

            frame = await stream.MoveNext(cancellationToken).ConfigureAwait(false) ? stream.Current : null;
        }
        while (frame is not null);
    }

    private static string Why(Task task) => task switch
    {
        { IsCanceled: true } => "the connection was cut",
        { Exception.InnerException: { } e } => e.Message,
        _ => "closed",
    };

    private async Task SettleAsync(Task task)
    {
        try
        {
            await task.ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or RpcException or InvalidOperationException)
        {
            log.LogDebug(e, "A client's stream ended");
        }
    }
}
