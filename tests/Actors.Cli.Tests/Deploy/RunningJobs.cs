using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Maps an input against several jobs that a region may run. They all have the same counts and the same data.</summary>
internal static class RunningJobs
{
    /// <param name="mayRefuse">A job that differs from the input's own may be a reason to refuse it. It is never a reason for another job.</param>
    public static void AssertHaveNoEffect(Func<RunningJob, Job> map, bool mayRefuse = false)
    {
        var first = map(RunningJob.None);
        var expected = JobHcl.Write(first);
        Assert.NotEmpty(first.TaskGroups);
        Assert.Equal(expected, JobHcl.Write(map(new(first))));
        Assert.Equal(expected, JobHcl.Write(map(new(first with { Stop = true }))));
        foreach (var running in (Job[])[Stripped(first), WithOtherValues(first), new Job { Id = first.Id }])
        {
            Assert.NotEqual(first, running);
            try
            {
                Assert.Equal(expected, JobHcl.Write(map(new(running))));
            }
            catch (DeployException e) when (mayRefuse)
            {
                Assert.Contains("Nothing was changed", e.Message, StringComparison.Ordinal);
            }
        }
    }

    /// <summary>The job without anything that a rule adds.</summary>
    private static Job Stripped(Job job)
    {
        var groups = job.TaskGroups.Where(group => !group.Name.EndsWith("-migrate", StringComparison.Ordinal)).Select(group => group with
        {
            Meta = EquatableMap<string>.Empty,
            Constraints = [],
            Networks = [],
            Services = group.Services.Map(service => service with { Checks = [], Meta = EquatableMap<string>.Empty }),
            Tasks = [.. group.Tasks.Where(task => task.Lifecycle is null || task.Name == group.Name).Select(StripTask)],
        });
        return job with { Stable = true, TaskGroups = [.. groups] };

        static JobTask StripTask(JobTask task) => task with
        {
            Env = EquatableMap<string>.Empty,
            Meta = EquatableMap<string>.Empty,
            Config = task.Config.Remove("entrypoint").Remove("args"),
            Templates = [],
            KillTimeout = null,
        };
    }

    private static Job WithOtherValues(Job job)
    {
        var groups = job.TaskGroups.Map(group => group with
        {
            Meta = group.Meta.SetItem(GroupOrder.MetaKey, string.Join(',', job.TaskGroups.Select(other => other.Name))),
            Networks = [new NetworkResource { Mode = "bridge", DynamicPorts = [new Port { Label = "http", To = 8081 }] }],
            Services = group.Services.Map(service => service with
            {
                Meta = service.Meta.SetItem("ingress_port", "12345"),
                Checks = [new ServiceCheck { Name = "other", Type = "tcp" }],
            }),
            Tasks = group.Tasks.Map(ChangeTask),
        });
        return job with { Stable = true, TaskGroups = groups };

        static JobTask ChangeTask(JobTask task) => task with
        {
            Env = task.Env.Keys.Append("ASPNETCORE_FORWARDEDHEADERS_ENABLED").Distinct().Select(name => KeyValuePair.Create(name, "true")).ToEquatableMap(),
            Resources = new Resources { MemoryMb = 77 },
            Artifacts = task.Artifacts.Map(artifact => artifact with { Source = $"{artifact.Source}-other" }),
            Templates = [.. task.Templates, new Template { Data = "Host=db;Cancellation Timeout=-1;Keepalive=2;Maximum Pool Size=5" }],
        };
    }
}
