using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Compose;
using Actors.JobSpec;
using Actors.Testing;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The context and the secrets of a Dockerfile's build.</summary>
public sealed class DockerfileSourceSpecs : IDisposable
{
    private readonly TemporaryFolder _folder = new("pbm-dockerfile-");

    public DockerfileSourceSpecs()
    {
        Directory.CreateDirectory(_folder.At("shop", "src", "Web"));
        foreach (var file in (string[])["outside.txt", "shop/Shop.sln", "shop/src/Web/Web.csproj"])
            File.WriteAllText(_folder.At(file), "");
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("COPY [\"src/Web/Web.csproj\", \"src/Web/\"]\nCOPY . .\nCOPY --from=build /app/publish .", "shop")]
    [InlineData("copy --chown=app \\\n  Web/Web.csproj /src/", "shop/src")]
    [InlineData("COPY Web.csproj *.props $FILE ./\nADD https://example.com/a /a\nCOPY <<EOF /b\nEOF", "shop/src/Web")]
    [InlineData("COPY . .", "shop/src/Web")]
    [InlineData("COPY outside.txt .", "shop/src/Web")]
    public void The_context_is_the_nearest_folder_of_the_solution_that_has_what_is_copied(string dockerfile, string context) =>
        Assert.Equal(_folder.At(context), Source(dockerfile, "").Context);

    [Fact]
    public void Settings_name_the_context_and_the_secrets()
    {
        var source = Source("COPY . .", """
            build {
              context = "../.."
              secret "feed" { env = "FEED_TOKEN" }
              secret "config" { file = "nuget.config" }
            }
            """);

        Assert.Equal(_folder.At("shop"), source.Context);
        Assert.Equal(new BuildSecret("", "FEED_TOKEN"), source.Secrets["feed"]);
        Assert.Equal(new BuildSecret(_folder.At("shop", "src", "Web", "nuget.config"), ""), source.Secrets["config"]);
        Assert.Throws<DeployException>(() => Source("", "build { context = \"nowhere\" }"));
        Assert.Null(DeployFile.Parse("build {\n  secret \"feed\" {}\n}", DeployFile.Name).Settings);
    }

    [Fact]
    public void Secrets_of_a_build_in_a_compose_file_do_not_get_into_the_job()
    {
        File.WriteAllText(_folder.At("Dockerfile"), "");
        File.WriteAllText(_folder.At(".env"), "FEED_TOKEN=s3cr3t");
        File.WriteAllText(_folder.At("compose.yaml"), """
            services:
              web:
                build: { context: ., secrets: [feed, { source: config, target: nuget }] }
            secrets:
              feed: { environment: FEED_TOKEN }
              config: { file: ./outside.txt }
            """);

        var file = ComposeFile.Read(_folder.At("compose.yaml"), File.ReadAllText, _ => null);
        var result = ComposeJob.Create(file, new ComposeTarget("shop", "default", "docker"));

        Assert.Empty(result.Problems);
        Assert.Equal(new BuildSecret(_folder.At("outside.txt"), ""), result.Builds["web"].Secrets["nuget"]);
        Assert.Equal("s3cr3t", result.Builds["web"].SecretVariables["FEED_TOKEN"]);
        Assert.DoesNotContain("s3cr3t", JobHcl.Write(result.Job), StringComparison.Ordinal);
    }

    private DockerfileSource Source(string dockerfile, string settings)
    {
        var root = _folder.At("shop", "src", "Web");
        File.WriteAllText(Path.Combine(root, "Dockerfile"), dockerfile);
        return DockerfileSource.Of(Path.Combine(root, "Dockerfile"), root, DeployFile.Parse(settings, DeployFile.Name).Settings!.Build);
    }
}
