using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Volumes;
using Actors.Contracts.Text;

namespace Actors.Commands.Csi;

/// <summary>Finds the CSI volume or the plugin that someone means.</summary>
internal static class CsiLookup
{
    /// <summary>For commands that take both types: the CSI volume that the first argument means, or null if it is left to the host volumes.</summary>
    /// <param name="isExact">The beginning of an ID is not enough.</param>
    public static async Task<ApiCsiVolume?> FindAsync(Invocation invocation, ApiClient api, bool isExact)
    {
        var (given, cancellation) = (invocation.Arguments[0], invocation.Cancellation);
        var type = VolumeTypes.Of(invocation);
        if (type == VolumeTypes.Host) return null;
        if (type == VolumeTypes.Csi) return await OneAsync(invocation, api, isExact);

        var found = await IfAllowedAsync(api.Csi.ListVolumesAsync(null, cancellation, given));
        if (found.Count == 0) return null;

        var hosts = await IfAllowedAsync(api.Volumes.ListAsync(null, cancellation, given));
        var namesCsi = found.Any(volume => volume.Id == given);
        if (namesCsi && hosts.Any(volume => volume.Name == given))
            throw new CommandFailedException($"\"{given}\" is both a host volume and a CSI volume. Choose one with -type host or -type csi.");
        return namesCsi || hosts.Count == 0 ? Choose(found, given, isExact) : null;
    }

    /// <summary>For commands that take only CSI volumes: the one that the first argument means.</summary>
    /// <param name="forHostVolume">What to do instead if the argument names a host volume.</param>
    public static async Task<ApiCsiVolume> OneAsync(Invocation invocation, ApiClient api, bool isExact, string? forHostVolume = null)
    {
        var given = invocation.Arguments[0];
        var found = await api.Csi.ListVolumesAsync(null, invocation.Cancellation, given);
        if (forHostVolume is not null && !found.Any(volume => volume.Id == given))
        {
            var hosts = await IfAllowedAsync(api.Volumes.ListAsync(null, invocation.Cancellation, given));
            if (hosts.Any(volume => volume.Name == given || volume.Id == given))
                throw new CommandFailedException($"\"{given}\" is a host volume, and this command is only for CSI volumes. {forHostVolume}");
        }

        return Choose(found, given, isExact);
    }

    /// <summary>For commands that take only host volumes.</summary>
    /// <exception cref="CommandFailedException">A CSI volume has this ID.</exception>
    public static async Task RefuseAsync(ApiClient api, string given, CancellationToken cancellation)
    {
        var found = await IfAllowedAsync(api.Csi.ListVolumesAsync(null, cancellation, given));
        if (!found.Any(volume => volume.Id == given)) return;
        throw new CommandFailedException(
            $"\"{given}\" is a CSI volume. Its provider keeps the data, so Actors cannot back it up, restore it, move it or give it a standby. "
            + $"To have the provider take a snapshot: pbm volume snapshot create {ShellWord.Quote(given)} <name>");
    }

    public static async Task<string> PluginIdAsync(ApiClient api, string prefix, CancellationToken cancellation)
    {
        var found = await api.Csi.ListPluginsAsync(cancellation, prefix);
        if (found.Any(plugin => plugin.Id == prefix)) return prefix;
        return found switch
        {
            [] => throw new CommandFailedException($"No plugins with prefix or ID \"{prefix}\" found"),
            [var one] => one.Id,
            _ => throw new CommandFailedException($"Prefix \"{prefix}\" matched multiple plugins\n\n{CsiView.Plugins(found)}"),
        };
    }

    /// <summary>A token may be allowed to list only one type of volume.</summary>
    public static async Task<IReadOnlyList<T>> IfAllowedAsync<T>(Task<ApiList<T>> list)
        where T : ApiObject, new()
    {
        try
        {
            return await list;
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            return [];
        }
    }

    private static ApiCsiVolume Choose(IReadOnlyList<ApiCsiVolume> found, string given, bool isExact)
    {
        var exact = found.Where(volume => volume.Id == given).ToList();
        if (isExact && exact.Count == 0 && found.Count > 0)
        {
            var ids = string.Join(" or ", found.Select(volume => volume.Id).Distinct());
            throw new CommandFailedException($"No CSI volume has the ID \"{given}\". Nothing was changed. Did you mean {ids}?");
        }

        return (exact.Count > 0 ? exact : found) switch
        {
            [] => throw new CommandFailedException($"No volumes with prefix or ID \"{given}\" found"),
            [var one] => one,
            var several => throw new CommandFailedException($"Prefix \"{given}\" matched multiple volumes\n\n{CsiView.Volumes(several)}"),
        };
    }
}
