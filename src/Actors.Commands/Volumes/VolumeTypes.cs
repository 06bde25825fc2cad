using Actors.Commands.CommandLine;

namespace Actors.Commands.Volumes;

/// <summary>The types of volumes that commands may be told of.</summary>
internal static class VolumeTypes
{
    private const string Host = "host";

    public static Flag Flag { get; } = Flag.Text("type", "type", $"Volume type. Only \"{Host}\" is supported.");

    /// <summary>Says so when another type is asked for.</summary>
    /// <exception cref="UsageException">It is.</exception>
    public static void Check(Invocation invocation)
    {
        if (invocation.Flags.Text("type") is not (null or Host) and var found)
            throw new UsageException($"-type: found \"{found}\", expected \"{Host}\": there are no volumes of other types");
    }
}
