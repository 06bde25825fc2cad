using Actors.Contracts.Collections;
using Actors.JobSpec.Decoding;

namespace Actors.JobSpec;

/// <summary>How <c>pbm up</c> builds a Dockerfile.</summary>
/// <param name="Context">The folder from which it copies, relative to the settings file. Default: <c>pbm up</c> finds it.</param>
/// <param name="Secrets">What <c>RUN --mount=type=secret</c> can read, by ID.</param>
public sealed record BuildSettings(string Context, EquatableMap<BuildSecret> Secrets)
{
    internal static BuildSettings Decode(BlockReader b) => new(b.Text("context"), b.ByLabel("secret", "Secrets", DecodeSecret));

    private static BuildSecret DecodeSecret(BlockReader b)
    {
        var secret = new BuildSecret(b.Text("file"), b.Text("env"));
        if (secret.File.Length > 0 == secret.Variable.Length > 0)
            b.Context.Diagnostics.Error(DiagnosticCodes.Required, b.Head, "secret: expected either file or env");
        return secret;
    }
}

/// <summary>Where this machine has a secret of a build. One of the two is "".</summary>
/// <param name="File">The file that has the secret.</param>
/// <param name="Variable">The name of an environment variable.</param>
public sealed record BuildSecret(string File, string Variable);
