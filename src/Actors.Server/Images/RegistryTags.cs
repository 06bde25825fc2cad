using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;

namespace Actors.Server.Images;

/// <summary>A job whose image tags were resolved, and a warning for each one that was not.</summary>
public sealed record ResolvedJob(Job Job, IReadOnlyList<string> Warnings);

/// <summary>Adds digests to the tags of images in other registries, before a job is planned or registered. <see cref="Admission.ImagePins"/> does it for the region's own.</summary>
internal static class RegistryTags
{
    private const int MaxImages = 32;

    /// <summary>Shorter than the deadline of every command, so that a registry that is down delays a job but never stops it.</summary>
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(4);

    /// <param name="registered">The present version of the job. Where a registry does not answer, its digests stay, so that nothing restarts.</param>
    public static async Task<ResolvedJob> ResolveAsync(Job job, Job? registered, TimeProvider time, CancellationToken cancellationToken)
    {
        var images = TasksOf(job).Select(RegistryImage.Of).OfType<RegistryImage>().DistinctBy(image => image.Written).ToList();
        if (images.Count == 0 || job.Stop == true)
            return new ResolvedJob(job, []);

        using var deadline = new CancellationTokenSource(AnswerWithin, time);
        var answers = await Task.WhenAll(images.Select((image, index) => index < MaxImages
            ? AskAsync(image, deadline.Token)
            : Task.FromResult<(string?, string)>((null, $"the job has more than {MaxImages} images")))).WaitAsync(cancellationToken).ConfigureAwait(false);
        var names = new Dictionary<string, string>(StringComparer.Ordinal);
        var warnings = new List<string>();
        foreach (var (written, (digest, problem)) in images.Select(image => image.Written).Zip(answers))
        {
            var known = digest is not null ? $"{written}@{digest}" : FindPinned(registered, written);
            if (known is not null)
                names[written] = known;
            if (digest is null)
                warnings.Add($"Cannot get the digest of image {written}: {problem}. {(known is null ? "Nodes use the tag, so an overwritten tag is not rolled out" : "The job keeps the digest that it has")}");
        }

        return new ResolvedJob(job with { TaskGroups = job.TaskGroups.Map(group => group with { Tasks = group.Tasks.Map(Pin) }) }, warnings);

        JobTask Pin(JobTask task) => RegistryImage.Of(task) is { } image && names.TryGetValue(image.Written, out var name) ? task with { Config = task.Config.SetItem("image", ConfigValue.Of(name)) } : task;
    }

    private static IEnumerable<JobTask> TasksOf(Job job) => job.TaskGroups.SelectMany(group => group.Tasks);

    private static string? FindPinned(Job? registered, string written) => registered is null
        ? null
        : TasksOf(registered).Select(task => task.Config.GetValueOrDefault("image")?.AsString()).FirstOrDefault(image => image?.StartsWith($"{written}@", StringComparison.Ordinal) == true);

    private static async Task<(string? Digest, string Problem)> AskAsync(RegistryImage image, CancellationToken deadline)
    {
        try
        {
            return (await RegistryClient.GetDigestAsync(image, deadline).ConfigureAwait(false), "");
        }
        catch (HttpRequestException e) when (e.StatusCode is not null)
        {
            return (null, e.Message);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            return (null, e is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } ? "the server does not trust the certificate of its registry" : "its registry does not answer");
        }
    }
}
