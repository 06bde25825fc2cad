using System.Text.Json;
using Actors.Contracts.Link;

namespace Actors.Client.Link;

/// <summary>Reads the JSON of a job that the servers sent.</summary>
internal static class DesiredJobJson
{
    /// <exception cref="JsonException">The compressed data is damaged.</exception>
    public static ReadOnlySpan<byte> Of(DesiredJob job)
    {
        try
        {
            return CompressedJson.Decompress(job.JobDeflated.ToByteArray());
        }
        catch (InvalidDataException e)
        {
            throw new JsonException($"job {job.JobId} can't be decompressed: {e.Message}", e);
        }
    }
}
