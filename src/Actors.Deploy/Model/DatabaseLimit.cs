using Actors.Contracts.Images;
using Actors.Contracts.Jobs;

namespace Actors.Deploy.Model;

/// <summary>Writes into the job that a database with a volume has one instance. The region enforces it.</summary>
internal static class DatabaseLimit
{
    /// <exception cref="DeployException">The application asks for more instances.</exception>
    public static TaskGroup Apply(TaskGroup group, AppReport report)
    {
        if (VolumeWriters.WritesOf(group).FirstOrDefault(write => write.Writer != ImageKind.Other) is not { } write)
            return group;
        if (group is { Count: > 1 } or { Scaling.Max: > 1 })
        {
            throw new DeployException($"The service {group.Name} is a database, and only one instance may open its files in the volume {write.Request.Source}. "
                + "Remove its count, replicas or scale. If it was scaled by a command, scale it to 1 with \"pbm job scale\".");
        }

        if (group.Update is { Canary: > 0 } update)
        {
            report.AddNote(group.Name, $"{group.Name} is a database, so its old version stops before the new one starts.");
            group = group with { Update = update with { Canary = null, AutoPromote = null } };
        }

        return group with { Meta = group.Meta.SetItem(VolumeWriters.MetaKey, "true") };
    }
}
