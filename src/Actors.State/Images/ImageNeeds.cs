using Actors.Contracts.Images;
using Actors.Contracts.Jobs;

namespace Actors.State.Images;

/// <summary>What needs the images of a region: the stored versions of jobs, and versions that allocations run or that may still be placed.</summary>
public sealed class ImageNeeds
{
    private readonly ImageState _images;
    private readonly Dictionary<string, List<JobVersionId>> _byImage = [];
    private readonly Dictionary<(string Repository, string Digest), List<JobVersionId>> _byBlob = [];

    /// <summary>By names with references, which only nodes can fill in.</summary>
    private readonly Dictionary<string, List<JobVersionId>> _byOpenName = [];

    private readonly Dictionary<string, List<JobVersionId>> _openByRepository = [];

    private ImageNeeds(ImageState images) => _images = images;

    /// <summary>Reads all jobs of a region.</summary>
    public static ImageNeeds Of(RegionState state)
    {
        var needs = new ImageNeeds(state.Operator.Images);
        foreach (var (id, entry) in state.JobTable)
        {
            var stored = entry.State is { Purged: false } job ? job.Versions : [];
            foreach (var version in stored.Concat(entry.Versions.Select(used => used.Job)))
                needs.Add(new JobVersionId(id, version.Version), version);
        }

        return needs;
    }

    /// <summary>Whether anything needs an image.</summary>
    public bool Needs(StoredImage image) => VersionsWith(image).Any();

    /// <summary>The versions of jobs that need an image, or one of its blobs.</summary>
    public IEnumerable<JobVersionId> VersionsWith(StoredImage image)
    {
        var repository = $"{image.Namespace}/{image.Name}";
        var fetching = image.Blobs.SelectMany(blob => _byBlob.GetValueOrDefault((repository, blob.Digest)) ?? []);
        return (_byImage.GetValueOrDefault(ImageState.KeyOf(image)) ?? []).Concat(fetching).Concat(FindOpen(repository)).Distinct();
    }

    private List<JobVersionId> FindOpen(string repository)
    {
        if (!_openByRepository.TryGetValue(repository, out var versions))
            _openByRepository[repository] = versions = [.. _byOpenName.Where(open => ImageUse.IsPossible(open.Key, repository)).SelectMany(open => open.Value)];
        return versions;
    }

    private void Add(JobVersionId id, Job job)
    {
        foreach (var name in ImageUse.ImagesOf(job))
        {
            if (RegionImage.Parse(name) is not { } named)
                Add(_byOpenName, name, id);
            else if (_images.Find(named.Repository, named.Digest.Length > 0 ? named.Digest : named.Tag) is { } image)
                Add(_byImage, ImageState.KeyOf(image), id);
        }

        foreach (var blob in ImageUse.BlobsOf(job))
            Add(_byBlob, blob, id);
    }

    private static void Add<TKey>(Dictionary<TKey, List<JobVersionId>> index, TKey key, JobVersionId id) where TKey : notnull
    {
        if (!index.TryGetValue(key, out var versions))
            index[key] = versions = [];
        versions.Add(id);
    }
}

/// <summary>A version of a job.</summary>
public readonly record struct JobVersionId(JobId Job, ulong Version);
