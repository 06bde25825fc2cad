using System.Security.Cryptography;
using Actors.Contracts.Images;

namespace Actors.Server.Images;

/// <summary>Why a server does not take or give a part of an image.</summary>
public enum ImageProblem
{
    /// <summary>There is no such upload.</summary>
    UnknownUpload,

    /// <summary>The bytes do not continue the upload, or another request continues it at the same time.</summary>
    WrongRange,

    /// <summary>The bytes have another digest.</summary>
    WrongDigest,

    TooLarge,

    /// <summary>The rest of the disk is reserved for the region's log.</summary>
    DiskFull,

    /// <summary>Not enough servers have it.</summary>
    TooFewServers,

    /// <summary>The bucket does not answer, or refuses.</summary>
    BucketUnavailable,
}

/// <summary>A server does not take or give a part of an image.</summary>
public sealed class ImageException(ImageProblem problem, string message) : Exception(message)
{
    public ImageProblem Problem { get; } = problem;
}

/// <summary>
/// The parts of images that this server has, as files by their digests. A file becomes visible when it is complete and on the disk. For a day, a namespace sees what was uploaded
/// to it without an image; then only images of the region keep a file.
/// </summary>
public sealed class ImageStore(string dataDirectory, ImageOptions options, TimeProvider time)
{
    /// <summary>How long a part stays that no image has.</summary>
    public static readonly TimeSpan KeptWithoutImage = TimeSpan.FromDays(1);

    private const int BufferSize = 128 << 10;

    /// <summary>The free space is measured each time that so many bytes were written.</summary>
    private const long MeasureEvery = 4 << 20;

    /// <summary>An upload that does not continue for so long is abandoned.</summary>
    private static readonly TimeSpan UploadPause = TimeSpan.FromHours(1);

    private readonly string _root = Path.Combine(dataDirectory, "images");

    public ImageOptions Options => options;

    private string Uploads => Path.Combine(_root, "uploads");

    private string Recent => Path.Combine(_root, "recent");

    /// <summary>The file of a part; null: this server does not have it.</summary>
    public FileInfo? Find(string digest) => new FileInfo(PathOf(digest)) is { Exists: true } file ? file : null;

    /// <summary>All parts that this server has.</summary>
    public IEnumerable<(string Digest, FileInfo File)> Blobs() => FilesIn(Path.Combine(_root, "blobs")).Select(file => ($"sha256:{file.Name}", file));

    /// <summary>Notes that a part is needed now, so that a cache keeps it.</summary>
    /// <returns>False: this server does not have it.</returns>
    public bool TryUse(string digest)
    {
        try
        {
            File.SetLastAccessTimeUtc(PathOf(digest), time.GetUtcNow().UtcDateTime);
            return true;
        }
        catch (IOException)
        {
            return Find(digest) is not null;
        }
    }

    /// <summary>Whether a part was uploaded to a namespace in the last day.</summary>
    public bool IsRecent(string ofNamespace, string digest) => File.Exists(RecentPath(ofNamespace, digest));

    /// <summary>Keeps a part for a day, although no image of the namespace has it yet.</summary>
    public void KeepRecent(string ofNamespace, string digest)
    {
        var path = RecentPath(ofNamespace, digest);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        using (File.Open(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete))
        {
            // Only its time matters.
        }

        File.SetLastWriteTimeUtc(path, time.GetUtcNow().UtcDateTime);
    }

    /// <summary>Begins an upload.</summary>
    /// <returns>Its ID.</returns>
    /// <exception cref="ImageException">The disk is full.</exception>
    public string StartUpload()
    {
        ThrowIfFull(0);
        Directory.CreateDirectory(Uploads);
        var id = Guid.NewGuid().ToString("N");
        File.Create(UploadPath(id)).Dispose();
        return id;
    }

    /// <summary>How many bytes of an upload are there.</summary>
    /// <exception cref="ImageException">There is no such upload.</exception>
    public long LengthOf(string id) => new FileInfo(UploadPath(id)) is { Exists: true } file ? file.Length : throw Unknown(id);

    /// <summary>Adds bytes to an upload. What arrived before an error stays, so that the upload can continue.</summary>
    /// <param name="start">Where the bytes begin; null: at the end.</param>
    /// <param name="expected">How many bytes will come; null: it is not known.</param>
    /// <returns>The length of the upload from now on.</returns>
    /// <exception cref="ImageException">The upload is unknown, too large, or continues elsewhere, or the disk is full.</exception>
    public async Task<long> AppendAsync(string id, Stream bytes, long? start, long? expected, CancellationToken cancellationToken)
    {
        await using var file = Open(id);
        if (start is { } from && from != file.Length)
            throw new ImageException(ImageProblem.WrongRange, $"The upload has {file.Length} bytes, so the next part cannot begin at {from}");
        ThrowIfFull(expected ?? 0);
        file.Seek(0, SeekOrigin.End);
        var buffer = new byte[BufferSize];
        var measureAt = file.Length + MeasureEvery;
        try
        {
            while (await bytes.ReadAsync(buffer, cancellationToken).ConfigureAwait(false) is var read and > 0)
            {
                if (file.Length + read > options.MaxImageBytes)
                    throw new ImageException(ImageProblem.TooLarge, $"A layer is larger than {options.MaxImageBytes >> 20} MiB, the limit for an image");
                await file.WriteAsync(buffer.AsMemory(0, read), cancellationToken).ConfigureAwait(false);
                if (file.Length < measureAt)
                    continue;
                ThrowIfFull(0);
                measureAt = file.Length + MeasureEvery;
            }
        }
        catch (ImageException)
        {
            // It cannot continue, and its space is needed.
            File.Delete(UploadPath(id));
            throw;
        }

        return file.Length;
    }

