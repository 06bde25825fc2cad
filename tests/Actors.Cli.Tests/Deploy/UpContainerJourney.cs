using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Deploy;

/// <summary><c>pbm up</c> with a Docker engine: images of the .NET SDK and of a Dockerfile, with a base image that the region stores.</summary>
[Collection(BaseImage.Collection)]
[Needs(Need.Root, Need.Engine, Need.Programs)]
public sealed class UpContainerJourney(BaseImage dotnet)
{
    [Fact]
    [Needs(Need.Night)]
    public async Task Images_of_the_SDK_and_of_a_Dockerfile_run_without_a_registry()
    {
        using var folder = new TemporaryFolder("pbm-up-");
        var source = SampleSolution.CopyTo(folder.At("source"));
        var agent = dotnet.Agent;
        try
        {
            var first = await SampleSolution.UpAsync(agent, source, dotnet.Name);
            Assert.Equal("Hello from Notes\n", await SampleSolution.ReadAsync(first));
            Assert.Contains("localhost:4646/default/notes-web:latest@sha256:", (await agent.PbmAsync("status", "notes")).Output, StringComparison.Ordinal);

            // Another folder has other paths and times, and the same image.
            var again = await SampleSolution.UpAsync(agent, SampleSolution.CopyTo(folder.At("elsewhere")), dotnet.Name);
            Assert.Contains("web: unchanged", again, StringComparison.Ordinal);

            await BaseImage.RunAsync("dotnet", "publish", Path.Combine(source, "Notes.Web"), "-o", folder.At("page", "app"), "-maxCpuCount:1");
            await File.WriteAllTextAsync(folder.At("page", "Dockerfile"), $"""
                FROM {dotnet.Name}
                COPY app /app
                WORKDIR /app
                ENV ASPNETCORE_HTTP_PORTS=8080
                EXPOSE 8080
                ENTRYPOINT ["dotnet", "Notes.Web.dll"]
                """);
            Assert.Equal("Hello from Notes\n", await SampleSolution.ReadAsync(await SampleSolution.UpAsync(agent, folder.At("page"), null)));
        }
        finally
        {
            await agent.PbmAsync("stop", "-yes", "page");
            await agent.StopJobAsync("notes");
        }
    }
}
