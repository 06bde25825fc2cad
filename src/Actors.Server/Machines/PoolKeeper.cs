using Actors.Contracts;
using Actors.Operations.Capacity;
using Actors.Server.Leader.Controllers;
using Actors.Server.Variables;
using Actors.State;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Machines;

/// <summary>Adds and removes the machines of one pool, so that a slow hook delays no other pool.</summary>
internal sealed class PoolKeeper(
    string pool, MachineOptions options, MachineAdvisor advisor, IRegion region, RegionRecords records, TimeProvider time, ILogger<PoolKeeper> log)
    : PollingController($"manage the machines of pool {pool}", options.Interval)
{
    /// <summary>After a failure, the provider is left alone for so many intervals.</summary>
    private const int BackoffIntervals = 3;

    private readonly PoolLimits _limits = options.Pools[pool].Limits;
    private readonly IMachineProvider _provider = options.Pools[pool].AwsGroup is { } group
        ? new AutoScalingGroup(group, options.Aws, time)
        : new MachineHook(region.Name, pool, options.Pools[pool], time);

    private Dictionary<NodeId, long> _spareSince = [];
    private long? _failedAt;
    private bool _wasMissing;
    private string? _limit;

    private bool IsBackingOff => _failedAt is { } failed && time.GetElapsedTime(failed) < options.Interval * BackoffIntervals;

    public override async Task StepAsync(CancellationToken cancellationToken)
    {
        await BeginAsync(cancellationToken).ConfigureAwait(false);
        foreach (var change in LedgerIn(region.State).Pending)
        {
            while (await ContinueAsync(change.Key, cancellationToken).ConfigureAwait(false))
                cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private PoolLedger LedgerIn(RegionState state) => advisor.FindLedger(state, pool)!;

    private async Task BeginAsync(CancellationToken cancellationToken)
    {
        var state = region.State;
        var (ledger, survey) = (LedgerIn(state), advisor.Survey(state));
        var isFresh = survey.Index == state.Index || (survey.Index >= ledger.Index && time.GetElapsedTime(survey.Timestamp) < options.Interval * 2);
        if (!isFresh) return;

        var advice = WithLastingSpares(survey.Pools.First(found => found.Pool == pool), ledger);
        var limit = MachineRules.FindLimit(advice, _limits, ledger, time.GetUtcNow());
        if (limit is not null && limit != _limit) log.LogWarning("Pool {Pool}: {Limit}", pool, limit);
        _limit = limit;

        // Work often waits for a moment while other work stops, and that is not worth a machine.
        var isNew = advice.Missing > 0 && !_wasMissing;
        _wasMissing = advice.Missing > 0;
        if (isNew || IsBackingOff || !MachineRules.IsDue(advice, _limits, ledger, time.GetUtcNow())) return;

        try
        {
            var machines = await _provider.DescribeAsync(cancellationToken).ConfigureAwait(false);
            var begun = MachineRules.Begin(state, advice, _limits, ledger, machines, new DecisionContext(time.GetUtcNow(), Guid.NewGuid));
            await StoreAsync(state, begun, cancellationToken).ConfigureAwait(false);
        }
        catch (MachineException e)
        {
            await FailAsync(state, e, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Keeps the nodes that have been spare for long enough. The time starts again with a new leader, and after an addition.</summary>
    private PoolAdvice WithLastingSpares(PoolAdvice advice, PoolLedger ledger)
    {
        var isAdding = ledger.Pending.Any(change => change.Machine is null);
        if (isAdding) _spareSince.Clear();
        foreach (var machine in ledger.Pending.Select(change => change.Machine).OfType<RemovedMachine>()) _spareSince.Remove(machine.NodeId);
        if (ledger.Pending.Count > 0) return advice with { Spare = [] };

        _spareSince = advice.Spare.ToDictionary(spare => spare.Node.Id, spare => _spareSince.GetValueOrDefault(spare.Node.Id, time.GetTimestamp()));
        return advice with { Spare = [.. advice.Spare.Where(spare => time.GetElapsedTime(_spareSince[spare.Node.Id]) >= _limits.UnneededTime)] };
    }

    /// <returns>Whether the next step can follow at once.</returns>
    private async Task<bool> ContinueAsync(string key, CancellationToken cancellationToken)
    {
        // A leader that was cut off must not call the provider for a change that its successor has given up.
        var state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
        var ledger = LedgerIn(state);
        if (ledger.Pending.FirstOrDefault(pending => pending.Key == key) is not { } change) return false;
        switch (new ChangeRules(state, new PoolFacts(pool, _limits), ledger, records.NewCommand(), time.GetUtcNow()).Next(change))
        {
            case StoreLedger store:
                return await StoreAsync(state, store.Ledger, cancellationToken).ConfigureAwait(false);
            case SendToNode send:
                if (await region.SendAsync(send.Command, cancellationToken).ConfigureAwait(false) is CommandRefused refused)
                    throw RegionUnavailableException.Of(refused);
                return false;
            case CallProvider when !IsBackingOff:
                return await CallAsync(state, change, cancellationToken).ConfigureAwait(false);
            default:
                return false;
        }
    }

    private async Task<bool> CallAsync(RegionState state, MachineChange change, CancellationToken cancellationToken)
    {
        try
        {
            await _provider.ApplyAsync(change, cancellationToken).ConfigureAwait(false);
            return await StoreAsync(state, LedgerIn(state).Accept(change, time.GetUtcNow()), cancellationToken).ConfigureAwait(false);
        }
        catch (MachineException e)
        {
            return await FailAsync(state, e, cancellationToken).ConfigureAwait(false);
        }
    }

    private Task<bool> FailAsync(RegionState state, MachineException failure, CancellationToken cancellationToken)
    {
        _failedAt = time.GetTimestamp();
        return StoreAsync(state, LedgerIn(state).Fail(failure.Message, time.GetUtcNow()), cancellationToken);
    }

    private async Task<bool> StoreAsync(RegionState read, PoolLedger ledger, CancellationToken cancellationToken)
    {
        var before = LedgerIn(read);
        if (!await records.TryWriteAsync(read, MachineAdvisor.KeyOf(pool), ledger, cancellationToken).ConfigureAwait(false)) return false;
        foreach (var note in ledger.Notes.Except(before.Notes))
            log.Log(ledger.Failures > before.Failures ? LogLevel.Warning : LogLevel.Information, "Pool {Pool}: {Decision}", pool, note.Text);
        return true;
    }
}
