using Actors.Contracts.Jobs;
using Xunit;

namespace Actors.JobSpec.Tests;

public sealed class DataFolderSpecs
{
    [Theory]
    [InlineData("service", "redis:7", "", "", true)]
    [InlineData("service", "postgres:17", "", "", true)]
    [InlineData("service", "nginx", "", "", false)]
    [InlineData("batch", "postgres:17", "", "", false)]
    [InlineData("service", "redis:7", "volumes = [\"local:/data\"]", "", false)]
    [InlineData("service", "redis:7", "", "meta { disposable_paths = \"/data\" }", false)]
    public void A_known_database_without_a_volume_gets_a_warning(string type, string image, string config, string meta, bool warns)
    {
        var job = Parse($$"""
            job "cache" {
              type = "{{type}}"
              task "db" {
                driver = "docker"
                config {
                  image = "{{image}}"
                  {{config}}
                }
                {{meta}}
              }
            }
            """);

        Assert.Equal(warns, JobValidator.Validate(job).Any(found => found.Message.Contains("database without a volume", StringComparison.Ordinal)));
    }

    private static Job Parse(string text) => JobFile.Parse(text).Job!;
}
