using Actors.Contracts.Images;

namespace Actors.Deploy.Compose;

internal sealed record ImageName(string Repository, string Tag)
{
    public static ImageName Of(string image)
    {
        var name = ImageReference.Parse(image.Split('@')[0]);
        return new ImageName(name.Repository, name.Tag);
    }

    /// <summary>Whether its repository ends with a name such as <c>postgres</c> or <c>mssql/server</c>.</summary>
    public bool Is(string end) => $"/{Repository}".EndsWith($"/{end}", StringComparison.Ordinal);
}
