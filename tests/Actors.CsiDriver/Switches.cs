using Microsoft.Extensions.Configuration;

namespace Actors.CsiDriver;

/// <summary>The command line. The README explains it.</summary>
internal sealed class Switches(IConfiguration flags)
{
    public string Provider { get; } = flags["provider"] ?? throw new InvalidOperationException("--provider is missing");

    public string Node { get; } = flags["node"] ?? Environment.MachineName;

    public int MaxVolumes { get; } = flags.GetValue<int>("max-volumes");

    public string? Zone { get; } = flags["zone"];

    public bool Attaches => Has("controller") && Has("attach");

    public bool Has(string feature) => !(flags["without"] ?? "").Split(',').Contains(feature);

    public void Require(string feature) => Refusal.Unless(Has(feature), StatusCode.Unimplemented, $"this plugin runs without {feature}");
}
