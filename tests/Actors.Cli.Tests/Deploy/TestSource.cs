using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.Deploy.Source;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

/// <summary>A solution that was built, without a build.</summary>
public abstract class TestSource
{
    private static readonly string Digest = "sha256:" + new string('a', 64);

    protected AppReport Report { get; } = new();

    protected static BuiltService Web(string name = "web", DotnetProgram? dotnet = null) =>
        Built(name, 8080) with { Dotnet = (dotnet ?? new()) with { IsAspNet = true } };

    protected static BuiltService Worker(string name = "worker", DotnetProgram? dotnet = null) => Built(name, null) with { Dotnet = dotnet ?? new() };

    protected static BuiltService Built(string name, int? port) =>
        new(name, $"{name}/{name}.csproj", new StoredImage($"default/shop-{name}", Digest, [Digest], 0, 0), null, port, port is not null);

    /// <summary>A program with values in <c>appsettings.json</c>, each written as <c>key=value</c>.</summary>
    protected static DotnetProgram Configured(params string[] values) => new()
    {
        Settings = new Dictionary<string, IReadOnlyDictionary<string, string>>
        {
            [""] = values.Select(value => value.Split('=', 2)).ToDictionary(parts => parts[0], parts => parts[1]),
        },
    };

    protected static SourceTarget Target(string settings = "", string driver = "docker")
    {
        var read = DeployFile.Parse(settings, "deploy.hcl");
        Assert.Empty(read.Diagnostics);
        return new SourceTarget("shop", "default", driver, read.Settings!) { HasBridge = true, ContainerDriver = "docker" };
    }

    /// <summary>The message with which a deployment is refused.</summary>
    protected static string RefusalOf(Func<object?> deploy) => Assert.Throws<DeployException>(deploy).Message;

    protected AppModel Read(SourceTarget target, params BuiltService[] services)
    {
        var built = services.Select(service => target.Driver == "docker" ? service : service with { Program = service.Name });
        return SourceApp.Read(built, target, Report) with { MigrationHook = Built("migrations", null).Image };
    }

    /// <summary>The job, which must be valid and read back from its file as it is.</summary>
    protected Job Map(SourceTarget target, params BuiltService[] services)
    {
        var job = AppMapper.ToJob(Read(target, services), Report);
        var read = JobFile.Parse(JobHcl.Write(job));
        var problems = JobValidator.Validate(JobCanonicalizer.Canonicalize(read.Job! with { Application = ApplicationKinds.Source }));
        Assert.Empty(read.Diagnostics.Concat(problems).Select(diagnostic => diagnostic.Message));
        Assert.Equal(JobCanonicalizer.Canonicalize(job), JobCanonicalizer.Canonicalize(read.Job!));
        return job;
    }
}
