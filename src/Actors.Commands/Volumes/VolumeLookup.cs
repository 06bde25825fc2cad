using Actors.Commands.CommandLine;
using Actors.Commands.Csi;
using Actors.Commands.Http;

namespace Actors.Commands.Volumes;

/// <summary>Finds the host volume that someone means by the beginning of its id, or by its name.</summary>
internal static class VolumeLookup
{
    /// <summary>The only volume whose id or name begins with what was written, or is just that.</summary>
    /// <exception cref="CommandFailedException">There is none, or there are several; the message names them.</exception>
    public static async Task<ApiVolume> OneAsync(ApiClient api, string prefix, CancellationToken cancellation) =>
        Choose(await ListAsync(api, prefix, cancellation).ConfigureAwait(false), prefix);

    /// <summary>For commands that destroy or replace data: the volume with that whole name, or the only one whose ID begins so.</summary>
    /// <inheritdoc cref="OneAsync"/>
    public static async Task<ApiVolume> ExactAsync(ApiClient api, string given, CancellationToken cancellation)
    {
        var found = await ListAsync(api, given, cancellation).ConfigureAwait(false);
        var names = found.Select(volume => volume.Name).Where(name => name.StartsWith(given, StringComparison.Ordinal)).Distinct().ToList();
        if (names.Count == 0 || names.Contains(given)) return Choose(found, given);
        throw new CommandFailedException($"No volume is named \"{given}\". Nothing was changed. Did you mean {string.Join(" or ", names)}?");
    }

    // The whole ID of a CSI volume must not be taken for the beginning of a host volume's name.
    private static async Task<IReadOnlyList<ApiVolume>> ListAsync(ApiClient api, string given, CancellationToken cancellation)
    {
        var found = await api.Volumes.ListAsync(null, cancellation, given).ConfigureAwait(false);
        if (!found.Any(volume => volume.Id == given || volume.Name == given))
            await CsiLookup.RefuseAsync(api, given, cancellation).ConfigureAwait(false);
        return found;
    }

    private static ApiVolume Choose(IReadOnlyList<ApiVolume> found, string prefix)
    {
        var exact = found.Where(volume => volume.Id == prefix || volume.Name == prefix).ToList();
        return (exact.Count == 1 ? exact : found) switch
        {
            [] => throw new CommandFailedException($"No volumes with prefix or ID \"{prefix}\" found"),
            [var one] => one,
            var several => throw new CommandFailedException($"Prefix \"{prefix}\" matched multiple volumes\n\n{VolumeView.Table(several, whole: true)}"),
        };
    }
}
