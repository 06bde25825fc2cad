using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.Json.Nodes;
using Actors.Deploy.Building;
using Actors.Deploy.Deploying;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;
using Actors.Deploy.Model;
using Actors.Deploy.Source;
using Microsoft.Extensions.Hosting;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Ports and migrations that a program needs and does not declare. A version that runs without them gets a note instead.</summary>
public sealed class DetectedDefaultSpecs : TestSource
{
    private const string Database = "service \"db\" { image = \"postgres:17\" }";

    private static readonly DotnetProgram InDevelopment =
        new() { HasMigrations = true, MigratesItself = true, MigratesOnlyInDevelopment = true, Version = 10 };

    [Theory]
    [InlineData("ASPNETCORE_HTTP_PORTS=8080", 8080)]
    [InlineData("ASPNETCORE_HTTP_PORTS=8080 ASPNETCORE_URLS=https://+:5001;http://+:5000", 5000)]
    [InlineData("ASPNETCORE_URLS=http://*", 80)]
    [InlineData("ASPNETCORE_HTTP_PORTS=8080 ASPNETCORE_URLS=http://localhost:5000", null)]
    [InlineData("PATH=/bin", null)]
    public void A_Dockerfile_without_EXPOSE_gets_the_port_of_its_variables_or_a_note(string variables, int? port)
    {
        Assert.Equal(port, SourceChoice.WithWebPort(Unexposed(variables), "FROM aspnet", Target(), Report).Port);
        Assert.Equal(port is null ? 1 : 0, Report.Notes.Count());
    }

    [Fact]
    public void A_version_that_runs_without_a_port_is_not_restarted()
    {
        var target = Target() with { Running = Map(Target(), Worker("web")) };

        Assert.Null(SourceChoice.WithWebPort(Unexposed("ASPNETCORE_HTTP_PORTS=5000"), "FROM aspnet", target, Report).Port);
        Assert.EndsWith("port = 5000", Assert.Single(Report.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void A_program_that_migrates_only_in_Development_gets_our_migrations()
    {
        var first = Map(Target(Database), Web(dotnet: InDevelopment));

        Assert.Contains(first.TaskGroups, group => group.Name == "web-migrate");
        Assert.Equal(first, Map(Target(Database) with { Running = first }, Web(dotnet: InDevelopment)));
        Assert.Empty(Report.Notes);
    }

    [Theory]
    [InlineData("docker")]
    [InlineData("exec")]
    public void Another_migration_hook_alone_changes_nothing(string driver)
    {
        var first = Map(Target(Database, driver), Web(dotnet: InDevelopment));
        var model = Read(Target(Database, driver) with { Running = first }, Web(dotnet: InDevelopment));

        Assert.Equal(first, AppMapper.ToJob(model with { MigrationHook = Built("newer", null).Image }, Report));
    }

    [Fact]
    public void A_dashboard_with_HTTPS_gets_forwarded_headers_when_it_is_new_or_with_the_next_build()
    {
        const string Address = "https://traces.test";
        var running = Map(Target($"service \"dashboard\" {{ address = \"{Address}\" }}"), Web(), Built("dashboard", 80) with { IsAspNet = false });
        var same = Map(Target(), Web());

        Assert.True(DashboardGroup.NeedsForwardedHeaders(Address, same, running: null));
        Assert.False(DashboardGroup.NeedsForwardedHeaders(Address, same, running));
        Assert.True(DashboardGroup.NeedsForwardedHeaders(Address, Map(Target(), Web("api")), running));
    }

    [Fact]
    public void If_it_runs_without_them_it_is_told_the_line()
    {
        var running = Map(Target(Database), Web(dotnet: InDevelopment with { MigratesOnlyInDevelopment = false }));
        Assert.Contains(Report.Found, line => line.Contains("migrations are left to the code of web", StringComparison.Ordinal));

        Assert.Equal(running, Map(Target(Database) with { Running = running }, Web(dotnet: InDevelopment)));
        Assert.Matches("only in Development.*migrate = true", Assert.Single(Report.Notes));
    }

    [Fact]
    public void Calls_are_followed_through_async_methods_to_the_check_of_the_environment()
    {
        using var file = new PEReader(File.OpenRead(typeof(Sample).Assembly.Location));
        var calls = new MigrationCalls();

        calls.Read(file.GetMetadataReader(), file.GetMethodBody);

        Assert.True(calls.AreOnlyInDevelopment([nameof(Sample.MigrateInside)]));
        Assert.False(calls.AreOnlyInDevelopment([nameof(Sample.MigrateOtherwise)]));
        Assert.False(calls.AreOnlyInDevelopment([nameof(Sample.MigrateInside), nameof(Sample.MigrateAfterwards)]));
    }

    private static LocalService Unexposed(string variables)
    {
        var config = new JsonObject { ["Env"] = new JsonArray([.. variables.Split(' ').Select(line => JsonValue.Create(line))]) };
        var image = new LocalImage(new JsonObject { ["config"] = config }, []);
        return new LocalService("web", "Dockerfile", image, null, null, false) { Dotnet = new() { IsAspNet = true } };
    }

    /// <summary>It is only read.</summary>
    internal static class Sample
    {
        public static async Task StartSampleAsync(IHostEnvironment environment)
        {
            if (environment.IsDevelopment())
                await InitializeSampleAsync();
            else
                MigrateOtherwise();
            MigrateAfterwards();
        }

        public static void MigrateInside() => GC.KeepAlive(1);

        public static void MigrateOtherwise() => GC.KeepAlive(2);

        public static void MigrateAfterwards() => GC.KeepAlive(3);

        private static async Task InitializeSampleAsync()
        {
            await Task.Yield();
            MigrateInside();
        }
    }
}
