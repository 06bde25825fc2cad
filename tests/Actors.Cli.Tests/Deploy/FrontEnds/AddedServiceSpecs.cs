using Actors.Deploy.Dotnet;

namespace Actors.Cli.Tests.Deploy.FrontEnds;

/// <summary>The job of a solution with a static site or a Dockerfile beside it.</summary>
public sealed class AddedServiceSpecs : TestSource
{
    private const string Database = "service \"db\" { image = \"postgres:17\" }\n";

    private static readonly DotnetProgram WithMigrations = new() { HasMigrations = true, HasHttpClient = true, Version = 10 };

    [Fact]
    public void A_site_keeps_a_browser_at_its_instance_gets_no_connection_string_and_leaves_the_API_as_it_is()
    {
        const string Site = "service \"web\" {\n build = \"ui\"\n address = \"http://shop.test/shop\"\n}";
        var before = Map(Target(Database), Web("api", WithMigrations));

        var job = Map(Target(Database + Site) with { Sites = ["web"] }, Web("api", WithMigrations), Built("web", 8080));

        Assert.Equal(before.TaskGroups, job.TaskGroups.SkipLast(1));
        var site = job.TaskGroups[^1];
        Assert.Equal(("cookie", "/shop", 1), (site.Services[0].Meta["ingress_sticky"], site.Services[0].Meta["ingress_strip"], site.Count));
        Assert.Empty(site.Tasks[0].Templates);
    }

    [Fact]
    public void The_path_that_an_API_does_not_see_is_stripped()
    {
        var job = Map(Target("service \"api\" {\n address = \"http://shop.test/api\"\n strip = \"/api\"\n}"), Web("api"));

        Assert.Equal("/api", job.TaskGroups[0].Services[0].Meta["ingress_strip"]);
    }

    [Fact]
    public void A_solution_with_a_Dockerfile_beside_it_keeps_its_connection_strings_and_migrations()
    {
        var next = Built("web", 3000) with { IsAspNet = false };

        var job = Map(Target(Database + "service \"web\" { build = \"ui\" }"), Web("api", WithMigrations), next);

        Assert.Equal(["api-migrate", "api", "web", "db"], job.TaskGroups.Select(group => group.Name));
        Assert.Contains(job.TaskGroups[1].Tasks[0].Templates, template => template.Data.Contains("ConnectionStrings__db", StringComparison.Ordinal));
    }

    [Fact]
    public void An_environment_has_its_own_variables_for_the_build()
    {
        var file = Target("""
            service "web" {
              build     = "ui"
              build_env = { VITE_LABEL = "live", VITE_NAME = "shop" }
            }
            environment "staging" {
              service "web" { build_env = { VITE_LABEL = "test" } }
            }
            """).Settings;

        var web = file.In(file.Environments["staging"]).Services["web"];

        Assert.Equal(("ui", "test", "shop"), (web.Build, web.BuildEnv["VITE_LABEL"], web.BuildEnv["VITE_NAME"]));
    }
}
