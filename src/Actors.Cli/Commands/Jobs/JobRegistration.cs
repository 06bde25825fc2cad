using System.Text.Json;
using Actors.Cli.Http;
using Actors.Contracts.Jobs;
using Actors.Deploy.Deploying;

namespace Actors.Cli.Commands.Jobs;

/// <summary>Registers jobs with what they come from: their text, the commit, and who deploys them.</summary>
internal static class JobRegistration
{
    /// <param name="origin">The commit and the person, or null.</param>
    /// <param name="place">The region and namespace.</param>
    /// <param name="options">Writes further members of the request, or null.</param>
    /// <exception cref="ApiException">The region refused the job.</exception>
    public static async Task<Answer> SendAsync(ApiClient api, LoadedJob loaded, SourceOrigin? origin, (string Name, string? Value)[] place, Action<Utf8JsonWriter>? options, CancellationToken cancellation)
    {
        void Body(Utf8JsonWriter writer)
        {
            writer.WriteStartObject();
            writer.WritePropertyName("Job");
            loaded.WriteJob(writer);
            options?.Invoke(writer);

            // With a text that the region would not keep, the request could be larger than it takes.
            if (loaded.Text.Length <= JobSubmission.MaxSource)
                loaded.WriteSubmission(writer, origin);
            writer.WriteEndObject();
        }

        try
        {
            return await api.PutAsync("/v1/jobs", Body, cancellation, place).ConfigureAwait(false);
        }
        catch (ApiException e) when (origin is not null && e.Body.Contains("\"job-origin\"", StringComparison.Ordinal))
        {
            // A server of an earlier release would lose it.
            return await SendAsync(api, loaded, null, place, options, cancellation).ConfigureAwait(false);
        }
    }
}
