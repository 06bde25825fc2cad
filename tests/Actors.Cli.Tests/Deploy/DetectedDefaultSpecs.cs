using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.Json.Nodes;
using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;
using Actors.Deploy.Source;
using Microsoft.Extensions.Hosting;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Ports and migrations that a program needs and does not declare.</summary>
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
    public void A_version_that_runs_without_a_port_is_told_that_it_gets_one()
    {
        var target = Target() with { Running = new(Map(Target(), Worker("web"))) };

        Assert.Equal(5000, SourceChoice.WithWebPort(Unexposed("ASPNETCORE_HTTP_PORTS=5000"), "FROM aspnet", target, Report).Port);
        Assert.Contains("publishes port 5000", Assert.Single(Report.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void A_program_that_migrates_only_in_Development_gets_our_migrations()
    {
        var first = Map(Target(Database), Web(dotnet: InDevelopment));

        Assert.Contains(first.TaskGroups, group => group.Name == "web-migrate");
        Assert.Equal(first, Map(Target(Database) with { Running = new(first) }, Web(dotnet: InDevelopment)));
        Assert.Empty(Report.Notes);
    }

    [Fact]
    public void If_it_runs_without_them_it_is_refused_until_one_of_the_printed_lines_decides()
    {
        var running = Map(Target(Database), Web(dotnet: InDevelopment with { MigratesOnlyInDevelopment = false }));
        Assert.Contains(Report.Found, line => line.Contains("migrations are left to the code of web", StringComparison.Ordinal));

        var lines = RefusalOf(() => Update("")).Split('\n')[^2..].Select(line => line.Split("deploy.hcl: ")[1]).ToList();

        Assert.Equal(running, Update(lines[0]));
        Assert.Contains(Update(lines[1]).TaskGroups, group => group.Name == "web-migrate");

        Job Update(string line) => Map(Target($"{Database}\nservice \"web\" {{ {line} }}") with { Running = new(running) }, Web(dotnet: InDevelopment));
    }

    [Fact]
    public void The_first_migration_of_a_running_program_needs_no_decision()
    {
        var running = Map(Target(Database), Web());

        var job = Map(Target(Database) with { Running = new(running) }, Web(dotnet: new() { HasMigrations = true, Version = 10 }));

        Assert.Contains(job.TaskGroups, group => group.Name == "web-migrate");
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
