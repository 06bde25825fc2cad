using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Volumes;

namespace Actors.Commands.Csi;

internal static class PluginStatusCommand
{
    public static Command Make() => new(
        "plugin status",
        "[plugin]",
        "List storage plugins (CSI), or show the health, capabilities and allocations of one.",
        [Flag.Text("type", "type", "Plugin type. Only \"csi\" exists."), Output.Verbose, Output.Json, Output.Template],
        0,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        if (invocation.Flags.Text("type") is not (null or VolumeTypes.Csi) and var type) throw new UsageException($"-type: found \"{type}\", expected \"csi\"");
        using var api = new ApiClient(invocation);
        if (invocation.Arguments.Count == 0)
        {
            var plugins = await api.Csi.ListPluginsAsync(invocation.Cancellation);
            if (!Output.TryRaw(invocation, plugins)) invocation.Cli.Out.WriteLine(plugins.Count == 0 ? "No CSI plugins" : CsiView.Plugins(plugins));
            return 0;
        }

        var id = await CsiLookup.PluginIdAsync(api, invocation.Arguments[0], invocation.Cancellation);
        var plugin = await api.Csi.GetPluginAsync(id, invocation.Cancellation);
        if (!Output.TryRaw(invocation, plugin)) invocation.Cli.Out.WriteLine(CsiView.Plugin(invocation, plugin));
        return 0;
    }
}
