using System.Text;
using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Operations.Changes;
using Actors.Server.Releases;
using Actors.Server.Volumes;
using Actors.State.Previews;

namespace Actors.Server.Changes;

/// <param name="Problem">Null if the step has only met a newer state.</param>
/// <param name="IsFinal">It ends the change. Otherwise the step is repeated.</param>
internal sealed record EffectFailure(string? Problem, bool IsFinal);

/// <summary>Carries out the effects of steps, and tells a refusal from what is only unavailable.</summary>
internal sealed class ChangeEffects(IRegion region, ReleaseRecords releases, AppRemovals removals, RestorePointWriter points, TimeProvider time)
{
    private const int MaxOutputCharacters = 500;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    /// <returns>Null if it has succeeded.</returns>
    /// <exception cref="RegionUnavailableException">The region does not accept changes now.</exception>
    public async Task<EffectFailure?> ApplyAsync(ChangeEffect effect, ChangeFacts facts, CancellationToken cancellationToken)
    {
        var job = facts.Job.Id;
        switch (effect)
        {
            case ChangeEffect.SendCommand send:
                return Classify(send.Command, await region.SendAsync(send.Command, cancellationToken).ConfigureAwait(false));
            case ChangeEffect.RunInTask run:
                return await RunAsync(run, cancellationToken).ConfigureAwait(false);
            case ChangeEffect.WriteSecrets write:
                if (facts.State.Operator.Variables.Find(job.Namespace, write.Values.Path)?.Lock is not null)
                    return new EffectFailure($"The variable {write.Values.Path} is locked", IsFinal: true);
                await releases.WriteSecretsAsync(job, write.Values, cancellationToken).ConfigureAwait(false);
                return null;
            case ChangeEffect.UpdateReleases update:
                await releases.ChangeAsync(job, (_, record) => update.Update(record), cancellationToken).ConfigureAwait(false);
                return null;
            case ChangeEffect.RetireParts retire:
                await removals.RetireAsync(job, retire.Removal.Limit(removals.Find(facts.State, facts.Job)), cancellationToken).ConfigureAwait(false);
                return null;
            case ChangeEffect.TryRestorePoint point:
                await points.TryCreateAsync(point.Volume, facts.Change.Id, cancellationToken).ConfigureAwait(false);
                return null;
            case ChangeEffect.DeleteFiles delete:
                await DeleteFilesAsync(delete.Volume, cancellationToken).ConfigureAwait(false);
                return null;
            default:
                throw new ArgumentOutOfRangeException(nameof(effect));
        }
    }

    private static EffectFailure? Classify(IRegionCommand command, ICommandReply reply)
    {
        if (reply is not CommandRefused refused) return null;
        return refused.Kind switch
        {
            RefusalKind.Unavailable or RefusalKind.Timeout or RefusalKind.Overloaded => throw RegionUnavailableException.Of(refused),
            RefusalKind.NotFound when command is StopAllocation or DeleteHostVolume => null,
            RefusalKind.Conflict when command is not IJobCommand => new EffectFailure(Problem: null, IsFinal: false),
            _ => new EffectFailure(refused.Message, IsFinal: true),
        };
    }

    private static bool IsLostCall(Exception e, CancellationToken cancellationToken) =>
        e is ClientCallException or ClientUnreachableException or OperationCanceledException && !cancellationToken.IsCancellationRequested;

    /// <returns>The exit code, or null if there is none, and the end of standard error.</returns>
    private static (int? ExitCode, string Errors) ReadFrames(byte[] answer)
    {
        int? exitCode = null;
        var errors = "";
        foreach (var line in Encoding.UTF8.GetString(answer).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var frame = JsonElement.Parse(line);
            if (frame.TryGetProperty("result", out var result)) exitCode = result.GetProperty("exit_code").GetInt32();
            if (frame.TryGetProperty("stderr", out var stream) && stream.TryGetProperty("data", out var data))
                errors += Encoding.UTF8.GetString(data.GetBytesFromBase64());
        }

        return (exitCode, errors[Math.Max(0, errors.Length - MaxOutputCharacters)..].ReplaceLineEndings(" ").Trim());
    }

    private async Task<EffectFailure?> RunAsync(ChangeEffect.RunInTask run, CancellationToken cancellationToken)
    {
        var failure = $"Cannot {run.Purpose} in {run.Task}";
        var exec = new ExecArguments { AllocationId = run.Allocation.Id, Task = run.Task, Command = run.Command };
        try
        {
            var arguments = JsonSerializer.SerializeToUtf8Bytes(exec, StreamJson.Default.ExecArguments);
            var (exitCode, errors) = ReadFrames(await CallAsync(run.Allocation.NodeId, StreamMethods.Exec, arguments, cancellationToken).ConfigureAwait(false));
            return exitCode == 0 ? null : new EffectFailure($"{failure}: {errors}", IsFinal: !run.MayRecover);
        }
        catch (Exception e) when (IsLostCall(e, cancellationToken))
        {
            return new EffectFailure($"{failure}: {e.Message}", IsFinal: e is ClientCallException { Status: 400 });
        }
    }

    public async Task DeleteFilesAsync(HostVolume volume, CancellationToken cancellationToken)
    {
        var brief = VolumeArguments.ToDelete(volume, destroys: region.State.HoldsPreviews(volume.Namespace));
        try
        {
            var arguments = JsonSerializer.SerializeToUtf8Bytes(brief, StreamJson.Default.VolumeArguments);
            await CallAsync(NodeId.Parse(volume.NodeId), StreamMethods.DeleteVolume, arguments, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (IsLostCall(e, cancellationToken))
        {
            // The node is told at its next registration.
        }
    }

    private async Task<byte[]> CallAsync(NodeId node, string method, byte[] arguments, CancellationToken cancellationToken)
    {
        using var deadline = new CallDeadline(CallTimeout, time, cancellationToken);
        await using var call = await region.CallClientAsync(node, method, arguments, deadline.Token).ConfigureAwait(false);
        return await call.FinishAsync(deadline.Token).ConfigureAwait(false);
    }
}
