using Actors.Contracts.Images;

namespace Actors.Deploy.Jobs;

/// <summary>How job files refer to the region's image store. Nodes replace the address by that of their agent.</summary>
public static class StoreAddress
{
    /// <summary>What a container engine pulls.</summary>
    public static string OfImage(string repository, string tag, string digest) => $"{RegionImage.Host}/{repository}:{tag}@{digest}";

    /// <summary>What a node downloads and unpacks.</summary>
    public static string OfLayer(string repository, string digest) => $"http://{RegionImage.Host}/v2/{repository}/blobs/{digest}?archive=tar.gz";

    /// <summary>What a node downloads and leaves packed.</summary>
    public static string OfArchive(string repository, string digest) => $"http://{RegionImage.Host}/v2/{repository}/blobs/{digest}?archive=false";

    /// <summary>Whether an artifact comes from the store.</summary>
    public static bool IsLayer(string source) => RegionImage.ParseBlob(source) is not null;
}
