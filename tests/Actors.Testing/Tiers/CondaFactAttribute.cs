using Xunit;

namespace Actors.Testing.Tiers;

/// <summary>A test of a program that only conda-forge has. It is skipped where the program is missing, which counts as a failure in CI.</summary>
public sealed class CondaFactAttribute : FactAttribute
{
    public CondaFactAttribute(string program)
    {
        if (RequiredPrograms.FindMissing((program, "")) is not null)
            Skip = $"Missing: {program}. With micromamba in the PATH, tests/run -system installs it.";
    }
}
