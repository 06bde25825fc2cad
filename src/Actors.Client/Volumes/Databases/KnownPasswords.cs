using System.Security.Cryptography;
using System.Text;
using Actors.Contracts.Volumes;
using Actors.Machine;

namespace Actors.Client.Volumes.Databases;

/// <summary>Remembers a hash of the password that the database in each volume has. The hashes are not in the volumes, so no restore changes them.</summary>
internal sealed class KnownPasswords(string folder)
{
    private const string Unknown = "unknown";

    /// <summary>A database that is new to this node is left alone, because somebody may have changed its password by hand.</summary>
    public bool IsOutdated(string volumeId, string password)
    {
        // For a password in a file, Actors 0.2 has remembered an empty one.
        var known = File.Exists(PathOf(volumeId)) ? File.ReadAllText(PathOf(volumeId)) : null;
        if (known is not null && known != Hash(volumeId, "")) return known != Hash(volumeId, password);
        Remember(volumeId, password);
        return false;
    }

    public void Remember(string volumeId, string password) => Write(volumeId, Hash(volumeId, password));

    /// <summary>Call it when a volume gets other files, whose database may have another password.</summary>
    public void Replace(string volumeId, VolumeOperationKind? cause)
    {
        if (cause is VolumeOperationKind.Restore or VolumeOperationKind.Import) Write(volumeId, Unknown);
        else if (cause != VolumeOperationKind.Upgrade) Forget(volumeId);
    }

    public void Forget(string volumeId)
    {
        if (File.Exists(PathOf(volumeId))) File.Delete(PathOf(volumeId));
    }

    private static string Hash(string volumeId, string password) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(volumeId + password)));

    private void Write(string volumeId, string text)
    {
        PrivateFiles.CreateDirectory(folder);
        AtomicFile.Write(PathOf(volumeId), text, AtomicFileOptions.OwnerOnly);
    }

    private string PathOf(string volumeId) => Path.Combine(folder, volumeId);
}
