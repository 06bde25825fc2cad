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

    /// <summary>The namespace has too many open uploads.</summary>
    TooManyUploads,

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
