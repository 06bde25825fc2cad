using System.Security.Cryptography;
using System.Text;
using Actors.Contracts;
using Actors.Contracts.Csi;
using Actors.Machine;

namespace Actors.Client.Csi;

/// <summary>
/// The folder <c>csi</c> of the data directory. It is apart from the allocations' folders and from <c>client</c>, because whoever deletes those must not
/// reach a provider's data.
/// </summary>
internal sealed class CsiPaths(string root)
{
    /// <summary>Others may pass, but not list.</summary>
    public const UnixFileMode Passable = (UnixFileMode)0b111_001_001;

    private const int ReadableLength = 32;

    public string SocketDirectoryOf(AllocationId allocation, int taskIndex) => Path.Combine(root, "sockets", $"{allocation.Short}-{taskIndex}");

    /// <summary>The directory in which a plugin stages and publishes.</summary>
    public string DirectoryOf(string pluginId) => Path.Combine(root, "plugins", NameOf(pluginId, pluginId));

    /// <summary>Relative to the plugin's directory. All registrations of one volume share it, because a plugin stages a volume once.</summary>
    public static string StagingOf(CsiVolume volume)
    {
        var context = volume.Context.OrderBy(entry => entry.Key, StringComparer.Ordinal).Select(entry => $"{entry.Key}={entry.Value}");
        return $"staging/{NameOf(volume.ExternalId, string.Join('\n', context.Prepend(volume.ExternalId)))}";
    }

    /// <summary>Relative to the plugin's directory. It has a parent of its own, where some plugins keep notes.</summary>
    public static string TargetOf(CsiMount mount) => $"per-alloc/{mount.AllocationId}-{NameOf(mount.VolumeId, mount.VolumeId)}/mount";

    /// <summary>Creates a plugin's directory. Tasks without isolation reach their volumes through it, as any user.</summary>
    public string Create(string pluginId)
    {
        var directory = DirectoryOf(pluginId);
        foreach (var path in (string[])[root, Path.GetDirectoryName(directory)!, directory, Path.Combine(directory, "per-alloc")])
        {
            Directory.CreateDirectory(path);
            ThisMachine.Files.SetMode(path, Passable);
        }

        return directory;
    }

    // IDs can be long and contain any character, and an engine splits the paths of its mounts at colons.
    private static string NameOf(string label, string identity)
    {
        var readable = string.Concat(label.Take(ReadableLength).Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-'));
        return $"{readable}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(identity)), 0, 8)}";
    }
}
