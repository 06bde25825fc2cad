using System.Runtime.Versioning;
using Actors.Agent;
using Actors.Testing;

namespace Actors.Cli.Tests.Agents;

[UnsupportedOSPlatform("windows")]
public sealed class DataFolderSpecs
{
    [Fact]
    public void Only_the_agent_can_enter_the_folders_with_secrets()
    {
        using var parent = new TemporaryFolder("actors-data-");
        Directory.CreateDirectory(parent.At("data/server"), (UnixFileMode)0b111_101_101);

        using var data = DataFolder.Hold(parent.At("data"));

        foreach (var own in (string[])["server", "client"])
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(Path.Combine(data.Path, own)));
    }
}
