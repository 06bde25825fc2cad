using Actors.Machine;
using System.Collections.Immutable;
using Actors.Client.Allocations;
using Actors.Client.Hosting;
using Actors.Client.State;
using Actors.Client.Streams;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;

namespace Actors.Client.Volumes;

/// <summary>The host volumes of this node: those of its configuration, and those that were made or registered while it runs, which it remembers.</summary>
/// <param name="options">How the client is set up.</param>
/// <param name="directories">Where volumes are made, a directory each.</param>
/// <param name="store">Where they are remembered.</param>
/// <param name="allocations">The allocations, some of which use them.</param>
internal sealed class NodeVolumes(
    ClientOptions options, VolumeDirectories directories, ClientStore store, AllocationRegistry allocations, RememberedUsers remembered)
{
    /// <summary>They are part of the node's registration.</summary>
    private const int MostCopiesShown = 100;

    private readonly SemaphoreSlim _oneByOne = new(1, 1);
    private readonly Lock _surveying = new();
    private volatile bool _hasLeases;
    private ImmutableDictionary<string, HostVolume> _made = store.ReadVolumes().ToImmutableDictionary(v => v.Id);

    /// <summary>All of them, by name, as the node shows them.</summary>
    public IReadOnlyDictionary<string, HostVolumeInfo> Shown
    {
        get
        {
            var shown = options.HostVolumes.ToDictionary(v => v.Key, v => new HostVolumeInfo(v.Value.Path, v.Value.ReadOnly), StringComparer.Ordinal);
            foreach (var volume in Volatile.Read(ref _made).Values)
            {
                shown[volume.Name] = new HostVolumeInfo(directories.PathOf(volume), ReadOnly: false)
                {
                    Id = volume.Id,
                    Namespace = volume.Namespace,
                    Capabilities = volume.RequestedCapabilities,
                    Generation = volume.Generation,
                    IsSealed = IsSealed(volume),
                    Parameters = volume.Parameters.IsEmpty ? null : volume.Parameters,
                };
            }

            return shown;
        }
    }

    public VolumeDirectories Directories => directories;

    /// <summary>The IDs of the volumes whose writers need a lease.</summary>
    public IReadOnlyList<string> Leased { get; private set; } = [];

    public RememberedUsers RememberedUsers => remembered;

    /// <summary>The IDs of the volumes that had no directory at the last look, as when a disk is not mounted.</summary>
    public IReadOnlyList<string> Missing { get; private set; } = [];

    /// <summary>The data that was beside the volumes at the last look.</summary>
    public IReadOnlyList<VolumeCopy> Copies { get; private set; } = [];

    /// <summary>The standbys at the last look. See <see cref="NodeKeys.Standbys"/>.</summary>
    public IReadOnlyList<string> Standbys { get; private set; } = [];

    /// <summary>The timestamp of the last order that said <see cref="Contracts.Link.StandbyOrder.CanSwitch"/>.</summary>
    public long? SwitchOfferedAt { get; set; }

    /// <summary>Renews <see cref="Missing"/>, <see cref="Copies"/> and <see cref="Standbys"/>. Blocks.</summary>
    public void Survey()
    {
        lock (_surveying)
        {
            var made = Volatile.Read(ref _made).Values;
            Missing = [.. made.Where(v => !Directory.Exists(directories.PathOf(v))).Select(v => v.Id).Order(StringComparer.Ordinal)];
            Copies = [.. FindCopies().OrderByDescending(copy => (copy.IsKept, copy.Generation, copy.VolumeId)).Take(MostCopiesShown)];
            Standbys = [.. directories.FindStandbys().Order(StringComparer.Ordinal)];
            SurveyLeases();
        }
    }

    /// <summary>Lets the proxy renew and grant the node's leases, if it has any. Blocks.</summary>
    public void EntrustLeases(Ingress.ProxySupervisor? proxy)
    {
        SurveyLeases();
        if (_hasLeases) proxy?.KeepLeases(directories.Root, () => _hasLeases);
    }

    private void SurveyLeases()
    {
        var leases = Volatile.Read(ref _made).ToDictionary(entry => entry.Key, entry => directories.LeaseOf(entry.Key, entry.Value.Generation));
        Leased = [.. leases.Keys.Where(id => leases[id].IsBound).Order(StringComparer.Ordinal)];
        _hasLeases = leases.Values.Any(lease => lease.HasPeer) || directories.HasGrants();
    }

    /// <summary>Whether this node has data of a volume with a generation or a later one, as the volume or as a copy.</summary>
    public bool HasGenerationSince(string id, long generation) =>
        Volatile.Read(ref _made).GetValueOrDefault(id)?.Generation >= generation || Copies.Any(copy => copy.VolumeId == id && copy.Generation >= generation);

    /// <summary>Limits the disk space of archived logs that wait on this node. It blocks.</summary>
    public void TrimSpools() => directories.TrimSpools(Volatile.Read(ref _made).Values);

    /// <summary>The directory of the generation that the servers mean.</summary>
    /// <exception cref="StreamException">This node has another generation, or none.</exception>
    public string CurrentPathOf(HostVolume volume) => Volatile.Read(ref _made).GetValueOrDefault(volume.Id) is { } own && own.Generation == volume.Generation
        ? directories.PathOf(own)
        : throw new StreamException(409, $"This node does not have the current data of volume {volume.Name}");

    /// <summary>Lets no task start on a volume until it is activated, also after a restart of the agent.</summary>
    /// <exception cref="StreamException">An allocation still uses it: 409.</exception>
    public async Task SealAsync(HostVolume volume, CancellationToken cancellationToken)
    {
        using var turn = await TurnAsync(cancellationToken).ConfigureAwait(false);
        if (!_made.TryGetValue(volume.Id, out var own)) return;
        await RememberAsync(own with { Data = volume.Data }).ConfigureAwait(false);
        ThrowIfUsed(own);
    }

    /// <summary>Offers a generation to tasks: the present one again, or a staged one in its place. It can be repeated after a crash.</summary>
    public Task ActivateAsync(HostVolume volume, CancellationToken cancellationToken) => ChangeAsync(
        volume with { Data = null, Backup = null },
        () =>
        {
            var own = _made.GetValueOrDefault(volume.Id);
            if (own?.Generation == volume.Generation) return;
            if (own?.Generation > volume.Generation) throw new StreamException(409, $"This node has later data of volume {volume.Name}");
            if (own is not null) ThrowIfUsed(own);
            directories.Install(volume);
            if (own is not null) SetAside(own, volume);
        },
        cancellationToken);

    /// <summary>Gives up a volume that has a later generation on another node, and keeps its files as a copy.</summary>
    public async Task RetireAsync(HostVolume volume, CancellationToken cancellationToken)
    {
        using var turn = await TurnAsync(cancellationToken).ConfigureAwait(false);
        if (!_made.TryGetValue(volume.Id, out var own) || own.Generation >= volume.Generation) return;
        ThrowIfUsed(own);
        await OnDiskAsync(() => SetAside(own, volume), cancellationToken).ConfigureAwait(false);
        await ForgetAsync(own.Id).ConfigureAwait(false);
    }

    /// <summary>Checks that a restore can take the copy with the volume's generation, and keeps that from expiring meanwhile.</summary>
    public Task ReserveCopyAsync(HostVolume volume, CancellationToken cancellationToken) => ChangeCopyAsync(
        volume,
        copy =>
        {
            if (DirectoryUsers.Find(Path.GetFileName(directories.PathOf(volume))) is { } process)
                throw new StreamException(409, $"Process {process} of this node still uses {copy.Path}. End it or its container, or reboot the machine");
            directories.Reserve(copy);
        },
        cancellationToken);

    /// <summary>Lets the copy with the volume's generation be deleted after some days.</summary>
    public Task DiscardCopyAsync(HostVolume volume, CancellationToken cancellationToken) => ChangeCopyAsync(volume, directories.Discard, cancellationToken);

    /// <summary>Makes a volume, or changes its permissions and owner. A directory that was made once is never made again.</summary>
    /// <exception cref="StreamException">It can't be made.</exception>
    public Task CreateAsync(HostVolume volume, CancellationToken cancellationToken) => ChangeAsync(
        volume,
        () =>
        {
            var (own, path) = (_made.GetValueOrDefault(volume.Id), directories.PathOf(volume));
            if (volume.Generation != (own?.Generation ?? 0)) throw new StreamException(409, $"Volume {volume.Name} is just arriving on this node. Try again");
            if (own is not null && !Directory.Exists(path))
                throw new StreamException(409, $"The directory {path} of volume {volume.Name} is missing. Mount its disk again, or restore a backup");

            // A database may have set its own permissions.
            if (own?.Parameters != volume.Parameters) Make(path, volume);
        },
        cancellationToken);

    /// <summary>Whether the agent has created the directory of a volume.</summary>
    public bool IsManaged(string name) => Volatile.Read(ref _made).Values.Any(volume => volume.Name == name && volume.HostPath.Length == 0);

    /// <summary>Shows a directory that is there as a volume.</summary>
    /// <exception cref="StreamException">There is no such directory.</exception>
    public Task RegisterAsync(HostVolume volume, CancellationToken cancellationToken) => ChangeAsync(
        volume,
        () =>
        {
            if (!Directory.Exists(volume.HostPath)) throw new StreamException(400, $"host_path: this node has no directory \"{volume.HostPath}\"");
        },
        cancellationToken);

    /// <summary>Forgets a volume. Its directories are deleted after some days, except for a registered one. One that is not known is gone.</summary>
    /// <param name="destroyed">The generation that a person has seen and destroyed. If the node has no other, all goes at once. Null: none.</param>
    /// <exception cref="StreamException">It can't be removed, or an allocation uses it.</exception>
    public async Task DeleteAsync(string id, long? destroyed, CancellationToken cancellationToken)
    {
        using var turn = await TurnAsync(cancellationToken).ConfigureAwait(false);
        var own = _made.GetValueOrDefault(id);
        if (own is not null) ThrowIfUsed(own);
        await OnDiskAsync(RemoveFiles, cancellationToken).ConfigureAwait(false);
        await ForgetAsync(id).ConfigureAwait(false);

        void RemoveFiles()
        {
            var copies = directories.FindCopies(offered: []).Where(copy => copy.VolumeId == id).ToList();
            var destroys = own is null ? copies.Exists(copy => copy.Generation == destroyed) : own.Generation == destroyed;
            if (destroys && own is { HostPath: "" }) VolumeDirectories.Remove(directories.PathOf(own));
            copies.ForEach(destroys ? directories.Erase : directories.Discard);
        }
    }

    /// <summary>Removes the directories that an agent made and did not live to remember: nobody was shown them, so they are empty.</summary>
    public void RemoveUnremembered()
    {
        if (!Directory.Exists(directories.Root)) return;
        Backups.DraftSnapshot.Unmount(directories.Drafts);
        foreach (var path in Directory.EnumerateDirectories(directories.Root)
            .Where(p => Guid.TryParseExact(Path.GetFileName(p), "D", out var id) && !_made.ContainsKey(id.ToString("D"))))
        {
            try
            {
                Directory.Delete(path);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // There is something in it, so it is not what is looked for.
                continue;
            }
        }
    }

    private static bool IsSealed(HostVolume own) => own.Data?.Operation is not null;

    // Without a seal, tasks may have written to it after the servers had given the volume other data. But not if each commit waited for that data.
    private void SetAside(HostVolume own, HostVolume next)
    {
        var wasFollowed = directories.PrimaryOf(own.Id, own.Generation).Mode.Awaited == next.Generation;
        var isKept = !IsSealed(own) && !wasFollowed && !directories.LastCopyOf(own).HasAll(next.Generation, directories.PathOf(own));
        directories.LeaseOf(own.Id, own.Generation).ForgetPeer();
        directories.SetAside(own.Id, own.Generation, isKept);
    }

    private List<VolumeCopy> FindCopies() => directories.FindCopies([.. Volatile.Read(ref _made).Values.Select(directories.PathOf)]);

    // The generation that the node offers needs no change: the servers stop its tasks, and retire it.
    private async Task ChangeCopyAsync(HostVolume volume, Action<VolumeCopy> change, CancellationToken cancellationToken)
    {
        using var turn = await TurnAsync(cancellationToken).ConfigureAwait(false);
        if (_made.GetValueOrDefault(volume.Id)?.Generation == volume.Generation) return;
        await OnDiskAsync(
            () =>
            {
                change(FindCopies().Find(copy => copy.VolumeId == volume.Id && copy.Generation == volume.Generation)
                    ?? throw new StreamException(404, $"This node has no copy {volume.Generation} of volume {volume.Name}"));
                Survey();
            },
            cancellationToken).ConfigureAwait(false);
    }

    private async Task ChangeAsync(HostVolume volume, Action change, CancellationToken cancellationToken)
    {
        if (!Guid.TryParseExact(volume.Id, "D", out _)) throw new StreamException(400, $"volume.ID: expected a UUID, found \"{volume.Id}\"");
        using var turn = await TurnAsync(cancellationToken).ConfigureAwait(false);
        if (options.HostVolumes.ContainsKey(volume.Name)) throw new StreamException(409, $"this node has a volume \"{volume.Name}\" by its configuration");
        if (_made.Values.FirstOrDefault(v => v.Name == volume.Name && v.Id != volume.Id) is { } twin)
            throw new StreamException(409, $"this node has a volume \"{volume.Name}\" already: {twin.Id}");
        await OnDiskAsync(change, cancellationToken).ConfigureAwait(false);
        await RememberAsync(volume).ConfigureAwait(false);
    }

    private async Task RememberAsync(HostVolume volume)
    {
        await store.SaveVolumeAsync(volume).ConfigureAwait(false);
        Volatile.Write(ref _made, _made.SetItem(volume.Id, volume));
        Survey();
    }

    private async Task ForgetAsync(string id)
    {
        await store.DeleteVolumeAsync(id).ConfigureAwait(false);
        if (_made.ContainsKey(id)) directories.Passwords.Forget(id);
        Volatile.Write(ref _made, _made.Remove(id));
        Survey();
    }

    private void ThrowIfUsed(HostVolume volume)
    {
        // In this order: an allocation is registered before it is marked as found.
        var users = remembered.Of(volume.Name).ToList();
        users.AddRange(allocations.All.Where(a => !a.Value.Ended && a.Value.HostVolumes.Contains(volume.Name)).Select(a => a.Key));
        if (users.Count > 0) throw new StreamException(409, $"volume {volume.Id} (\"{volume.Name}\") is in use by allocation {users[0]}");
    }

    /// <summary>Creates a directory with the owner and the permissions that a volume asks for.</summary>
    public void Make(string path, HostVolume volume)
    {
        if (!MkdirParameters.TryRead(volume.Parameters, out var parameters, out var problem)) throw new StreamException(400, problem);
        directories.CreateRoot();
        Directory.CreateDirectory(path);
        if ((parameters.Uid ?? parameters.Gid) is not null && ThisMachine.Files.TrySetOwner(path, parameters.Uid ?? -1, parameters.Gid ?? -1) is { } refusal)
            throw new StreamException(400, $"parameters: the volume can't be given to user {parameters.Uid} and group {parameters.Gid}: {refusal}");
        ThisMachine.Files.SetMode(path, parameters.Mode);

        // The volume's mode may keep an agent without root from opening it.
        if (Environment.IsPrivilegedProcess) ThisMachine.Files.FlushDirectory(path);
        ThisMachine.Files.FlushDirectory(Path.GetDirectoryName(path)!);
    }

    private static async Task OnDiskAsync(Action change, CancellationToken cancellationToken)
    {
        try
        {
            await Task.Run(change, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StreamException(500, $"the volume's directory can't be changed: {e.Message}");
        }
    }

    private async Task<IDisposable> TurnAsync(CancellationToken cancellationToken)
    {
        await _oneByOne.WaitAsync(cancellationToken).ConfigureAwait(false);
        return new Turn(_oneByOne);
    }

    private sealed class Turn(SemaphoreSlim semaphore) : IDisposable
    {
        public void Dispose() => semaphore.Release();
    }
}
