using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;
using Actors.Deploy.Model;
using Actors.Ingress;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

/// <summary>An unchanged application keeps the names and the data of the stored jobs in <c>ReleasedJobs</c>.</summary>
public sealed class ReleasedJobSpecs : TestSource
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Deploy");

    [Theory]
    [InlineData("files")]
    [InlineData("limits")]
    [InlineData("migration")]
    [InlineData("ports")]
    [InlineData("shop")]
    public void A_compose_file_keeps_the_volumes_secrets_and_services_of_the_release(string name)
    {
        var file = ComposeFile.Read(Directory.GetFiles(Path.Combine(Folder, "ComposeFiles", name), "*compose.y*ml").Single(), File.ReadAllText, _ => null);

        var released = JobFile.Parse(File.ReadAllText(Path.Combine(Folder, "ReleasedJobs", $"{name}.nomad.hcl"))).Job!;
        var volumes = released.TaskGroups.SelectMany(group => group.Volumes.Keys).ToList();
        var target = new ComposeTarget("shop", "default", "docker")
        {
            Running = new(released),
            Volumes = [.. volumes.Select(volume => new NodeVolume(volume, "id", "node", ""))],
        };

        var job = ComposeJob.Create(file, target).Job;

        Assert.Equal(released.TaskGroups.Select(group => group.Name), job.TaskGroups.Select(group => group.Name));
        Assert.Subset(NamesOf(job), NamesOf(released));

        static HashSet<string> NamesOf(Job version)
        {
            var tasks = version.TaskGroups.SelectMany(group => group.Tasks).ToList();
            return
            [
                .. version.TaskGroups.SelectMany(group => group.Services).Select(service => $"service {service.Name}"),
                .. version.TaskGroups.SelectMany(group => group.Volumes.Values).Select(volume => $"volume {volume.Source}"),
                .. tasks.SelectMany(task => task.VolumeMounts, (task, mount) => $"{task.Name} mounts {mount.Volume} at {mount.Destination}"),
                .. tasks.SelectMany(task => task.Templates.Where(file => file.Env == true), (task, file) => $"{task.Name} reads {file.Data}"),
            ];
        }
    }

    [Theory]
    [InlineData("docker")]
    [InlineData("exec")]
    public void A_solution_gets_the_job_of_the_release_with_keys_and_more_time_to_stop(string driver)
    {
        var target = Target(File.ReadAllText(Path.Combine(Folder, "ReleasedJobs", "deploy.hcl")), driver) with { Architecture = "amd64" };
        var released = JobFile.Parse(File.ReadAllText(Path.Combine(Folder, "ReleasedJobs", $"solution-{driver}.nomad.hcl"))).Job!;

        var job = Map(target with { Counts = released.TaskGroups.ToDictionary(group => group.Name, group => group.Count ?? 1) }, Web("shop"), Web(), Worker());

        static JobTask WithoutAdditions(JobTask task) => task with
        {
            KillTimeout = null,
            Templates = [.. task.Templates.Where(template => !template.Destination.StartsWith("secrets/data-protection", StringComparison.Ordinal))],
        };
        var groups = job.TaskGroups.Map(group => group with { Tasks = group.Tasks.Map(WithoutAdditions) });
        AssertIsReleased($"solution-{driver}", job with { TaskGroups = groups });
    }

    private static void AssertIsReleased(string name, Job job) =>
        Assert.Equal(Normalize(File.ReadAllText(Path.Combine(Folder, "ReleasedJobs", $"{name}.nomad.hcl"))), Normalize(JobHcl.Write(job)));

    // The order of services means nothing, and their further keys restart nothing.
    private static string Normalize(string text)
    {
        var job = JobCanonicalizer.Canonicalize(JobFile.Parse(text).Job!);
        var groups = job.TaskGroups.Map(group => group with { Services = [.. group.Services.Select(WithoutAdditions).OrderBy(service => service.Name)] });
        return JobHcl.Write(job with { TaskGroups = groups });

        static Service WithoutAdditions(Service service)
        {
            var meta = service.Meta.Remove(IngressMeta.IsPortOfJob).Remove(IngressMeta.NamesOnlyVisitor);
            return service with { Meta = IngressMeta.Protocol.Read(meta) == "udp" ? meta.Remove(JobNames.Key) : meta };
        }
    }
}
