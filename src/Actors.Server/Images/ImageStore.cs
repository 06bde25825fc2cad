using Actors.Contracts.Images;
using Actors.Machine;
using Actors.Server.Storage;
using Actors.State.Images;

namespace Actors.Server.Images;

/// <summary>A part of an image that is being uploaded.</summary>
public readonly record struct Upload(string Namespace, string Id);

/// <summary>
/// The parts of images that this server has, as files by their digests. A file becomes visible when it is complete and on the disk. For a day, a namespace sees what was uploaded
/// to it without an image; then only images of the region keep a file.
/// </summary>
public sealed class ImageStore(string dataDirectory, ImageOptions options, TimeProvider time)
{
    /// <summary>How long a part stays that no image has.</summary>
    public static readonly TimeSpan KeptWithoutImage = TimeSpan.FromDays(1);

    private const int BufferSize = 128 << 10;

    /// <summary>The free space and the size of the namespace are measured each time that so many bytes were written.</summary>
    private const long MeasureEvery = 4 << 20;

    /// <summary>An upload that does not continue for so long is abandoned.</summary>
    private static readonly TimeSpan UploadPause = TimeSpan.FromHours(1);

    /// <summary>The same while its namespace is at a limit.</summary>
    private static readonly TimeSpan ShortUploadPause = TimeSpan.FromMinutes(10);

    private readonly string _root = Path.Combine(dataDirectory, "images");
    private readonly Lock _starting = new();
    private readonly HashChecks _checks = new(time);

    public ImageOptions Options => options;

    /// <summary>The digests of parts that neither a server that answers nor the bucket had when they were last looked for.</summary>
    internal IReadOnlySet<string> Missing { get; set; } = new HashSet<string>();

    internal string BlobsFolder => Path.Combine(_root, "blobs");

    internal UnusedParts UnusedInBucket => new(Path.Combine(_root, "unused-in-bucket"), time);

    private UnusedParts UnusedOnDisk => new(Path.Combine(_root, "unused"), time);

    private string Uploads => Path.Combine(_root, "uploads");

    private string Recent => Path.Combine(_root, "recent");

    /// <summary>The file of a part; null: this server does not have it.</summary>
    public FileInfo? Find(string digest) => new FileInfo(PathOf(digest)) is { Exists: true } file ? file : null;

    /// <summary>Whether this server has a file for a part, but with another digest.</summary>
    internal async Task<bool> IsDamagedAsync(string digest, CancellationToken cancellationToken) =>
        Find(digest) is { } file && !await _checks.IsIntactAsync(file.FullName, HashChecks.LongestTrust, cancellationToken).ConfigureAwait(false);

    /// <summary>Whether nodes cannot pull an image because a part of it is gone, as after a restore on new servers.</summary>
    public bool IsIncomplete(StoredImage image) => image.Blobs.Any(blob => Missing.Contains(blob.Digest) && Find(blob.Digest) is null);

    /// <summary>All parts that this server has.</summary>
    public IEnumerable<(string Digest, FileInfo File)> Blobs() => FilesIn(BlobsFolder).Select(file => (DigestOf(file), file));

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
    /// <exception cref="ImageException">The disk is full, or the namespace has reached a limit.</exception>
    public Upload StartUpload(string ofNamespace, ImageState images)
    {
        lock (_starting)
        {
            ThrowIfExceeded(ofNamespace, images, usage => usage with { Uploads = usage.Uploads + 1 });
            return CreateUpload(ofNamespace);
        }
    }

    /// <summary>How many bytes of an upload are there.</summary>
    /// <exception cref="ImageException">There is no such upload.</exception>
    public long LengthOf(Upload upload) => new FileInfo(PathOf(upload)) is { Exists: true } file ? file.Length : throw Unknown(upload);

