using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Databases;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

public sealed class ArchivePlanSpecs
{
    private static readonly Job Shop = JobFile.Parse("""
        job "shop" {
          group "db" {
            volume "data" {
              type   = "host"
              source = "shop--db"
            }
            task "db" {
              driver = "docker"
              config { image = "postgres:17" }
              volume_mount {
                volume      = "data"
                destination = "/var/lib/postgresql/data"
              }
            }
          }
        }
        """).Job!;

    [Theory]
    [InlineData(null, null, true, true)]
    [InlineData(null, null, false, false)]
    [InlineData(null, false, true, false)]
    [InlineData(false, null, true, false)]
    [InlineData(false, true, true, true)]
    [InlineData(true, null, true, true)]
    [InlineData(true, false, true, false)]
    public void A_new_database_archives_and_one_that_exists_changes_only_on_request(bool? archived, bool? continuous, bool hasTarget, bool archives)
    {
        var before = archived is null ? null : Plan(null, archived, hasTarget: true);

        var task = Plan(before, continuous, hasTarget).TaskGroups[0].Tasks[0];

        Assert.Equal(archives, TaskMeta.ContinuousBackup.Read(task.Meta));
    }

    private static Job Plan(Job? before, bool? continuous, bool hasTarget) =>
        ArchivePlan.Apply(Shop, before, new Dictionary<string, BackupSettings> { ["shop--db"] = new() { Continuous = continuous } }, hasTarget, _ => { });
}
