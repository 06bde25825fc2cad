using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.JobSpec;
using Actors.Operations.Scaling;
using Actors.Scheduling.Tests.Support;
using Actors.State.Jobs;

namespace Actors.Scheduling.Tests.Scaling;

internal static class Policies
{
    public static readonly JobId Web = new("default", "web");
    public static readonly string ByRequests = Check("source = \"ingress\"\nquery = \"requests\"", "target-value", "target = 100");

    public static string Check(string keys, string strategy, string settings = "") =>
        $"check \"load\" {{\n{keys}\nstrategy \"{strategy}\" {{\n{settings}\n}}\n}}\n";

    public static Job JobWith(string policy, int min = 1, int max = 20, int count = 2, int release = 1) => JobCanonicalizer.Canonicalize(JobFile.Parse($$"""
        job "web" {
          group "app" {
            count = {{count}}
            scaling {
              min = {{min}}
              max = {{max}}
              policy {
                {{policy}}
              }
            }
            update { auto_revert = true }
            service {
              name     = "web"
              provider = "nomad"
              meta { ingress = "web.test" }
            }
            task "main" {
              driver = "docker"
              config { image = "web:{{release}}" }
              resources { cpu = 1000 }
            }
          }
        }
        """).Job!);

    public static GroupPolicy PolicyOf(Job job) => PolicyReader.Read(job, job.TaskGroups[0], out var problem) ?? throw new InvalidOperationException(problem);

    public static JobState Job(this Region region) => region.State.FindJob(Web)!;

    public static int Count(this Region region) => region.Job().Job.TaskGroups[0].Count!.Value;

    public static CommandContext NewContext(this Region region) => new($"request-{region.State.Index}", region.Now.AddMinutes(1));

    public static void Submit(this Region region, Job job) => region.Send(new RegisterJob(region.NewContext(), Web, job));

    public static void ScaleAutomatically(this Region region, int count) =>
        region.Send(new ScaleJob(region.NewContext(), Web, "app", count, "", Meta: ScaledCounts.Mark));
}