    /// <summary>Adds bytes to an upload. What arrived before a broken connection stays, so that the upload can continue.</summary>
    /// <param name="start">Where the bytes begin; null: at the end.</param>
    /// <param name="expected">How many bytes will come; null: it is not known.</param>
    /// <param name="images">The images that count towards the limit of its namespace; null: the limit does not apply.</param>
    /// <returns>The length of the upload from now on.</returns>
    /// <exception cref="ImageException">The upload is unknown, too large, or continues elsewhere, or the disk is full.</exception>
    public async Task<long> AppendAsync(Upload upload, Stream bytes, long? start, long? expected, ImageState? images, CancellationToken cancellationToken)
    {
        await using var file = Open(upload);
        if (start is { } from && from != file.Length)
            throw new ImageException(ImageProblem.WrongRange, $"The upload has {file.Length} bytes, so the next part cannot begin at {from}");
        file.Seek(0, SeekOrigin.End);
        var buffer = new byte[BufferSize];
        var measureAt = file.Length + MeasureEvery;
        try
        {
            Measure(expected ?? 0);
            while (await bytes.ReadAsync(buffer, cancellationToken).ConfigureAwait(false) is var read and > 0)
            {
                if (file.Length + read > options.MaxImageBytes)
                    throw new ImageException(ImageProblem.TooLarge, $"A layer is larger than {options.MaxImageBytes >> 20} MiB, the limit for an image");
                await file.WriteAsync(buffer.AsMemory(0, read), cancellationToken).ConfigureAwait(false);
                if (file.Length < measureAt)
                    continue;
                Measure(0);
                measureAt = file.Length + MeasureEvery;
            }

            Measure(0);
        }
        catch (ImageException)
        {
            // It cannot continue, and its space is needed.
            File.Delete(PathOf(upload));
            throw;
        }

        return file.Length;

        void Measure(long coming)
        {
            file.Flush();
            ThrowIfFull(coming);
            if (images is not null)
                ThrowIfExceeded(upload.Namespace, images, usage => usage with { LooseBytes = usage.LooseBytes + coming });
        }
    }

    /// <summary>Ends an upload: its bytes become a part of images.</summary>
    /// <exception cref="ImageException">The upload is unknown, or has another digest and is deleted.</exception>
    public async Task FinishAsync(Upload upload, string digest, CancellationToken cancellationToken)
    {
        await using (var file = Open(upload))
        {
            var found = await ImageDigest.OfAsync(file, cancellationToken).ConfigureAwait(false);
            if (found != digest)
            {
                File.Delete(PathOf(upload));
                throw new ImageException(ImageProblem.WrongDigest, $"The upload has the digest {found}, not {digest}");
            }

            file.Flush(flushToDisk: true);
        }

        KeepRecent(upload.Namespace, digest);
        var path = PathOf(digest);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        AtomicFile.Move(PathOf(upload), path);
        _checks.Accept(path);
    }

