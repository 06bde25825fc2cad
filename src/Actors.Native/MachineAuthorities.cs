using System.Runtime.InteropServices;

namespace Actors.Native;

/// <summary>
/// The CAs that the machine trusts. .NET parses all of them for the first TLS connection of a process, even if that trusts another CA.
/// That takes several times as long as the rest of a command.
/// </summary>
internal static partial class MachineAuthorities
{
    /// <summary>The commands that connect to nothing but their region.</summary>
    private static readonly string[] OfRegionOnly =
    [
        "status", "why", "doctor", "logs", "top", "exec", "run", "plan", "stop", "validate",
        "job", "node", "alloc", "eval", "deployment", "service", "server", "var", "volume",
        "cluster", "cluster-sharding", "actor", "remote", "log",
    ];

    public static bool MayBeNeeded(string[] args) => !OfRegionOnly.Contains(args.FirstOrDefault());

    /// <summary>This process then trusts none of them.</summary>
    public static void Skip()
    {
        foreach (var variable in (string[])["SSL_CERT_FILE", "SSL_CERT_DIR"])
        {
            // From the first change on, .NET has a copy of the environment, which it gives to the programs that it starts.
            Environment.SetEnvironmentVariable(variable, Environment.GetEnvironmentVariable(variable));
            _ = SetVariable(variable, "/dev/null", overwrite: 1);
        }
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrite);
}
