using Actors.Testing.Tiers;

namespace Actors.Testing;

/// <summary>The paths of what <c>tests/run</c> builds for the tests.</summary>
public static class Builds
{
    /// <summary>The Debian package of this checkout.</summary>
    public static string Package => Find("ACTORS_DEB");

    /// <summary>The native <c>pbm</c> of <see cref="Package"/>.</summary>
    public static string NativeProgram => Path.Combine(Path.GetDirectoryName(Find("ACTORS_PBM"))!, "pbm-native");

    /// <summary>The Debian package of the last release.</summary>
    public static string ReleasedPackage => Find("ACTORS_RELEASED_DEB");

    /// <summary>The <c>pbm.dll</c> of the last release.</summary>
    public static string ReleasedProgram => Find("ACTORS_RELEASED_PBM");

    /// <summary>The root folder of the repository.</summary>
    public static string FindCheckout()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Combine(folder.FullName, "Actors.sln")))
                return folder.FullName;
        }

        throw new InvalidOperationException($"{AppContext.BaseDirectory} is in no checkout of Actors.");
    }

    private static string Find(string variable)
    {
        Tier.Require(Need.Builds);
        return Environment.GetEnvironmentVariable(variable) is { } path && File.Exists(path)
            ? path
            : throw new InvalidOperationException($"{variable} names no file. Start the test with tests/run -system or -long, which build it.");
    }
}
