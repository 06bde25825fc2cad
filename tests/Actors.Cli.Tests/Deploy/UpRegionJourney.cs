using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Deploy;

/// <summary><c>pbm up</c> on three machines that were set up as README says, each with a container engine.</summary>
[Collection(BaseImage.Collection)]
[Needs(Need.Root, Need.Engine, Need.Programs, Need.Night)]
public sealed class UpRegionJourney(BaseImage dotnet, ContainerRegion region) : IClassFixture<ContainerRegion>
{
    [Fact]
    public async Task Services_become_healthy_on_several_machines_of_an_encrypted_region()
    {
        using var folder = new TemporaryFolder("pbm-source-");
        var user = CheapBuilds.With([.. region.User, new("ContainerBaseImage", dotnet.Name)]);
        var source = SampleSolution.CopyTo(folder.At("source"));
        var (exitCode, output) = await PbmProcess.RunAsync(["up", "-yes", source], user, TimeSpan.FromMinutes(10));
        Assert.True(exitCode == 0, output);
        Assert.Contains("Notes.Tests is a test project", output, StringComparison.Ordinal);
        Assert.Matches(@"web +2 of 2 healthy on node-\d, node-\d", output);
        Assert.Contains("worker  1 of 1 healthy", output, StringComparison.Ordinal);
        Assert.Equal("Hello from Notes\n", await SampleSolution.ReadAsync(output));
    }
}
