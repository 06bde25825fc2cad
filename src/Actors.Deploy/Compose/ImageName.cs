using Actors.Contracts.Images;

namespace Actors.Deploy.Compose;

internal sealed record ImageName(string Repository, string Tag)
{
    public static ImageName Of(string image)
    {
        var name = ImageReference.Parse(image.Split('@')[0]);
        return new ImageName(name.Repository, name.Tag);
    }

    /// <summary>Whether a running job has the wanted image. The region may have pinned its tag to a digest.</summary>
    public static bool IsDeployedAs(string? wanted, string? deployed) => deployed == wanted || deployed?.Split('@')[0] == wanted;
}
