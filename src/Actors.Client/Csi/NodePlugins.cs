using System.Collections.Concurrent;
using Actors.Client.Streams;
using Actors.Contracts;
using Actors.Contracts.Csi;
using Actors.Contracts.Link;

namespace Actors.Client.Csi;

/// <summary>A plugin's task that takes calls.</summary>
internal sealed record RunningPlugin(CsiPluginInfo Info, CsiConnection Connection);

/// <summary>The storage plugins that run on this node.</summary>
internal sealed class NodePlugins(NodeCsiRecords records, TimeProvider time)
{
    private readonly ConcurrentDictionary<(AllocationId Allocation, string Task), CsiConnection> _connections = new();

    public CsiPluginInfo? Find(AllocationId allocation, string task) => records.Plugins.Find(plugin => IsOf(plugin, allocation, task))?.Info;

    /// <exception cref="StreamException">There is none.</exception>
    public RunningPlugin NodeServiceOf(string pluginId) => Choose(pluginId, "node service", info => info.Node is not null);

    /// <exception cref="StreamException">There is none.</exception>
    public RunningPlugin ControllerOf(string pluginId) => Choose(pluginId, "controller", info => info.Controller is not null);

    /// <summary>Shows the state of a task's plugin.</summary>
    /// <param name="connection">Null unless the present run has been healthy.</param>
    /// <param name="problem">Null if the plugin is healthy.</param>
    public Task ShowAsync(string task, CsiPluginInfo info, CsiConnection? connection, string? problem)
    {
        if (connection is null) _connections.TryRemove((info.AllocationId, task), out _);
        else _connections[(info.AllocationId, task)] = connection;

        var isHealthy = problem is null;
        var since = info.IsHealthy == isHealthy && info.UpdateTime != default ? info.UpdateTime : time.GetUtcNow();
        var shown = new PluginRecord(task, info with { IsHealthy = isHealthy, HealthDescription = problem ?? "healthy", UpdateTime = since });
        return records.ChangePluginsAsync(plugins =>
        {
            var index = plugins.FindIndex(plugin => IsOf(plugin, info.AllocationId, task));
            return index < 0 ? plugins.Add(shown) : plugins.SetItem(index, shown);
        });
    }

    public Task ForgetAsync(AllocationId allocation) => records.ChangePluginsAsync(plugins => plugins.RemoveAll(plugin => plugin.Info.AllocationId == allocation));

    private static bool IsOf(PluginRecord plugin, AllocationId allocation, string task) => plugin.Info.AllocationId == allocation && plugin.Task == task;

    // A plugin whose probe fails because its provider is away can often still unmount.
    private RunningPlugin Choose(string pluginId, string role, Func<CsiPluginInfo, bool> hasRole)
    {
        var running =
            from plugin in records.Plugins
            where plugin.Info.PluginId == pluginId && hasRole(plugin.Info)
            let connection = _connections.GetValueOrDefault((plugin.Info.AllocationId, plugin.Task))
            where connection is not null
            select new RunningPlugin(plugin.Info, connection);
        return running.MaxBy(plugin => plugin.Info.IsHealthy)
            ?? throw new StreamException(CsiStatus.Unavailable, $"The {role} of plugin {pluginId} is not running");
    }
}
