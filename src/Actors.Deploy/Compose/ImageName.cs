namespace Actors.Deploy.Compose;

internal sealed record ImageName(string Repository, string Tag)
{
    public static ImageName Of(string image)
    {
        var name = image.Split('@')[0];
        return name.LastIndexOf(':') is var colon && colon > name.LastIndexOf('/') ? new(name[..colon], name[(colon + 1)..]) : new(name, "latest");
    }

    /// <summary>Whether its repository ends with a name such as <c>postgres</c> or <c>mssql/server</c>.</summary>
    public bool Is(string end) => $"/{Repository}".EndsWith($"/{end}", StringComparison.Ordinal);
}
