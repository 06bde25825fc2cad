using System.Collections.Immutable;
using System.Text.Json;
using Actors.Client.State;
using Actors.Contracts;
using Actors.Contracts.Csi;

namespace Actors.Client.Csi;

/// <summary>A task with <c>csi_plugin</c>.</summary>
internal sealed record PluginRecord(string Task, CsiPluginInfo Info);

/// <summary>A volume of an allocation, with all that unmounting needs. It has no secrets.</summary>
internal sealed record MountRecord(CsiMount Shown)
{
    /// <summary>The provider's ID, or null while the plugin has had no call.</summary>
    public string? ExternalId { get; init; }

    /// <summary>Relative to the plugin's directory, or null if the plugin does not stage.</summary>
    public string? Staging { get; init; }

    /// <summary>Whether the plugin has published it. A reboot ends the mount all the same.</summary>
    public bool IsPublished { get; init; }

    /// <summary>Whether the plugin has unpublished it, so that only unstaging is left.</summary>
    public bool IsUnpublished { get; init; }

    public bool Is(CsiMount mount) => Shown.AllocationId == mount.AllocationId && Shown.VolumeId == mount.VolumeId;
}

internal sealed record CsiMemory(ImmutableList<PluginRecord> Plugins, ImmutableList<MountRecord> Mounts);

/// <summary>The plugins and volumes that the node shows to the servers, and remembers for its next agent. Thread-safe.</summary>
internal sealed class NodeCsiRecords
{
    private const string Fact = "csi";

    private readonly Lock _gate = new();
    private readonly ClientStore _store;
    private volatile CsiMemory _current;
    private volatile TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="remembered">The allocations that the agent has. The volumes of others are released.</param>
    public NodeCsiRecords(ClientStore store, IReadOnlySet<AllocationId> remembered)
    {
        _store = store;
        var stored = store.ReadFact(Fact) is { } json ? JsonSerializer.Deserialize(json, StoreJson.Default.CsiMemory)! : new CsiMemory([], []);
        var plugins = stored.Plugins.Where(plugin => remembered.Contains(plugin.Info.AllocationId));
        var mounts = stored.Mounts.ConvertAll(mount => remembered.Contains(mount.Shown.AllocationId) ? mount : AsReleasing(mount));
        _current = new CsiMemory([.. plugins.Select(AsUnknown)], mounts);

        static PluginRecord AsUnknown(PluginRecord plugin) =>
            plugin with { Info = plugin.Info with { IsHealthy = false, HealthDescription = "The agent has restarted, and has not probed the plugin yet" } };
    }

    public Action OnChange { get; set; } = () => { };

    /// <summary>Completes at the next change.</summary>
    public Task Changed => _changed.Task;

    public ImmutableList<PluginRecord> Plugins => _current.Plugins;

    /// <summary>In the order of their requests.</summary>
    public ImmutableList<MountRecord> Mounts => _current.Mounts;

    public static MountRecord AsReleasing(MountRecord mount) =>
        mount.Shown.State == CsiMountState.Releasing ? mount : mount with { Shown = mount.Shown with { State = CsiMountState.Releasing, Problem = null } };

    public MountRecord? Find(CsiMount mount) => Mounts.Find(record => record.Is(mount));

    public ImmutableList<MountRecord> MountsOf(AllocationId allocation) => Mounts.FindAll(record => record.Shown.AllocationId == allocation);

    public Task ChangePluginsAsync(Func<ImmutableList<PluginRecord>, ImmutableList<PluginRecord>> change) =>
        ChangeAsync(memory => memory with { Plugins = change(memory.Plugins) });

    public Task ChangeMountsAsync(Func<ImmutableList<MountRecord>, ImmutableList<MountRecord>> change) =>
        ChangeAsync(memory => memory with { Mounts = change(memory.Mounts) });

    public Task ChangeAsync(CsiMount mount, Func<MountRecord, MountRecord> change) =>
        ChangeMountsAsync(mounts => mounts.ConvertAll(record => record.Is(mount) ? change(record) : record));

    /// <summary>Stores the present records, for a step that the next agent must know of.</summary>
    /// <exception cref="IOException">The disk does not take them.</exception>
    public Task FlushAsync()
    {
        lock (_gate) return _store.SaveFactAsync(Fact, JsonSerializer.Serialize(_current, StoreJson.Default.CsiMemory));
    }

    /// <summary>Shows a change at once, and tries to store it. A full disk must not keep a volume from being released.</summary>
    private async Task ChangeAsync(Func<CsiMemory, CsiMemory> change)
    {
        lock (_gate)
        {
            var next = change(_current);
            if (next.Plugins.SequenceEqual(Plugins) && next.Mounts.SequenceEqual(Mounts)) return;
            _current = next;
            Interlocked.Exchange(ref _changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }

        OnChange();
        await FlushAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
