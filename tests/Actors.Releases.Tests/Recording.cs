using System.Runtime.CompilerServices;
using Actors.Testing;

namespace Actors.Releases.Tests;

/// <summary>What was recorded of the last release. With <c>ACTORS_RECORD=1</c> the tests write it anew, from the <c>pbm.dll</c> in <c>ACTORS_PBM</c>.</summary>
internal static class Recording
{
    /// <summary>The commit of the last release.</summary>
    public const string Release = "29e8d244";

    public static bool IsWritten => Environment.GetEnvironmentVariable("ACTORS_RECORD") == "1";

    /// <summary>The <c>pbm.dll</c> to load into this process. That of a package needs its own runtime.</summary>
    public static string Program => IsWritten ? PbmProcess.Program : Path.Combine(AppContext.BaseDirectory, "pbm.dll");

    public static string[] Read(string name) => File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Recorded", name));

    public static void Write(string name, IEnumerable<string> lines, [CallerFilePath] string caller = "")
    {
        foreach (var folder in (string[])[Path.GetDirectoryName(caller)!, AppContext.BaseDirectory])
        {
            Directory.CreateDirectory(Path.Combine(folder, "Recorded"));
            File.WriteAllText(Path.Combine(folder, "Recorded", name), string.Concat(lines.Select(line => line + "\n")));
        }
    }
}
