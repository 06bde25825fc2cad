using Actors.Aspire.Mapping;
using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.JobSpec;
using Actors.Testing;

namespace Actors.Aspire.Tests;

/// <summary>An AppHost as <c>aspire publish</c> starts it, without agents and builds.</summary>
public abstract class TestApp : IDisposable
{
    protected TestApp()
    {
        Builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { Args = ["--operation", "publish", "--environment", "Production", "--clear-cache", "true"], DisableDashboard = true });
        Target = Builder.AddActorsEnvironment("prod").WithJobName("shop").WithNamespace("default");
    }

    protected TemporaryFolder Folder { get; } = new("aspire-app-");

    protected IDistributedApplicationBuilder Builder { get; }

    protected IResourceBuilder<ActorsEnvironmentResource> Target { get; }

    /// <summary>The job that the region has.</summary>
    protected Job? Running { get; set; }

    public void Dispose()
    {
        Folder.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static BuiltService Built(string name, DotnetProgram program)
    {
        var digest = "sha256:" + new string('a', 64);
        return new BuiltService(name, name, new StoredImage($"default/shop-{name}", digest, [digest], 0, 0), null, null, false) { Dotnet = program };
    }

    /// <summary>Adds a project. A web project has the launch profile of .NET's templates.</summary>
    protected IResourceBuilder<ProjectResource> AddProject(string name, bool isWeb = true)
    {
        Directory.CreateDirectory(Folder.At(name, "Properties"));
        File.WriteAllText(Folder.At(name, $"{name}.csproj"), "<Project />");
        if (isWeb)
            File.WriteAllText(Folder.At(name, "Properties", "launchSettings.json"), """{ "profiles": { "https": { "commandName": "Project", "applicationUrl": "https://localhost:7001;http://localhost:5001" } } }""");
        return Builder.AddProject(name, Folder.At(name, $"{name}.csproj"));
    }

    /// <summary>The job as the region reads it from the published file.</summary>
    private protected async Task<AppJob> MapAsync()
    {
        await using var host = Builder.Build();
        var model = new DistributedApplicationModel(Builder.Resources);
        var mapper = new JobMapper(Target.Resource.Settings, Target.Resource.ResourcesOf(model), model, Builder.ExecutionContext, CancellationToken.None)
        {
            Running = new(Running),
        };
        var app = await mapper.MapAsync();
        var parsed = JobFile.Parse(app.ToFile(Folder.At("out")));
        Assert.Empty(parsed.Diagnostics);
        Assert.Empty(JobValidator.Validate(JobCanonicalizer.Canonicalize(parsed.Job!)));
        return app with { Job = parsed.Job! };
    }

    protected async Task<TaskGroup> MapAsync(string group) => (await MapAsync()).Job.TaskGroups.Single(candidate => candidate.Name == group);

    protected async Task<string> RefusalAsync() => (await Assert.ThrowsAsync<DeployException>(MapAsync)).Message;

    protected static IEnumerable<string?> ListOf(JobTask task, string key) => task.Config[key].AsList().Select(value => value.AsString());
}
