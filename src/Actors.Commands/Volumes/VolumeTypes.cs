using Actors.Commands.CommandLine;

namespace Actors.Commands.Volumes;

internal static class VolumeTypes
{
    public const string Host = "host";
    public const string Csi = "csi";

    public static Flag Flag { get; } = Flag.Text("type", "type", $"Volume type: \"{Host}\" or \"{Csi}\".");

    /// <summary>The type that was asked for, or null for none.</summary>
    /// <exception cref="UsageException">There is no such type.</exception>
    public static string? Of(Invocation invocation)
    {
        var type = invocation.Flags.Text("type");
        return type is null or Host or Csi ? type : throw new UsageException($"-type: found \"{type}\", expected \"{Host}\" or \"{Csi}\"");
    }
}
