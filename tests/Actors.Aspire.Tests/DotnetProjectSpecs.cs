namespace Actors.Aspire.Tests;

/// <summary>The resource of <c>AddDotnetProject</c>, which is no <see cref="ProjectResource"/>.</summary>
public sealed class DotnetProjectSpecs : TestApp
{
    [Fact]
    public async Task It_gets_the_connection_options_the_keys_and_the_stop_timeout_of_a_project()
    {
        var database = Builder.AddPostgres("pg").WithDataVolume().WithActorsStandby().AddDatabase("shop");
        var project = AddProject("old").WithReference(database);
        Builder.AddResource(new DotnetResource("new", Folder.Path))
            .WithAnnotation(project.Resource.Annotations.OfType<IProjectMetadata>().Single())
            .WithDotnetProgramPublishing()
            .WithHttpEndpoint(targetPort: 8080)
            .WithReference(database);

        var tasks = (await MapAsync()).Job.TaskGroups.ToDictionary(group => group.Name, group => group.Tasks[0]);

        Assert.Contains(tasks["new"].Templates, template => template.Data.Contains("Keepalive=2;Maximum Pool Size=22", StringComparison.Ordinal));
        Assert.Equal(tasks["old"].Templates, tasks["new"].Templates);
        Assert.Equal(tasks["old"].KillTimeout, tasks["new"].KillTimeout);
    }

    private sealed class DotnetResource(string name, string folder) : ExecutableResource(name, "dotnet", folder), IDotnetProgramResource;
}
