using System.Buffers;
using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.State.Volumes;

namespace Actors.Server.Volumes;

/// <summary>Calls <see cref="VolumeMethods"/> of nodes.</summary>
public static class VolumeCalls
{
    private const int MaxAnswerBytes = 1 << 20;

    public static Task<IClientCall> OpenAsync(this IRegion region, NodeId node, string method, VolumeWork work, CancellationToken cancellationToken)
    {
        // A node needs neither the owners nor the list of backups.
        var brief = work with { Volumes = [.. work.Volumes.Select(volume => volume with { Data = new VolumeData { Operation = volume.Data?.Operation } })] };
        return region.CallClientAsync(node, method, JsonSerializer.SerializeToUtf8Bytes(brief, StreamJson.Default.VolumeWork), cancellationToken);
    }

    public static async Task<byte[]> AskAsync(this IRegion region, NodeId node, string method, VolumeWork work, CancellationToken cancellationToken)
    {
        await using var call = await region.OpenAsync(node, method, work, cancellationToken).ConfigureAwait(false);
        return await call.FinishAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Calls one of the <see cref="StreamMethods"/> for a copy.</summary>
    public static async Task AskAboutCopyAsync(
        this IRegion region, NodeId node, string method, HostVolume volume, long generation, CancellationToken cancellationToken)
    {
        var copy = new VolumeArguments { Volume = volume with { Generation = generation, Backup = null, Data = null } };
        var arguments = JsonSerializer.SerializeToUtf8Bytes(copy, StreamJson.Default.VolumeArguments);
        await using var call = await region.CallClientAsync(node, method, arguments, cancellationToken).ConfigureAwait(false);
        await call.FinishAsync(cancellationToken).ConfigureAwait(false);
    }

    public static bool HasServersForStandbys(this IRegion region) => region.CountVoters() >= Standbys.FewestServers;

    /// <summary>The number of servers that count for the majority, whether they run or not.</summary>
    public static int CountVoters(this IRegion region) =>
        region.Members.FirstOrDefault(server => server.IsLeader)?.Log?.Voters.Count ?? region.Members.Count(server => server.Status != "stopped");

    /// <inheritdoc cref="VolumeMethods.DetachStandby"/>
    internal static Task DetachStandbyAsync(this IRegion region, HostVolume volume, StandbyPlace place, CancellationToken cancellationToken)
    {
        var work = new VolumeWork([volume with { Generation = place.Generation }]) { ArchivedSegment = volume.CurrentSpan()?.Last };
        return region.AskAsync(NodeId.Parse(place.NodeId), VolumeMethods.DetachStandby, work, cancellationToken);
    }

    internal static bool IsSilence(Exception e) => e is ClientCallException or ClientUnreachableException or OperationCanceledException;

    /// <summary>Ends the input, and waits for the whole answer.</summary>
    public static async Task<byte[]> FinishAsync(this IClientCall call, CancellationToken cancellationToken) =>
        (await call.FinishAsync(new ArrayBufferWriter<byte>(), MaxAnswerBytes, cancellationToken).ConfigureAwait(false)).ToArray();

    /// <param name="answer">Its content is replaced.</param>
    internal static async Task<ReadOnlyMemory<byte>> FinishAsync(
        this IClientCall call, ArrayBufferWriter<byte> answer, int maxBytes, CancellationToken cancellationToken)
    {
        await call.CompleteAsync(cancellationToken).ConfigureAwait(false);
        answer.ResetWrittenCount();
        await foreach (var piece in call.ReadAllAsync(cancellationToken).ConfigureAwait(false))
        {
            if (answer.WrittenCount + piece.Length > maxBytes) throw new VolumeException($"The node's answer is larger than {maxBytes} bytes");
            answer.Write(piece.Span);
        }

        return answer.WrittenMemory;
    }

    /// <returns>False: the call has ended, and its answer tells why.</returns>
    public static async Task<bool> TryWriteAsync(this IClientCall call, ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        try
        {
            await call.WriteAsync(data, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (ClientCallException)
        {
            return false;
        }
    }
}
