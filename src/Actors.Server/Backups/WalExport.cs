using Actors.Contracts.Databases;
using Actors.Machine;
using Actors.Server.Variables;
using Microsoft.Extensions.Logging.Abstractions;

namespace Actors.Server.Backups;

/// <summary>Decrypts an archive without a region.</summary>
public static class WalExport
{
    /// <summary>Writes the segments under their names of PostgreSQL, gzipped, into a folder for each line.</summary>
    /// <returns>How many each of these folders has got.</returns>
    /// <exception cref="KeyringException">The file has no key.</exception>
    /// <exception cref="InvalidDataException">A segment is damaged, or the key is another one.</exception>
    public static IReadOnlyDictionary<string, int> Run(string keyFile, string source, string target, TimeProvider time)
    {
        using var keyring = new Keyring(new KeyringOptions { MasterKeyFile = keyFile }, time, NullLogger<Keyring>.Instance);
        var counts = new SortedDictionary<string, int>(StringComparer.Ordinal);
        foreach (var file in Directory.EnumerateFiles(source).Select(path => WalFile.Parse(Path.GetFileName(path))).OfType<WalFile>())
        {
            var gzipped = file.Open(keyring, File.ReadAllBytes(Path.Combine(source, file.Name)));
            var segment = WalSegment.ReadOfLine(file.Segment.Line, WalSegment.ReadHeader(new MemoryStream(gzipped)))
                ?? throw new InvalidDataException($"{file.Name} is no segment of PostgreSQL");
            var folder = Path.Combine(target, file.Segment.Line);
            PrivateFiles.CreateDirectory(folder);
            AtomicFile.Write(Path.Combine(folder, $"{segment.Name}.gz"), gzipped, AtomicFileOptions.OwnerOnly);
            counts[folder] = counts.GetValueOrDefault(folder) + 1;
        }

        return counts;
    }
}
