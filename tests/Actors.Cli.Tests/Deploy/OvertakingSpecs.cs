using Actors.Contracts.Jobs;
using Actors.Deploy.Jobs;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

public sealed class OvertakingSpecs
{
    private static readonly Job Before = JobCanonicalizer.Canonicalize(JobFile.Parse("""
        job "shop" {
          task "web" {
            driver = "raw_exec"
            config { command = "/bin/true" }
            resources { memory = 100 }
            scaling "mem" { max = 500 }
          }
        }
        """).Job!);

    [Fact]
    public void More_memory_from_the_region_is_nobodys_deployment() =>
        Assert.False(IsOvertakenBy(task => SizedResource.Memory.Resize(task, 200, "it ran out of memory")));

    [Fact]
    public void More_memory_from_a_person_is_a_deployment() => Assert.True(IsOvertakenBy(task => SizedResource.Memory.With(task, 200)));

    private static bool IsOvertakenBy(Func<JobTask, JobTask> change) =>
        Overtaking.HasHappened(Before, SizedResource.Change(Before, (_, task, _) => change(task)) with { JobModifyIndex = 9 }, []);
}
