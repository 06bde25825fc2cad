using Actors.Contracts.Jobs;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Aspire.Tests;

public sealed class DotnetSpecs : TestApp
{
    [Fact]
    public async Task An_endpoint_with_an_address_stands_for_that_except_in_service_discovery()
    {
        var web = AddProject("web").WithExternalHttpEndpoints().WithAddress("https://shop.example.com");
        var hostless = AddProject("hostless").WithExternalHttpEndpoints();
        var endpoint = web.GetEndpoint("https");
        AddProject("login").WithReference(web)
            .WithEnvironment("CallBack", ReferenceExpression.Create($"{endpoint}/signin"))
            .WithEnvironment("Authority", endpoint.Property(EndpointProperty.HostAndPort))
            .WithEnvironment("Hostless", hostless.GetEndpoint("http"));

        var env = (await MapAsync("login")).Tasks[0].Env;

        Assert.Equal(("https://shop.example.com/signin", "shop.example.com:443"), (env["CallBack"], env["Authority"]));
        Assert.Equal(("http://web:8080", "http://hostless:8080"), (env["services__web__http__0"], env["Hostless"]));
    }

    [Fact]
    public async Task Projects_get_what_their_images_show_that_they_need()
    {
        Target.Resource.Settings = Target.Resource.Settings with { Environment = "Staging" };
        AddProject("web").WithAddress("https://shop.example.com");

        var app = (await MapAsync()).WithPrograms([Built("web", new DotnetProgram { HasHubs = true })]);
        var model = app.Complete(new Dictionary<string, IReadOnlyList<string>> { ["web"] = ["/app/files"] }, new AppReport());
        var group = app.Map(model, new AppReport()).Job.TaskGroups[0];

        var task = group.Tasks[0];
        Assert.Equal("cookie", group.Services[0].Meta["ingress_sticky"]);
        Assert.Equal(("Staging", TimeSpan.FromSeconds(30)), (task.Env["DOTNET_ENVIRONMENT"], task.KillTimeout));
        Assert.Contains(task.Templates, IsOfKeyRing);
        Assert.Equal("shop-web-app-files", group.Volumes[Assert.Single(task.VolumeMounts).Volume].Source);
    }

    [Fact]
    public async Task An_AppHost_gets_the_job_of_release_7e0c7016_with_keys_and_more_time_to_stop()
    {
        // That job has no volume for the files of PostgreSQL. It is refused without the call that accepts their loss.
        var orders = Builder.AddPostgres("postgres").WithImageTag("17").WithVolume("data", "/data")
            .WithActorsDisposablePaths("/var/lib/postgresql/data").AddDatabase("orders");
        var migrate = AddProject("migrate", isWeb: false).WaitFor(orders);
        var api = AddProject("api").WithExternalHttpEndpoints().WithReference(orders).WithHttpProbe(ProbeType.Liveness, "/alive");
        AddProject("web").WithReplicas(2).WithAddress("https://shop.example.com").WithReference(api).WaitForCompletion(migrate);
        Builder.AddContainer("mail", "mail").WithEndpoint(port: 25, targetPort: 2525, name: "smtp", isExternal: true).WithHttpsEndpoint(targetPort: 443);
        var released = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "ReleasedJobs", "shop.nomad.hcl"));
        Running = JobFile.Parse(released).Job;

        var job = (await MapAsync()).Job;

        static JobTask WithoutAdditions(JobTask task) => task with
        {
            KillTimeout = null,
            Meta = task.Meta.Remove(TaskMeta.Disposable),
            Templates = [.. task.Templates.Where(template => !IsOfKeyRing(template))],
        };
        var groups = job.TaskGroups.Map(group => group with { Meta = group.Meta.Remove(VolumeWriters.MetaKey), Tasks = group.Tasks.Map(WithoutAdditions) });
        job = job with { TaskGroups = groups };
        Assert.Equal(JobHcl.Write(JobCanonicalizer.Canonicalize(JobFile.Parse(released).Job!)), JobHcl.Write(JobCanonicalizer.Canonicalize(job)));
    }

    private static bool IsOfKeyRing(Template template) => template.Destination.StartsWith("secrets/data-protection", StringComparison.Ordinal);
}
