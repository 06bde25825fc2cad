using Actors.Connection;
using Actors.Contracts.Jobs;

namespace Actors.Setup;

/// <summary>Lets further machines join the region of a context.</summary>
public sealed class RegionGrowth(SetupSession session, RegionClient region, RegionContext context)
{
    /// <returns>False: the user declined the plan.</returns>
    public async Task<bool> AddAsync(IEnumerable<string> destinations)
    {
        var layout = await session.PlanAsync([.. context.Machines.Values, .. destinations]).ConfigureAwait(false);
        await CheckAsync(layout).ConfigureAwait(false);
        session.Host.Report("Context", context.Name);
        var setup = new RegionSetup(session, layout);
        if (!await setup.ConfirmAsync().ConfigureAwait(false))
            return false;
        await setup.ApplyAsync().ConfigureAwait(false);
        await setup.ProveAsync(setup.Save(context)).ConfigureAwait(false);
        await MachineBalance.RestoreAsync(session, region).ConfigureAwait(false);
        return true;
    }

    /// <summary>A shell script with which a new machine installs the package and joins as a client. It contains a join token.</summary>
    /// <param name="uses">How many machines can join with it.</param>
    public async Task<string> CreateScriptAsync(Uri package, long uses, TimeSpan lifetime)
    {
        await new RegionProof(session, region).CheckServersAreKnownAsync(context.Machines.Keys).ConfigureAwait(false);
        var machines = await session.ExamineAsync(context.Machines.Values).ConfigureAwait(false);
        var layout = RegionLayout.Of(machines, wantedInterface: null);
        SetupException.ThrowIfAny(MachineChecks.OfExistingRegion(layout, context.Authority));

        var first = layout.Machines[0];
        var createToken = RemoteShell.Step("create_token", "node", "-uses", $"{uses}", "-ttl", GoDuration.Format(lifetime));
        var token = await new RemoteShell(session, first.Facts.Destination).RunAsync(createToken).ConfigureAwait(false);
        string[] script =
        [
            "#!/bin/sh",
            RemoteShell.Steps,
            "{",
            RemoteShell.Step("join_from", package.AbsoluteUri, first.Link.Address.ToString(), RemoteShell.Encode(layout.ClientTemplate), token),
            .. session.Site.Or(first.Facts).StepsFor(isServer: false),
            .. MeshSettings.StepsFor(layout.Mesh),
            "start; wait_ready; forget_token",
            "} </dev/null\n",
        ];
        return string.Join('\n', script);
    }

    private async Task CheckAsync(RegionLayout layout)
    {
        SetupException.ThrowIfAny(MachineChecks.OfExistingRegion(layout, context.Authority));

        // An interrupted run may have stopped the only server.
        var members = layout.Servers.Select(server => server.Facts).Where(server => server.CanSign).ToList();
        if (members is not [{ IsRunning: false }])
            await new RegionProof(session, region).CheckServersAreKnownAsync(members.Select(server => server.Name)).ConfigureAwait(false);
    }
}
