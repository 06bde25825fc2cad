using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Link;
using Actors.Contracts.Text;
using Actors.State;
using Actors.State.Csi;
using Actors.State.Operators;

namespace Actors.Server.Csi;

/// <summary>
/// What users do with CSI volumes. Callers check the permissions. The methods throw <see cref="CsiException"/> for a refusal, and
/// <see cref="ClientCallException"/> if the plugin fails.
/// </summary>
public sealed class CsiVolumeService(IRegion region, CsiCalls calls, CsiRecords records, TimeProvider time)
{
    /// <summary>What the API shows in place of mount flags. Tools send it back.</summary>
    public const string Redacted = "[REDACTED]";

    /// <summary>Records a volume that its provider has already, or updates a registered one.</summary>
    /// <param name="skipsPlugin">The plugin need not run yet, and is not asked.</param>
    public async Task<CsiVolume> RegisterAsync(CsiVolume said, CsiSecrets secrets, bool skipsPlugin, CancellationToken cancellationToken)
    {
        var state = await CheckAsync(said, secrets, cancellationToken).ConfigureAwait(false);
        if (state.Operator.CsiVolumes.TryGetValue(said.Key, out var known)) return await UpdateAsync(known, said, secrets, cancellationToken).ConfigureAwait(false);

        var plugin = skipsPlugin ? state.CsiPluginOf(said.PluginId) : FindPlugin(state, said.PluginId);
        var volume = await calls.WithSecretsAsync(AsNew(said, plugin), secrets, cancellationToken).ConfigureAwait(false);
        volume = volume with
        {
            ExternalId = said.ExternalId.Length > 0 ? said.ExternalId : said.Id,
            Topologies = said.Topologies.IsEmpty ? said.RequiredTopologies : said.Topologies,
        };
        if (plugin.RequiresController && !skipsPlugin)
            await CallControllerAsync(CsiMethods.Validate, calls.About(volume, state.Term), cancellationToken).ConfigureAwait(false);
        return await AddAsync(volume, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Creates a volume at its provider, or updates a registered one. A repetition finds the same volume by its name.</summary>
    public async Task<CsiVolume> CreateAsync(CsiVolume said, CsiSecrets secrets, CancellationToken cancellationToken)
    {
        var state = await CheckAsync(said, secrets, cancellationToken).ConfigureAwait(false);
        if (state.Operator.CsiVolumes.TryGetValue(said.Key, out var known))
        {
            if (!CsiRegistration.AsksForExpansion(known, said)) await ThrowIfGoneAsync(known, state, secrets, cancellationToken).ConfigureAwait(false);
            return await UpdateAsync(known, said, secrets, cancellationToken).ConfigureAwait(false);
        }

        var plugin = FindPlugin(state, said.PluginId);
        if (plugin.Controllers.Count == 0) throw new CsiException($"plugin has no controller. Register an existing volume of plugin {plugin.Id} instead");
        Require(plugin, CsiControllerFeatures.CreateDelete, "plugin does not support creating volumes");
        if (said.CloneId.Length > 0) Require(plugin, CsiControllerFeatures.Clone, "plugin does not support cloning volumes");

        var volume = await calls.WithSecretsAsync(AsNew(said, plugin), secrets, cancellationToken).ConfigureAwait(false);
        volume = volume with { Name = said.Name.Length > 0 ? said.Name : said.Id };
        if (state.Operator.CsiVolumes.Values.Any(other => other.PluginId == volume.PluginId && other.Name == volume.Name))
            throw new CsiException($"Plugin {plugin.Id} already has a volume named \"{volume.Name}\", and would return the same one. Choose another name");

        // The specification wants the provider's ID of the source, and people know their own.
        var source = state.FindCsiVolume(said.Namespace, said.CloneId);
        var request = source?.PluginId == plugin.Id ? volume with { CloneId = source.ExternalId } : volume;
        var result = await CallControllerAsync(CsiMethods.Create, calls.About(request, state.Term), cancellationToken).ConfigureAwait(false);
        if (result.Volumes is not [{ ExternalId.Length: > 0 } created]) throw new CsiException($"Plugin {plugin.Id} did not return the ID of the new volume");
        volume = volume with
        {
            ExternalId = created.ExternalId,
            CapacityBytes = created.CapacityBytes,
            Context = created.Context.Concat(said.Context).DistinctBy(entry => entry.Key).ToEquatableMap(),
            Topologies = created.Topologies,
        };
        return await AddAsync(volume, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Forgets a volume, and leaves its data at the provider.</summary>
    /// <param name="force">Also forgets attachments that could not be ended.</param>
    public Task DeregisterAsync(string volumeNamespace, string id, bool force, CancellationToken cancellationToken) =>
        records.RepeatAsync((_, context) => new DeregisterCsiVolume(context, CsiVolume.KeyOf(volumeNamespace, id), force), cancellationToken);

    /// <summary>Destroys a volume. It is closed to allocations first, because drivers also destroy volumes that are mounted.</summary>
    public async Task DeleteAsync(string volumeNamespace, string id, EquatableMap<string> secrets, CancellationToken cancellationToken)
    {
        var state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
        var volume = Find(state, volumeNamespace, id);
        if (state.DescribeUse(volume) is { } use && !volume.IsDeleting) throw new CsiException(use);
        var registrations = state.Operator.CsiVolumes.Values.Count(other => other.PluginId == volume.PluginId && other.ExternalId == volume.ExternalId);
        if (registrations > 1)
            throw new CsiException($"volume in use: {id}. Another registered volume has the same external ID. Deregister one of the two first");
        Require(FindPlugin(state, volume.PluginId), CsiControllerFeatures.CreateDelete, "plugin does not support deleting volumes");

        var call = calls.About(volume, state.Term, secrets);
        if (!volume.IsDeleting) await MarkAsync(isDeleting: true).ConfigureAwait(false);
        try
        {
            await calls.CallControllerAsync(CsiMethods.Delete, call, cancellationToken).ConfigureAwait(false);
        }
        catch (ClientCallException e) when (!volume.IsDeleting && e.Status is CsiStatus.Invalid or CsiStatus.InUse or CsiStatus.Unimplemented)
        {
            await MarkAsync(isDeleting: false).ConfigureAwait(false);
            throw new CsiException(e.Message);
        }

        await DeregisterAsync(volumeNamespace, id, force: false, cancellationToken).ConfigureAwait(false);

        Task MarkAsync(bool isDeleting) => records.ChangeAsync(volume.Key, known => Same(volume, known) with { IsDeleting = isDeleting }, cancellationToken);
    }

    /// <summary>Takes a volume from a node that does not release it. The leader finishes the detachment.</summary>
    /// <param name="node">The node's name, its ID, or the beginning of its ID. The node need not exist any more.</param>
    /// <param name="force">Detaches it even if the machine still answers, or if the region has no record of the attachment.</param>
    public async Task DetachAsync(string volumeNamespace, string id, string node, bool force, CancellationToken cancellationToken)
    {
        var read = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
        if (FindAttachment(read, Find(read, volumeNamespace, id), node, force) is not { } named) return;
        var absent = force || named.IsForced ? null : AttachmentRules.FindAbsentNode(read, named);
        if (absent is not null && await region.IsMachineUpAsync(absent, cancellationToken).ConfigureAwait(false))
        {
            const string Advice = "Start its agent, or switch the machine off. If you have stopped its tasks yourself, use pbm volume detach -force";
            throw new CsiException($"volume in use: {id}. The machine of node {named.NodeName} still answers, so its tasks may be running. {Advice}");
        }

        await records.RepeatAsync(CreateCommand, cancellationToken).ConfigureAwait(false);

        IRegionCommand? CreateCommand(RegionState state, CommandContext context)
        {
            var volume = Find(state, volumeNamespace, id);
            var recorded = volume.AttachmentTo(named.NodeId);
            if (recorded is null && !force) return null;
            var attachment = recorded ?? named;
            if (state.ClaimsOn(attachment.NodeId, volume).FirstOrDefault(claim => !claim.Allocation.Terminal) is { } user)
                throw new CsiException($"volume in use: {id}. Stop its allocation on that node first: pbm alloc stop {user.Allocation.Id.Short}");
            if (AttachmentRules.IsStopping(state, volume, attachment))
                throw new CsiException($"volume in use: {id}. Its tasks on node {attachment.NodeName} are still stopping. Try again in a moment");

            var forced = attachment with { State = CsiAttachmentState.Detaching, IsForced = true, Since = time.GetUtcNow() };
            return new ChangeCsiAttachment(context, volume.Key, attachment.NodeId, recorded, forced, state.Term);
        }
    }

    /// <summary>Lists the volumes that a provider has, whether they are registered or not.</summary>
    public Task<CsiResult> ListExternalAsync(string pluginId, int pageSize, string nextToken, CancellationToken cancellationToken)
    {
        var call = NewCall(pluginId, CsiControllerFeatures.ListVolumes, "unimplemented for this plugin", EquatableMap<string>.Empty);
        return CallControllerAsync(CsiMethods.ListVolumes, call with { PageSize = pageSize, NextToken = nextToken }, cancellationToken);
    }

    public async Task<CsiSnapshot> CreateSnapshotAsync(
        string volumeNamespace, string id, string name, EquatableMap<string> secrets, EquatableMap<string> parameters, CancellationToken cancellationToken)
    {
        var state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
        var volume = Find(state, volumeNamespace, id);
        Require(FindPlugin(state, volume.PluginId), CsiControllerFeatures.CreateDeleteSnapshot, NoSnapshots(volume.PluginId));
        var snapshotName = name.Length > 0 ? name : $"{id}-{time.GetUtcNow():yyyyMMdd-HHmmss}";
        var call = calls.About(volume, state.Term, secrets) with { Snapshot = snapshotName, Parameters = parameters };
        var result = await CallControllerAsync(CsiMethods.CreateSnapshot, call, cancellationToken).ConfigureAwait(false);
        return result.Snapshots is [var snapshot] ? snapshot : throw new CsiException($"Plugin {volume.PluginId} did not return the new snapshot");
    }

    public Task DeleteSnapshotAsync(string pluginId, string snapshotId, EquatableMap<string> secrets, CancellationToken cancellationToken)
    {
        var call = NewCall(pluginId, CsiControllerFeatures.CreateDeleteSnapshot, NoSnapshots(pluginId), secrets);
        return CallControllerAsync(CsiMethods.DeleteSnapshot, call with { Snapshot = snapshotId }, cancellationToken);
    }

    public Task<CsiResult> ListSnapshotsAsync(string pluginId, EquatableMap<string> secrets, int pageSize, string nextToken, CancellationToken cancellationToken)
    {
        var call = NewCall(pluginId, CsiControllerFeatures.ListSnapshots, "plugin does not support listing snapshots", secrets);
        return CallControllerAsync(CsiMethods.ListSnapshots, call with { PageSize = pageSize, NextToken = nextToken }, cancellationToken);
    }

    private async Task<RegionState> CheckAsync(CsiVolume said, CsiSecrets secrets, CancellationToken cancellationToken)
    {
        if (CsiRegistration.FindMistake(said, secrets) is { } mistake) throw new CsiException(mistake);
        var state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
        return state.Operator.FindNamespace(said.Namespace) is null ? throw new CsiException(OperatorState.MissingNamespace(said.Namespace)) : state;
    }

    /// <summary>A registration can outlast its volume, which somebody has deleted at the provider or after a snapshot that was restored.</summary>
    private async Task ThrowIfGoneAsync(CsiVolume known, RegionState state, CsiSecrets secrets, CancellationToken cancellationToken)
    {
        try
        {
            await calls.CallControllerAsync(CsiMethods.Validate, calls.About(known, state.Term, secrets.Values), cancellationToken).ConfigureAwait(false);
        }
        catch (ClientCallException e)
        {
            // The update may be what repairs any other failure.
            if (e.Status != CsiStatus.NotFound) return;
            var advice = $"To create an empty one, first run: pbm volume deregister -force {ShellWord.InNamespace(known.Namespace, known.Id)}";
            throw new CsiException($"Volume {known.Id} is registered, but its provider no longer has {known.ExternalId}. {advice}");
        }
    }

    private Task<CsiVolume> AddAsync(CsiVolume volume, CancellationToken cancellationToken) =>
        records.ChangeAsync(volume.Key, known => known is null ? volume : Same(volume, known), cancellationToken);

    private async Task<CsiVolume> UpdateAsync(CsiVolume known, CsiVolume said, CsiSecrets given, CancellationToken cancellationToken)
    {
        var stored = calls.OpenSecrets(known);
        var secrets = new CsiSecrets
        {
            Values = given.Values.IsEmpty ? stored.Values : given.Values,
            MountFlags = given.MountFlags is [] or [Redacted] ? stored.MountFlags : given.MountFlags,
        };
        var merged = await calls.WithSecretsAsync(CsiRegistration.Merge(known, said), secrets, cancellationToken).ConfigureAwait(false);
        var changesMountOptions = merged.FsType != known.FsType || secrets.MountFlags != stored.MountFlags;
        if (CsiRegistration.FindObstacle(region.State, known, said, changesMountOptions) is { } obstacle) throw new CsiException(obstacle);

        var grown = CsiRegistration.AsksForExpansion(known, said) ? await ExpandAsync(merged, cancellationToken).ConfigureAwait(false) : null;
        var updated = await records.ChangeAsync(known.Key, Update, cancellationToken).ConfigureAwait(false);
        return updated.NeedsNodeExpansion ? await ExpandOnNodesAsync(updated, cancellationToken).ConfigureAwait(false) : updated;

        CsiVolume Update(CsiVolume? present)
        {
            var volume = CsiRegistration.Merge(Same(known, present), said) with { SealedSecrets = merged.SealedSecrets, HasMountFlags = merged.HasMountFlags };
            if (grown is null) return volume;
            return volume with { CapacityBytes = Math.Max(grown.CapacityBytes, said.MinCapacityBytes), NeedsNodeExpansion = grown.NeedsNodeExpansion };
        }
    }

    private Task<CsiResult> ExpandAsync(CsiVolume volume, CancellationToken cancellationToken)
    {
        var state = region.State;
        Require(FindPlugin(state, volume.PluginId), CsiControllerFeatures.Expand, "unable to update volume: expand is not implemented by this controller plugin");
        var call = calls.About(volume, state.Term) with { Attachment = volume.Attachments.FirstOrDefault() };
        return CallControllerAsync(CsiMethods.Expand, call, cancellationToken);
    }

    /// <summary>Grows the file system where it is mounted. Otherwise the next node that mounts it does so.</summary>
    private async Task<CsiVolume> ExpandOnNodesAsync(CsiVolume volume, CancellationToken cancellationToken)
    {
        var isExpanded = false;
        foreach (var attachment in volume.Attachments.Where(found => found.State == CsiAttachmentState.Attached))
        {
            try
            {
                var call = calls.About(volume, region.State.Term) with { Attachment = attachment };
                await calls.CallAsync(attachment.NodeId, CsiMethods.ExpandOnNode, call, cancellationToken).ConfigureAwait(false);
                isExpanded = true;
            }
            catch (ClientCallException e)
            {
                if (e.Status == CsiStatus.NotFound) continue;
                throw new CsiException($"Volume {volume.Id} has grown, but its file system on node {attachment.NodeName} has not: {e.Message}. Repeat the command");
            }
        }

        if (!isExpanded) return volume;
        return await records.ChangeAsync(volume.Key, Finish, cancellationToken).ConfigureAwait(false);

        CsiVolume Finish(CsiVolume? known) => Same(volume, known) with { NeedsNodeExpansion = known!.CapacityBytes > volume.CapacityBytes };
    }

    private async Task<CsiResult> CallControllerAsync(string method, CsiCall call, CancellationToken cancellationToken)
    {
        try
        {
            return await calls.CallControllerAsync(method, call, cancellationToken).ConfigureAwait(false);
        }
        catch (ClientCallException e)
        {
            throw new CsiException(e.Message);
        }
    }

    private CsiCall NewCall(string pluginId, CsiControllerFeatures feature, string refusal, EquatableMap<string> secrets)
    {
        var state = region.State;
        if (!state.CsiPluginIds().Contains(pluginId)) throw new CsiException($"no such plugin: {pluginId}");
        Require(state.CsiPluginOf(pluginId), feature, refusal);
        return new CsiCall(pluginId, state.Term) { Secrets = new CsiSecrets { Values = secrets } };
    }

    private static CsiVolume AsNew(CsiVolume said, CsiPlugin plugin) =>
        said with { NeedsController = plugin.Supports(CsiControllerFeatures.AttachDetach), NeedsNodeExpansion = false, IsDeleting = false };

    private static CsiVolume Find(RegionState state, string volumeNamespace, string id) =>
        state.FindCsiVolume(volumeNamespace, id) ?? throw new CsiException($"volume not found: {id}");

    /// <summary>The present record of a volume, which must still mean the same data.</summary>
    private static CsiVolume Same(CsiVolume read, CsiVolume? present) => present?.ExternalId == read.ExternalId && present.PluginId == read.PluginId
        ? present
        : throw new CsiException($"Volume {read.Id} was registered or deregistered meanwhile. Try again", 409);

    private static CsiPlugin FindPlugin(RegionState state, string id)
    {
        var plugin = state.CsiPluginOf(id);
        if (plugin.Controllers.Count + plugin.Nodes.Count > 0) return plugin;
        throw new CsiException($"no CSI plugin named: {id} could be found. Run its job, and wait until \"pbm plugin status\" shows it as healthy");
    }

    private static void Require(CsiPlugin plugin, CsiControllerFeatures feature, string refusal)
    {
        if (plugin.Controllers.Count == 0) throw new CsiException($"{refusal}: plugin has no controller");
        if (plugin.Controller is null) throw new CsiException(CsiTexts.NoController(plugin.Id));
        if (!plugin.Supports(feature)) throw new CsiException(refusal);
    }

    /// <returns>Null if the node exists, and there is nothing to detach.</returns>
    private CsiAttachment? FindAttachment(RegionState state, CsiVolume volume, string node, bool force)
    {
        var named = volume.Attachments.Where(attachment => IsMeant(attachment.NodeId, attachment.NodeName)).ToList();
        if (named.Count > 1) throw new CsiException($"\"{node}\" matches several nodes of volume {volume.Id}. Use the node's ID", 400);
        if (named.Count == 1) return named[0];

        var nodes = state.Nodes.Where(known => IsMeant(known.Id, known.Name)).ToList();
        if (nodes.Count == 0) throw new CsiException($"node \"{node}\" not found", 404);
        if (!force) return null;
        if (nodes.Count > 1) throw new CsiException($"\"{node}\" matches several nodes. Use the node's ID", 400);
        if (!AttachmentRules.NeedsController(state, volume)) return null;
        if (AttachmentRules.Assume(state, volume, nodes[0], time.GetUtcNow()) is { } assumed) return assumed;
        const string Advice = "Detach the volume with the provider's own tools";
        throw new CsiException($"Plugin {volume.PluginId} does not run on node {nodes[0].Name}, so the provider's ID of that node is unknown. {Advice}", 409);

        bool IsMeant(NodeId id, string name) => name == node || id.ToString().StartsWith(node, StringComparison.Ordinal);
    }

    private static string NoSnapshots(string pluginId) => $"plugin \"{pluginId}\" does not support snapshot";
}
