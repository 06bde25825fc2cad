using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;

namespace Actors.JobSpec;

/// <summary>The standby that a service asks for.</summary>
/// <param name="GetsCommits">It follows a PostgreSQL.</param>
/// <param name="MaxLoss">What a standby of files may lose, or null for none.</param>
public sealed record StandbySetting(bool GetsCommits, TimeSpan? MaxLoss = null)
{
    public const string Expected = "true for PostgreSQL, false, or an allowed loss from 1m to 24h";

    /// <returns>Null: the text is not <see cref="Expected"/>.</returns>
    public static StandbySetting? Parse(string text) => text.ToLowerInvariant() switch
    {
        "true" or "yes" or "on" => new(GetsCommits: true),
        "false" or "no" or "off" => new(GetsCommits: false),
        _ => GoDuration.TryParse(text, out var loss) && loss >= MirroredFiles.LeastLoss && loss.TotalDays <= 1 ? new(GetsCommits: false, loss) : null,
    };

    public JobTask ApplyTo(JobTask task) => task with { Meta = TaskMeta.VolumeStandby.With(TaskMeta.Standby.With(task.Meta, GetsCommits), MaxLoss) };
}
