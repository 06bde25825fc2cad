using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The job that <c>pbm up</c> writes for an application.</summary>
public sealed class ServiceJobSpecs : TestSource
{
    [Theory]
    [InlineData("")]
    [InlineData("service \"web\" { health = \"/health\" }")]
    [InlineData("service \"web\" {\n address = \"https://shop.example.com\"\n count = 3\n secrets = [\"ConnectionStrings__Shop\"]\n env { A = \"${NOMAD_ALLOC_ID}\" }\n}")]
    public void It_is_a_valid_job_file_that_reads_back_as_the_same_job(string text)
    {
        foreach (var driver in (string[])["docker", "exec"])
            Assert.Equal(2, Map(Target(text, driver) with { Architecture = "amd64" }, Web(), Worker()).TaskGroups.Count);
    }

    [Fact]
    public void The_redirect_belongs_to_its_address_and_the_drain_time_to_the_service()
    {
        var settings = Settings("""
            service "web" {
              address  = "https://shop.test"
              redirect = "www"
              drain    = "2m"
            }
            environment "staging" {
              service "web" { address = "https://staging.test" }
            }
            """);

        Assert.Equal("ingress=https://shop.test ingress_drain=2m0s ingress_forwarded_for=visitor ingress_redirect=www", MetaOf(settings));
        Assert.Equal("ingress=https://staging.test ingress_drain=2m0s ingress_forwarded_for=visitor", MetaOf(settings.In(settings.Environments["staging"])));

        string MetaOf(DeploySettings settings) => string.Join(' ', Map(Target() with { Settings = settings }, Web())
            .TaskGroups[0].Services[0].Meta.Select(pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Settings_of_the_environment_win()
    {
        var settings = Settings("""
            service "web" {
              count = 2
              env {
                A = "1"
                B = "2"
              }
            }
            environment "production" {
              namespace = "prod"
              service "web" {
                count = 5
                env { B = "3" }
              }
            }
            """);
        var web = settings.In(settings.Environments["production"]).Services["web"];
        Assert.Equal((5, "1", "3"), (web.Count, web.Env["A"], web.Env["B"]));
        Assert.Equal("prod", settings.In(settings.Environments["production"]).Namespace);
    }

    [Theory]
    [InlineData("service \"web\" { cout = 2 }", "cout")]
    [InlineData("service \"web\" { count = -1 }", "expected at least 0, found -1")]
    [InlineData("service \"web\" { health = \"health\" }", "expected a path such as /health")]
    [InlineData("environment \"x\" {", "deploy.hcl")]
    public void A_mistake_in_the_settings_is_named(string text, string part)
    {
        var read = DeployFile.Parse(text, "deploy.hcl");
        Assert.Null(read.Settings);
        Assert.Contains(read.Diagnostics, diagnostic => diagnostic.Render(text, false).Contains(part, StringComparison.Ordinal));
    }

    private static DeploySettings Settings(string text)
    {
        var read = DeployFile.Parse(text, "deploy.hcl");
        Assert.Empty(read.Diagnostics);
        return read.Settings!;
    }
}
