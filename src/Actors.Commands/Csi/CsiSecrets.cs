using Actors.Commands.CommandLine;

namespace Actors.Commands.Csi;

/// <summary>Reads the flag <c>-secret</c>. No message repeats its value.</summary>
internal static class CsiSecrets
{
    public static Flag Flag { get; } = Flag.List("secret", "key=value", "Secret for the storage plugin (CSI). Can be repeated.");

    public static IReadOnlyDictionary<string, string> Read(Invocation invocation)
    {
        if (invocation.Flags.List(Flag.Name).Any(text => text.IndexOf('=', StringComparison.Ordinal) <= 0))
            throw new UsageException("-secret: expected key=value");
        return invocation.Flags.Pairs(Flag.Name);
    }

    /// <summary>For requests that send the secrets in one HTTP header, with commas between them.</summary>
    public static IReadOnlyDictionary<string, string> ReadForHeader(Invocation invocation)
    {
        if (invocation.Flags.List(Flag.Name).Any(text => text.Any(character => character is ',' or < ' ' or > '~')))
            throw new UsageException("-secret: this command takes only printable ASCII characters, and no comma");
        return Read(invocation);
    }
}
