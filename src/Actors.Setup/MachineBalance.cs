using Actors.Connection;
using Actors.Connection.Answers;
using Actors.Connection.Operations;

namespace Actors.Setup;

/// <summary>Makes the region's automatic moves at once, because the machines have just been seen to work.</summary>
internal static class MachineBalance
{
    public static async Task RestoreAsync(SetupSession session, RegionClient region)
    {
        var host = session.Host;
        try
        {
            var scope = new RebalanceScope { IsAutomatic = true };
            await Rebalancing.RunAsync(region, scope, Report, host.Time, session.Cancellation).ConfigureAwait(false);
            var left = await region.Nodes.PlanRebalanceAsync(scope, session.Cancellation).ConfigureAwait(false);
            foreach (var kept in left.Kept) host.Note($"{kept.Subject} stays on {kept.From} for now, because {kept.Reason}.");
        }
        catch (ApiException e)
        {
            // The machines are fine.
            host.Note($"The services were not spread over the machines: {e.Message.TrimEnd('.')}. Try: pbm node rebalance");
        }

        void Report(ApiMove move)
        {
            if (move.IsRunning) host.Report("Move", $"{move.Subject} from {move.From} to {move.To}: {move.Reason}");
            if (move.HasFailed) host.Note($"{move.Progress}.");
        }
    }
}
