using System.Security.Cryptography;
using Actors.Machine;
using Actors.Operations.Sizing;

namespace Actors.Server.Sizing;

/// <summary>The profiles of a server on its disk: the format's number, their count, 812 bytes for each, and a checksum.</summary>
internal static class ProfileFile
{
    private const int Format = 1;

    /// <exception cref="InvalidDataException">It is damaged, or of a later release.</exception>
    public static Dictionary<ulong, TaskProfile> Read(string path)
    {
        if (!File.Exists(path)) return [];
        var bytes = File.ReadAllBytes(path);
        var length = Math.Max(0, bytes.Length - SHA256.HashSizeInBytes);
        using var reader = new BinaryReader(new MemoryStream(bytes));
        if (!bytes.AsSpan(length).SequenceEqual(SHA256.HashData(bytes.AsSpan(0, length))) || reader.ReadInt32() != Format)
            throw new InvalidDataException("it is damaged, or of a later release");

        Dictionary<ulong, TaskProfile> profiles = [];
        for (var left = reader.ReadInt32(); left > 0; left--) profiles[reader.ReadUInt64()] = TaskProfile.Read(reader);
        return profiles;
    }

    public static void Write(string path, Dictionary<ulong, TaskProfile> profiles)
    {
        using var file = new AtomicFile(path, AtomicFileOptions.OwnerOnly);
        using var checksum = SHA256.Create();
        using (var writer = new BinaryWriter(new BufferedStream(new CryptoStream(file.Content, checksum, CryptoStreamMode.Write, leaveOpen: true))))
        {
            writer.Write(Format);
            writer.Write(profiles.Count);
            foreach (var (key, profile) in profiles)
            {
                writer.Write(key);
                profile.Write(writer);
            }
        }

        file.Content.Write(checksum.Hash);
        file.Commit();
    }
}
