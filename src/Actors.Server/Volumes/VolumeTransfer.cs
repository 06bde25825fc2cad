using System.Threading.Channels;

namespace Actors.Server.Volumes;

/// <summary>Relays the passes of a move from one node to another, so that nodes need no port and no credentials for each other.</summary>
internal sealed class VolumeTransfer : IAsyncDisposable
{
    private static readonly TimeSpan ShortPass = TimeSpan.FromSeconds(1);

    private readonly IClientCall _sender;
    private readonly CancellationTokenSource _ended = new();
    private readonly Channel<bool> _confirmations = Channel.CreateBounded<bool>(1);
    private readonly Task _pumps;

    public VolumeTransfer(IClientCall sender, IClientCall receiver)
    {
        _sender = sender;
        Received = PumpAsync(receiver, _ => _confirmations.Writer.WriteAsync(true, _ended.Token).AsTask());
        _pumps = Task.WhenAll(Received, PumpAsync(sender, piece => receiver.TryWriteAsync(piece, _ended.Token)));
    }

    /// <summary>Succeeds when the receiver's call has ended well. Until then, the receiver deletes its stage if it loses the connection.</summary>
    public Task Received { get; }

    /// <summary>Copies while the tasks run. Each pass sends what changed during the one before.</summary>
    /// <returns>The expected length of the last pass.</returns>
    public async Task<TimeSpan> CatchUpAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        var passes = new List<TimeSpan>();
        while (IsWorthAnother(passes))
        {
            var began = time.GetTimestamp();
            await PassAsync(isLast: false, cancellationToken).ConfigureAwait(false);
            passes.Add(time.GetElapsedTime(began));
        }

        return passes[^1];
    }

    /// <summary>Returns when the receiver has the pass on its disk.</summary>
    public async Task PassAsync(bool isLast, CancellationToken cancellationToken)
    {
        await _sender.TryWriteAsync(new[] { Convert.ToByte(isLast) }, cancellationToken).ConfigureAwait(false);

        // Unlike ReadAsync, this throws the error of the node itself.
        await _confirmations.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false);
        await _confirmations.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync().ConfigureAwait(false);
        await _pumps.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ended.Dispose();
    }

    // After three passes, it continues only while each saves a fifth. That also limits their number.
    private static bool IsWorthAnother(List<TimeSpan> passes) => passes is not [_, .., var before, var last] || (last > ShortPass && last < 0.8 * before);

    private async Task PumpAsync(IClientCall from, Func<ReadOnlyMemory<byte>, Task> take)
    {
        try
        {
            await foreach (var piece in from.ReadAllAsync(_ended.Token).ConfigureAwait(false)) await take(piece).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            _confirmations.Writer.TryComplete(e);
            throw;
        }
    }
}
