using System.Net.Http.Headers;
using Actors.ObjectStore;

namespace Actors.Server.Backups.Repositories;

/// <summary>Bytes of a file. The stream may continue after them.</summary>
internal sealed record FilePart(Stream Content, long Length);

/// <summary>The files of restic's repositories in the region's target. A file never changes once it is stored.</summary>
internal interface IRepositoryStore
{
    /// <summary>Whether every place that may have files can be reached. Only then may files be deleted.</summary>
    bool IsComplete => true;

    /// <param name="folder">Ends with a slash.</param>
    Task<IReadOnlyList<(string Name, long Bytes)>> ListAsync(string folder, CancellationToken cancellationToken);

    /// <returns>Null: there is no such file.</returns>
    Task<FilePart?> OpenAsync(string name, RangeItemHeaderValue? range, CancellationToken cancellationToken);

    /// <summary>Returns when the file is durable.</summary>
    Task SaveAsync(string name, Stream content, CancellationToken cancellationToken);

    Task DeleteAsync(string name, CancellationToken cancellationToken);

    /// <summary>Gives each place the files that it has missed, or that are damaged there.</summary>
    Task RepairAsync(string folder, CancellationToken cancellationToken) => Task.CompletedTask;
}

/// <param name="spool">Where a file waits until its hash is known, which the bucket needs first.</param>
internal sealed class BucketStore(S3Bucket bucket, DirectoryStore spool) : IRepositoryStore
{
    public Task<IReadOnlyList<(string Name, long Bytes)>> ListAsync(string folder, CancellationToken cancellationToken) =>
        bucket.ListAsync(folder, cancellationToken);

    public async Task<FilePart?> OpenAsync(string name, RangeItemHeaderValue? range, CancellationToken cancellationToken)
    {
        var wanted = range is null ? null : new RangeHeaderValue(range.From, range.To);
        if (await bucket.GetAsync(name, cancellationToken, wanted).ConfigureAwait(false) is not { } found) return null;
        if (found.Length is { } length) return new FilePart(found.Content, length);
        await found.Content.DisposeAsync().ConfigureAwait(false);
        throw new IOException($"The bucket does not tell the size of {name}");
    }

    public Task SaveAsync(string name, Stream content, CancellationToken cancellationToken) =>
        spool.ReceiveAsync(name, content, (file, sha256) => bucket.PutAsync(name, file, sha256, cancellationToken), cancellationToken);

    public Task DeleteAsync(string name, CancellationToken cancellationToken) => bucket.DeleteAsync(name, cancellationToken);
}
