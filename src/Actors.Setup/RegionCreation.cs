using Actors.Connection;

namespace Actors.Setup;

/// <summary>Sets up a region on machines, or continues a lost one on them.</summary>
/// <param name="name">The name of its context.</param>
/// <param name="recoveryKey">The master key of the lost region, or null.</param>
public sealed class RegionCreation(SetupSession session, string name, string? recoveryKey)
{
    private readonly RegionContext? _known = session.Host.Contexts.Find(name);

    /// <returns>False: the user declined the plan.</returns>
    public async Task<bool> RunAsync(IEnumerable<string> destinations)
    {
        var layout = await session.PlanAsync(destinations).ConfigureAwait(false);
        var setup = new RegionSetup(session, layout);
        await CheckAsync(layout, setup).ConfigureAwait(false);
        if (recoveryKey is not null && !session.Site.Settings.OrdersCertificates)
            session.Host.Note("Backups contain no agent settings. If the lost region used Let's Encrypt, add -email, or its certificates will expire.");
        if (!await setup.ConfirmAsync().ConfigureAwait(false))
            return false;
        await setup.ApplyAsync(recoveryKey).ConfigureAwait(false);
        var context = await SaveContextAsync(setup).ConfigureAwait(false);
        NoteWhatFollows(layout);
        await setup.ProveAsync(context).ConfigureAwait(false);
        return true;
    }

    private async Task CheckAsync(RegionLayout layout, RegionSetup setup)
    {
        SetupException.ThrowIfAny(MachineChecks.OfNewRegion(layout));
        var members = layout.Servers.Where(server => !server.NeedsToken);
        SetupException.ThrowIfAny(members.SelectMany(server => session.Site.FindIgnoredOptions(server.Facts)));
        if (recoveryKey is not null)
            SetupException.ThrowIfAny(await setup.FindRecoveryProblemsAsync(recoveryKey, _known).ConfigureAwait(false));
        else if (LeadsToAnotherRegion(layout))
            SetupException.ThrowIfAny([$"Context \"{name}\" leads to another region. Choose another name with -context, or run: pbm context remove {name}"]);
    }

    private bool LeadsToAnotherRegion(RegionLayout layout) =>
        _known is not null && (_known.Authority is null || !MachineChecks.IsSameAuthority(_known.Authority, layout.Machines[0].Facts.Authority));

    private async Task<RegionContext> SaveContextAsync(RegionSetup setup)
    {
        var context = setup.Save(await setup.CreateContextAsync(name, _known).ConfigureAwait(false));
        var keyFile = session.Host.Contexts.SaveRecoveryKey(name, await setup.ReadMasterKeyAsync().ConfigureAwait(false));
        session.Host.MakeCurrent(name);
        session.Host.Report("Saved", $"context \"{name}\". Keep a copy of {keyFile}: backups cannot be read without it.");
        return context;
    }

    private void NoteWhatFollows(RegionLayout layout)
    {
        if (session.Site.Or(layout.Machines[0].Facts).LacksBackups)
            session.Host.Note("The region makes no backups yet. Set server.backups.target with: pbm machine upgrade -server-config <file>");
        if (recoveryKey is not null)
            session.Host.Note("Services start as soon as their volumes are restored. To follow that: pbm status");
    }
}
