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
    [InlineData(null, null, true, true, false)]
    [InlineData(null, null, false, false, false)]
    [InlineData(null, false, true, false, false)]
    [InlineData(false, null, true, true, true)]
    [InlineData(false, false, true, false, false)]
    [InlineData(false, true, true, true, false)]
    [InlineData(true, null, true, true, false)]
    [InlineData(true, null, false, false, true)]
    [InlineData(true, false, true, false, false)]
    public void A_database_archives_unless_that_is_turned_off(bool? archived, bool? continuous, bool hasTarget, bool archives, bool isNoted)
    {
        var before = archived is null ? null : Plan(null, archived, hasTarget: true, _ => { });
        var notes = new List<string>();

        var task = Plan(before, continuous, hasTarget, notes.Add).TaskGroups[0].Tasks[0];

        Assert.Equal((archives, isNoted), (TaskMeta.ContinuousBackup.Read(task.Meta), notes.Count > 0));
    }

    private static Job Plan(Job? before, bool? continuous, bool hasTarget, Action<string> note) =>
        ArchivePlan.Apply(Shop, new(before), new Dictionary<string, BackupSettings> { ["shop--db"] = new() { Continuous = continuous } }, hasTarget, note);
}
