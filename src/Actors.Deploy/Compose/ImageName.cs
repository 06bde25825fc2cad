using Actors.Contracts.Images;

namespace Actors.Deploy.Compose;

internal sealed record ImageName(string Repository, string Tag)
{
    public static ImageName Of(string image)
    {
        var name = ImageReference.Parse(image.Split('@')[0]);
        return new ImageName(name.Repository, name.Tag);
    }
}
