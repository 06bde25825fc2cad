using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Actors.Machine;

namespace Actors.Tls;

/// <summary>Reads and writes certificates and keys as PEM files.</summary>
public static class PemFiles
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode AllMayRead = OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>Reads a certificate with its private key.</summary>
    /// <exception cref="TlsException">One of the files can't be used.</exception>
    public static X509Certificate2 Load(string certificate, string key)
    {
        try
        {
            return X509Certificate2.CreateFromPem(Read(certificate), Read(key));
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new TlsException($"Cannot use certificate {certificate} with key {key}: {e.Message} Both must be PEM files, and the key must belong to the certificate.", e);
        }
    }

    /// <summary>Reads a certificate with which this program shows who it is.</summary>
    /// <exception cref="TlsException">One of the files can't be used.</exception>
    public static X509Certificate2 LoadForTls(string certificate, string key)
    {
        // The copy takes time, and only Windows needs it.
        if (!OperatingSystem.IsWindows()) return Load(certificate, key);
        using var inMemory = Load(certificate, key);
        return inMemory.CopyForTls();
    }

    /// <summary>Reads all certificates of a file.</summary>
    /// <exception cref="TlsException">It can't be read, or contains none.</exception>
    public static X509Certificate2Collection LoadAll(string file)
    {
        var found = new X509Certificate2Collection();
        try
        {
            found.ImportFromPem(Read(file));
        }
        catch (CryptographicException e)
        {
            throw new TlsException($"Cannot read the certificates in {file}: {e.Message}", e);
        }

        return found.Count > 0 ? found : throw new TlsException($"{file} contains no certificate. It must be a PEM file.");
    }

    /// <summary>The certificates of a file as PEM, without a key that the file may also contain.</summary>
    /// <exception cref="TlsException">It can't be read, or contains none.</exception>
    public static string ReadCertificates(string file) => string.Join('\n', LoadAll(file).Select(certificate => certificate.ExportCertificatePem()));

    /// <summary>Writes a new file.</summary>
    /// <param name="isSecret">Only its owner may read it.</param>
    /// <exception cref="TlsException">It can't be written, or exists.</exception>
    public static void Create(string file, string text, bool isSecret)
    {
        try
        {
            var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
            using var stream = ThisMachine.Files.Open(file, options, isSecret ? OwnerOnly : AllMayRead);
            stream.Write(Encoding.UTF8.GetBytes(text));

            // A region cannot replace its CA's key after a power failure.
            stream.Flush(flushToDisk: true);
        }
        catch (IOException e)
        {
            throw new TlsException(File.Exists(file) ? $"{file} exists and is not overwritten. Move it away, or run the command in another folder." : $"Cannot write {file}: {e.Message}", e);
        }
    }

    /// <summary>Writes a file at once: whoever reads it gets the old text or the new one.</summary>
    public static void Replace(string file, string text, bool isSecret) =>
        AtomicFile.Write(file, text, isSecret ? AtomicFileOptions.OwnerOnly : AtomicFileOptions.None);

    /// <exception cref="TlsException">The file can't be read.</exception>
    public static string Read(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new TlsException($"Cannot read {file}: {e.Message}", e);
        }
    }
}
