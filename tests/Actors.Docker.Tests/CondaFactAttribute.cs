using Actors.Testing;
using Xunit;

namespace Actors.Docker.Tests;

/// <summary>A test that needs a program that Debian has no package of.</summary>
internal sealed class CondaFactAttribute : FactAttribute
{
    public CondaFactAttribute(string program, string package)
    {
        if (RequiredPrograms.FindMissing((program, "")) is not null)
            Skip = $"Missing: {program}. To install: micromamba create -p DIR -c conda-forge {package}, with DIR/bin in PATH";
    }
}
