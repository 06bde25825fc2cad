using System.Runtime.CompilerServices;

namespace Actors.Testing.Tiers;

public static class Tier
{
    /// <summary>True in the tier of the tests that declare no need. <c>tests/sdk.runsettings</c> sets the variable.</summary>
    private static bool HasOnlySdk => Environment.GetEnvironmentVariable("ACTORS_TIER") == "sdk";

    /// <summary>Refuses a test without a declaration. Fixtures call it, so that such a test also fails on a machine that has everything.</summary>
    public static void Require(Need need, [CallerFilePath] string fixture = "")
    {
        if (!HasOnlySdk) return;
        throw new InvalidOperationException(
            $"{Path.GetFileNameWithoutExtension(fixture)} needs more than the SDK. Add [Needs(Need.{need})] to the test or its class, "
            + "so that it runs with tests/run -system.");
    }
}
