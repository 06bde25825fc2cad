using Actors.Contracts.Volumes;

namespace Actors.Deploy.Model;

/// <summary>Finds the settings of backups that an application gives its volumes.</summary>
public static class BackupPlan
{
    /// <summary>By the name of the volume. Commands belong to a service's first volume, so they run once, and a dump replaces no other files.</summary>
    public static Dictionary<string, BackupSettings> Of(AppModel app)
    {
        var plan = new Dictionary<string, BackupSettings>();
        foreach (var service in app.Services)
        {
            if (service.Settings.Backup is not { } settings) continue;
            foreach (var (index, volume) in service.Volumes.Where(volume => !volume.ReadOnly).Index())
                plan.TryAdd(volume.Source, index == 0 ? settings : settings with { Before = [], After = [], Dump = [] });
        }

        return plan;
    }
}