    /// <summary>Stores a whole part that the limits have admitted already, such as a manifest or the copy from another server.</summary>
    /// <exception cref="ImageException">It has another digest, or the disk is full.</exception>
    public async Task AddAsync(string ofNamespace, string digest, Stream bytes, CancellationToken cancellationToken)
    {
        var upload = CreateUpload(ofNamespace);
        try
        {
            await AppendAsync(upload, bytes, null, null, null, cancellationToken).ConfigureAwait(false);
            await FinishAsync(upload, digest, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            File.Delete(PathOf(upload));
        }
    }

    /// <exception cref="ImageException">There is no such upload.</exception>
    public void CancelUpload(Upload upload)
    {
        _ = LengthOf(upload);
        File.Delete(PathOf(upload));
    }

    /// <summary>Refuses a change that takes a namespace beyond a limit. Uploads that have paused make room first.</summary>
    /// <exception cref="ImageException">A limit is exceeded.</exception>
    public void ThrowIfExceeded(string ofNamespace, ImageState images, Func<NamespaceUsage, NamespaceUsage> change)
    {
        if (FindExcess() is null)
            return;
        RemoveUploads(Path.Combine(Uploads, ofNamespace), ShortUploadPause);
        if (FindExcess() is { } excess)
            throw excess;

        ImageException? FindExcess() => change(MeasureUsage(ofNamespace, images)).FindExcess(ofNamespace, options.MaxNamespaceBytes);
    }

    /// <summary>The namespaces that have uploads, or parts that are kept without an image.</summary>
    public IEnumerable<string> Namespaces() => ((string[])[Uploads, Recent]).Where(Directory.Exists)
        .SelectMany(folder => new DirectoryInfo(folder).GetDirectories()).Select(folder => folder.Name).Distinct();

    /// <summary>Deletes what was uploaded to a namespace, unless an image or another namespace needs it.</summary>
    /// <inheritdoc cref="RemoveUnused" path="/param"/>
    public void RemoveNamespace(string name, IReadOnlySet<string> needed)
    {
        var own = FilesIn(Path.Combine(Recent, name)).Select(DigestOf).ToList();
        foreach (var folder in ((string[])[Path.Combine(Uploads, name), Path.Combine(Recent, name)]).Where(Directory.Exists))
            Directory.Delete(folder, recursive: true);
        foreach (var digest in own.Except(needed).Except(FilesIn(Recent).Select(DigestOf)))
            Find(digest)?.Delete();
    }

    /// <summary>Deletes abandoned uploads, and files that no image has needed for a day.</summary>
    /// <param name="needed">The digests of all parts of the region's images.</param>
    public void RemoveUnused(IReadOnlySet<string> needed)
    {
        var end = (time.GetUtcNow() - KeptWithoutImage).UtcDateTime;
        RemoveUploads(Uploads, UploadPause);
        var recent = new HashSet<string>();
        foreach (var mark in FilesIn(Recent))
        {
            if (mark.LastWriteTimeUtc < end)
                mark.Delete();
            else
                recent.Add(mark.Name);
        }

        // Only the leader looks at the bucket, and this server may lead again.
        UnusedInBucket.Forget(needed);
        var unused = Blobs().Where(blob => RegionImage.IsDigest(blob.Digest) && !needed.Contains(blob.Digest)).ToList();
        var expired = UnusedOnDisk.FindExpired(unused.Select(blob => blob.Digest).ToHashSet());
        foreach (var (_, file) in unused.Where(blob => expired.Contains(blob.Digest) && !recent.Contains(blob.File.Name)))
            file.Delete();
    }

    private void RemoveUploads(string folder, TimeSpan pause)
    {
        foreach (var upload in FilesIn(folder).Where(file => file.LastWriteTimeUtc < (time.GetUtcNow() - pause).UtcDateTime))
            upload.Delete();
    }

    private Upload CreateUpload(string ofNamespace)
    {
        ThrowIfFull(0);
        var upload = new Upload(ofNamespace, Guid.NewGuid().ToString("N"));
        Directory.CreateDirectory(Path.Combine(Uploads, ofNamespace));
        File.Create(PathOf(upload)).Dispose();
        return upload;
    }

    private NamespaceUsage MeasureUsage(string ofNamespace, ImageState images)
    {
        var parts = images.PartsOf(ofNamespace);
        var loose = FilesIn(Path.Combine(Recent, ofNamespace)).Select(DigestOf).Where(digest => !parts.ContainsKey(digest)).Select(Find).OfType<FileInfo>().ToList();
        var uploads = FilesIn(Path.Combine(Uploads, ofNamespace)).Where(file => file.Exists).ToList();
        return new NamespaceUsage(parts.Values.Sum(), loose.Concat(uploads).Sum(file => file.Length), loose.Count, uploads.Count);
    }

    private static string DigestOf(FileInfo file) => $"sha256:{file.Name}";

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

    private FileStream Open(Upload upload)
    {
        _ = LengthOf(upload);
        try
        {
            return new FileStream(PathOf(upload), FileMode.Open, FileAccess.ReadWrite, FileShare.None, BufferSize, useAsync: false);
        }
        catch (FileNotFoundException)
        {
            throw Unknown(upload);
        }
        catch (IOException)
        {
            throw new ImageException(ImageProblem.WrongRange, "Another request continues this upload");
        }
    }

    private static ImageException Unknown(Upload upload) => new(ImageProblem.UnknownUpload, $"Upload {upload.Id} does not exist anymore. Begin again");

    private string PathOf(Upload upload) =>
        Guid.TryParseExact(upload.Id, "N", out var uuid) ? Path.Combine(Uploads, upload.Namespace, uuid.ToString("N")) : throw Unknown(upload);

    private string PathOf(string digest) => Path.Combine(BlobsFolder, HexOf(digest)[..2], HexOf(digest));

    private string RecentPath(string ofNamespace, string digest) => Path.Combine(Recent, ofNamespace, HexOf(digest));

    internal static string HexOf(string digest) =>
        RegionImage.IsDigest(digest) ? digest["sha256:".Length..] : throw new ArgumentException($"\"{digest}\" is not a digest", nameof(digest));
}
