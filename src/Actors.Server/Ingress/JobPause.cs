using System.Text.Json.Serialization;
using Actors.Contracts;
using Actors.Server.Variables;
using Actors.State;

namespace Actors.Server.Ingress;

/// <summary>The record of a pause, during which the ingress lets the HTTP requests of a job wait. It ends by itself if its caller is gone.</summary>
public sealed record JobPause(DateTimeOffset Until)
{
    internal const string Prefix = "pauses/";

    public static TimeSpan Longest { get; } = TimeSpan.FromSeconds(90);

    public static RecordKey<JobPause> KeyOf(JobId job) => new(Prefix + RegionRecords.NameOf(job), JobPauseJson.Default.JobPause);

    internal static DateTimeOffset? FindEnd(RegionState state, RegionRecords records, JobId job)
    {
        try
        {
            return records.Find(state, KeyOf(job))?.Until;
        }
        catch (KeyringException)
        {
            // Without the master key, this server cannot tell when it would end.
            return null;
        }
    }
}

[JsonSerializable(typeof(JobPause))]
internal sealed partial class JobPauseJson : JsonSerializerContext;