    /// <summary>Ends an upload: its bytes become a part of images.</summary>
    /// <returns>The size in bytes.</returns>
    /// <exception cref="ImageException">The upload is unknown, or has another digest.</exception>
    public async Task<long> FinishAsync(string id, string ofNamespace, string digest, CancellationToken cancellationToken)
    {
        long length;
        await using (var file = Open(id))
        {
            file.Seek(0, SeekOrigin.Begin);
            var found = $"sha256:{Convert.ToHexStringLower(await SHA256.HashDataAsync(file, cancellationToken).ConfigureAwait(false))}";
            if (found != digest)
                throw new ImageException(ImageProblem.WrongDigest, $"The upload has the digest {found}, not {digest}");
            file.Flush(flushToDisk: true);
            length = file.Length;
        }

        KeepRecent(ofNamespace, digest);
        var path = PathOf(digest);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.Move(UploadPath(id), path, overwrite: true);
        return length;
    }

    /// <summary>Stores a whole part, such as a manifest.</summary>
    /// <exception cref="ImageException">It has another digest, or the disk is full.</exception>
    public async Task AddAsync(string ofNamespace, string digest, Stream bytes, CancellationToken cancellationToken)
    {
        var id = StartUpload();
        try
        {
            await AppendAsync(id, bytes, null, null, cancellationToken).ConfigureAwait(false);
            await FinishAsync(id, ofNamespace, digest, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            File.Delete(UploadPath(id));
        }
    }

    /// <exception cref="ImageException">There is no such upload.</exception>
    public void CancelUpload(string id)
    {
        _ = LengthOf(id);
        File.Delete(UploadPath(id));
    }

    /// <summary>Deletes abandoned uploads, and files older than a day that no image needs.</summary>
    /// <param name="needed">The digests of all parts of the region's images.</param>
    public void RemoveUnused(IReadOnlySet<string> needed)
    {
        var end = (time.GetUtcNow() - KeptWithoutImage).UtcDateTime;
        foreach (var upload in FilesIn(Uploads).Where(file => file.LastWriteTimeUtc < (time.GetUtcNow() - UploadPause).UtcDateTime))
            upload.Delete();
        var recent = new HashSet<string>();
        foreach (var mark in FilesIn(Recent))
        {
            if (mark.LastWriteTimeUtc < end)
                mark.Delete();
            else
                recent.Add(mark.Name);
        }

        foreach (var (_, file) in Blobs().Where(blob => blob.File.LastWriteTimeUtc < end && !recent.Contains(blob.File.Name) && !needed.Contains(blob.Digest)))
            file.Delete();
    }

    private static List<FileInfo> FilesIn(string folder) => Directory.Exists(folder) ? [.. new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories)] : [];

    /// <summary>Refuses what would take the space that the region's log needs.</summary>
    /// <exception cref="ImageException">The disk is full.</exception>
    public void ThrowIfFull(long additional)
    {
        Directory.CreateDirectory(_root);
        var disk = new DriveInfo(_root);
        var reserved = options.ReservedBytes ?? Math.Min(disk.TotalSize / 10, 10L << 30);
        if (disk.AvailableFreeSpace - additional < reserved)
            throw new ImageException(ImageProblem.DiskFull, $"The disk of this server has {disk.AvailableFreeSpace >> 20} MiB left, of which {reserved >> 20} MiB are reserved for the region's log. Free some space, or lower server.images.reserved-disk-mb");
    }

    private FileStream Open(string id)
    {
        _ = LengthOf(id);
        try
        {
            return new FileStream(UploadPath(id), FileMode.Open, FileAccess.ReadWrite, FileShare.None, BufferSize, useAsync: false);
        }
        catch (FileNotFoundException)
        {
            throw Unknown(id);
        }
        catch (IOException)
        {
            throw new ImageException(ImageProblem.WrongRange, "Another request continues this upload");
        }
    }

    private static ImageException Unknown(string id) => new(ImageProblem.UnknownUpload, $"Upload {id} does not exist anymore. Begin again");

    private string UploadPath(string id) => Guid.TryParseExact(id, "N", out var uuid) ? Path.Combine(Uploads, uuid.ToString("N")) : throw Unknown(id);

    private string PathOf(string digest) => Path.Combine(_root, "blobs", HexOf(digest)[..2], HexOf(digest));

    private string RecentPath(string ofNamespace, string digest) => Path.Combine(Recent, ofNamespace, HexOf(digest));

    private static string HexOf(string digest) => RegionImage.IsDigest(digest) ? digest["sha256:".Length..] : throw new ArgumentException($"\"{digest}\" is not a digest", nameof(digest));
}
