namespace Actors.Server.Images;

/// <summary>What a namespace occupies on a server.</summary>
/// <param name="ImageBytes">The parts of its images, each once.</param>
/// <param name="LooseBytes">Its open uploads, and the parts that no image has yet.</param>
/// <param name="LooseParts">The number of those parts.</param>
/// <param name="Uploads">The number of its open uploads.</param>
public readonly record struct NamespaceUsage(long ImageBytes, long LooseBytes, int LooseParts, int Uploads)
{
    private const int MaxUploads = 256;

    private const int MaxLooseParts = 10_000;

    private const string Expiry = "Layers without an image are deleted after a day";

    /// <summary>Why the namespace may not have so much; null: it may.</summary>
    public ImageException? FindExcess(string name, long maxBytes)
    {
        if (ImageBytes + LooseBytes > maxBytes)
        {
            return new ImageException(
                ImageProblem.TooLarge,
                $"Namespace {name} would have {ImageBytes >> 20} MiB of images, and {LooseBytes >> 20} MiB of layers without an image. The limit is {maxBytes >> 20} MiB. "
                + $"{Expiry}. To allow more, raise server.images.max-namespace-size-mb");
        }

        if (LooseParts > MaxLooseParts)
            return new ImageException(ImageProblem.TooLarge, $"Namespace {name} has more than {MaxLooseParts} layers without an image. {Expiry}");
        return Uploads > MaxUploads
            ? new ImageException(ImageProblem.TooManyUploads, $"Namespace {name} has {MaxUploads} open uploads, which is the limit. Try again in some minutes")
            : null;
    }
}
