namespace Actors.Testing.Tiers;

/// <summary>What a test may need beside Debian, git and the .NET SDK.</summary>
public enum Need
{
    /// <summary>Root with its capabilities, for namespaces, mounts, control groups and other users.</summary>
    Root,

    /// <summary>Docker or Podman.</summary>
    Engine,

    /// <summary>Programs that <c>tests/scripts/programs.sh</c> installs, such as PostgreSQL, restic, Chromium or Nomad.</summary>
    Programs,

    /// <summary>What <c>tests/scripts/builds.sh</c> builds: the packages, and the last release.</summary>
    Builds,

    /// <summary>More time than the ten minutes of <c>tests/run</c> leave.</summary>
    Time,

    /// <summary>More time than every change can wait. Only <c>tests/run -long</c> runs the test.</summary>
    Night,
}
