using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.JobSpec;
using Actors.State;
using Actors.State.Jobs;
using Actors.Web.Jobs;

namespace Actors.Web.Editor;

/// <summary>The content of the job editor.</summary>
/// <param name="Job">The edited job; null for a new one.</param>
/// <param name="Variables">Variable definitions in the format of a variable file.</param>
public sealed record EditorModel(JobId? Job, string Text, string Variables)
{
    /// <summary>The key under which the browser stores the draft.</summary>
    public string Draft => Job?.ToString() ?? "new";

    public static EditorModel Of(JobState job) => new(job.Id, DefinitionModel.TextOf(job).Text, VariablesOf(job.FindSubmission(job.Job.Version)));

    /// <summary>A sample job that uses an available driver, with a name that no job has.</summary>
    public static EditorModel New(RegionState state, Func<string, bool> sees)
    {
        var drivers = state.Nodes.ToArray().SelectMany(n => n.Drivers).Where(d => d.Value.Healthy).Select(d => d.Key).ToHashSet();
        var name = Enumerable.Range(1, int.MaxValue).Select(number => number == 1 ? "hello" : $"hello-{number}").First(id => !sees(JobId.DefaultNamespace) || state.FindJob(new JobId(JobId.DefaultNamespace, id)) is null);
        return new EditorModel(null, Sample(name, drivers.Contains("docker") ? "docker" : drivers.Contains("exec") ? "exec" : "raw_exec"), "");
    }

    // Variables from the command line override those of the variable file.
    private static string VariablesOf(JobSubmission? submission) => submission is null ? "" : VariableFiles.Merge(new[] { submission.Variables }
        .Concat(submission.VariableFlags.Select(v => $"{v.Key} = {(v.Value is ['[' or '{', ..] ? v.Value : $"\"{v.Value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"")}")));

    private static string Sample(string name, string driver) => $$"""
        job "{{name}}" {
          group "web" {
            count = 1

            task "server" {
              driver = "{{driver}}"

              config {{{(driver == "docker" ? "\n        image   = \"busybox:1\"" : "")}}
                command = "/bin/sh"
                args    = ["-c", "while true; do echo Hello from $NOMAD_ALLOC_NAME; sleep 1; done"]
              }

              resources {
                cpu    = 50 # MHz
                memory = 32 # MiB
              }
            }
          }
        }

        """;
}
