using System.Text.Json.Nodes;

namespace Actors.Deploy.Images;

/// <summary>A container image on this machine.</summary>
/// <param name="Configuration">The image's configuration, as the OCI image specification describes it.</param>
/// <param name="Layers">The layers, lowest first: one for each <c>rootfs.diff_ids</c> of the configuration.</param>
public sealed record LocalImage(JsonObject Configuration, IReadOnlyList<LocalLayer> Layers)
{
    /// <summary>TCP ports on which the image says that it listens.</summary>
    public IReadOnlyList<int> ExposedPorts =>
    [
        .. (Configuration["config"]?["ExposedPorts"] as JsonObject ?? []).Select(port => port.Key.Split('/'))
            .Where(port => port.Length == 1 || port[1] == "tcp")
            .Select(port => int.TryParse(port[0], out var number) ? number : 0).Where(port => port > 0).Order(),
    ];

    /// <summary>The paths of its <c>VOLUME</c> instructions.</summary>
    public IReadOnlyList<string> Volumes => [.. (Configuration["config"]?["Volumes"] as JsonObject ?? []).Select(volume => volume.Key)];

    /// <summary>What nodes must have to run it, such as <c>amd64</c>.</summary>
    public string Architecture => (string?)Configuration["architecture"] ?? "";
}
