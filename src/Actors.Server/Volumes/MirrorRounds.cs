using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.State.Volumes;

namespace Actors.Server.Volumes;

/// <summary>Brings a standby of files up to date again and again, beside the steps of its <see cref="StandbyRun"/>.</summary>
internal sealed class MirrorRounds(VolumeServices services, long term) : IAsyncDisposable
{
    private const int RoundsPerLoss = 6;

    private static readonly TimeSpan ShortestRest = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SilenceLimit = TimeSpan.FromSeconds(10);

    /// <summary>After a failure, both nodes read all their files.</summary>
    private static readonly Backoff Pauses = new(TimeSpan.FromSeconds(2), TimeSpan.FromMinutes(5));

    private CancellationTokenSource _stop = new();
    private Task _round = Task.CompletedTask;
    private long? _generation;
    private DateTimeOffset _dueAt;
    private int _failures;

    /// <summary>Why the last round failed, or null.</summary>
    public string? Problem { get; private set; }

    /// <summary>Returns when the standby has a whole state from after this call began.</summary>
    public static async Task RunAsync(IRegion region, IReadOnlyList<HostVolume> volumes, long term, CancellationToken cancellationToken)
    {
        var standby = volumes[0].Data!.Standby!;
        var work = new VolumeWork([.. volumes.OrderBy(volume => volume.Id, StringComparer.Ordinal)]) { Order = new StandbyOrder(standby, "") { Term = term } };
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await using var sender = await OpenAsync(volumes[0].NodeId, VolumeMethods.SendToStandby).ConfigureAwait(false);
        await using var receiver = await OpenAsync(standby.Place!.NodeId, VolumeMethods.ReceiveFromPrimary).ConfigureAwait(false);
        Task[] pumps = [PumpAsync(sender, receiver), PumpAsync(receiver, sender)];
        try
        {
            await foreach (var pump in Task.WhenEach(pumps).ConfigureAwait(false)) await pump.ConfigureAwait(false);
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(pumps).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Task<IClientCall> OpenAsync(string node, string method) => region.OpenAsync(NodeId.Parse(node), method, work, cancellationToken);

        async Task PumpAsync(IClientCall from, IClientCall to)
        {
            await foreach (var piece in from.ReadAllAsync(ended.Token).ConfigureAwait(false)) await to.TryWriteAsync(piece, ended.Token).ConfigureAwait(false);
        }
    }

    /// <summary>Begins a round if one is due, and ends one that cannot succeed.</summary>
    public async Task ContinueAsync(IReadOnlyList<HostVolume> volumes, Standby standby, StandbyFacts facts)
    {
        if (standby.Place?.Generation != _generation || facts.PrimarySilence > SilenceLimit || facts.FollowerSilence > SilenceLimit)
        {
            await DisposeAsync().ConfigureAwait(false);
            _stop = new CancellationTokenSource();
            _generation = standby.Place?.Generation;
            _dueAt = default;
            _failures = 0;
            Problem = null;
        }

        var isUrgent = _failures == 0 && (facts.Primary?.IsCaughtUp == false || StandbyRules.MustYield(standby, facts));
        var isDue = isUrgent || services.Time.GetUtcNow() >= _dueAt;
        if (_round.IsCompleted && isDue && facts is { IsWanted: true, Primary: not null, Follower.IsOutdated: false })
            _round = AttemptAsync(volumes, standby.Files!.MaxLoss / RoundsPerLoss, _stop.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _round.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task AttemptAsync(IReadOnlyList<HostVolume> volumes, TimeSpan interval, CancellationToken cancellationToken)
    {
        var began = services.Time.GetTimestamp();
        TimeSpan rest;
        try
        {
            await RunAsync(services.Region, volumes, term, cancellationToken).ConfigureAwait(false);

            // The copy ages during a slow round too, so the next one follows sooner.
            rest = new[] { interval - services.Time.GetElapsedTime(began), ShortestRest }.Max();
            Problem = null;
            _failures = 0;
        }
        catch (Exception e) when (e is ClientCallException or ClientUnreachableException or RegionUnavailableException)
        {
            Problem = e.Message.TrimEnd('.');
            rest = Pauses.Delay(_failures++);
        }

        _dueAt = services.Time.GetUtcNow() + rest;
    }
}
