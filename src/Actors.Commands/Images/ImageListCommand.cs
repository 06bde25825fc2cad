using System.Globalization;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Images;

/// <summary><c>pbm image list</c>.</summary>
internal static class ImageListCommand
{
    private const int ShownJobs = 3;

    private const int ShownDigest = 12;

    public static Command Make() => new(
        "image list",
        "[<prefix>]",
        "List the images stored in the region, and the jobs that use them. Unused images are deleted one day after the upload.",
        [Output.Json, Output.Template],
        0,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var images = await api.Images.ListAsync(invocation.Arguments.FirstOrDefault(), invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, images))
            return 0;
        var text = images.Count == 0
            ? "No images"
            : Columns.Table([Output.Row("Image", "Digest", "Size", "Pushed", "Needed By"), .. images.Select(image => Row(image, invocation.Cli.Time))]);
        await invocation.Cli.Out.WriteLineAsync(text).ConfigureAwait(false);
        if (images.Any(image => image.Incomplete))
            await invocation.Cli.Error.WriteLineAsync("\nWarning: no server that answers has all layers of the incomplete images, so nodes cannot pull them. Push them again.").ConfigureAwait(false);
        return 0;
    }

    private static IReadOnlyList<string> Row(ApiImage image, TimeProvider time)
    {
        var tags = string.Join(',', image.Tags);
        var users = image.NeededBy
            .GroupBy(user => user.JobId)
            .Select(job => $"{job.Key} ({string.Join(", ", job.Select(version => $"v{version.Version}"))})").ToList();
        return Output.Row(
            $"{image.Namespace}/{image.Name}{(tags.Length > 0 ? ":" : "")}{tags}",
            image.Digest["sha256:".Length..][..ShownDigest],
            image.Incomplete ? "incomplete" : string.Create(CultureInfo.InvariantCulture, $"{image.Size / 1048576.0:0.0} MiB"),
            Times.Ago(image.PushedAt, time),
            string.Join(", ", users.Take(ShownJobs)) + (users.Count > ShownJobs ? $" and {users.Count - ShownJobs} more" : ""));
    }
}
