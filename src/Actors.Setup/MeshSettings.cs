using static Actors.Setup.RemoteShell;

namespace Actors.Setup;

/// <summary>The file that puts a machine into the mesh. It is apart from <c>setup.hocon</c>, which machines that were set up by hand do not have.</summary>
internal static class MeshSettings
{
    public const string File = "mesh.hocon";

    public static string Prepared { get; } = Write("prepare");

    public static string On { get; } = Write("on");

    /// <summary>A change takes effect at the next step <c>start</c>.</summary>
    public static string[] StepsFor(string? text) => text is null ? [] : ["install_mesh", Step("configure", File, Encode(text), "restart")];

    private static string Write(string mode) =>
        $"# \"pbm machine\" replaces this file. Put your own settings into site.hocon.\nactors.client.mesh.mode = {mode}\n";
}
