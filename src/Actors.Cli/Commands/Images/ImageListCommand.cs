using System.Globalization;
using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Cli.Terminal;

namespace Actors.Cli.Commands.Images;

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
        var images = (await api.GetAsync("/v1/images", invocation.Cancellation, ("prefix", invocation.Arguments.FirstOrDefault())).ConfigureAwait(false)).Body;
        if (Output.TryRaw(invocation, images))
            return 0;
        var text = images.GetArrayLength() == 0
            ? "No images"
            : Columns.Table([Output.Row("Image", "Digest", "Size", "Pushed", "Needed By"), .. images.EnumerateArray().Select(image => Row(image, invocation.Cli.Time))]);
        await invocation.Cli.Out.WriteLineAsync(text).ConfigureAwait(false);
        if (images.EnumerateArray().Any(image => image.Flag("Incomplete")))
            await invocation.Cli.Error.WriteLineAsync("\nWarning: no server that answers has all layers of the incomplete images, so nodes cannot pull them. Push them again.").ConfigureAwait(false);
        return 0;
    }

    private static IReadOnlyList<string> Row(JsonElement image, TimeProvider time)
    {
        var tags = string.Join(',', image.Items("Tags").Select(tag => tag.Show()));
        var users = image.Items("NeededBy").GroupBy(user => user.Text("JobID")).Select(job => $"{job.Key} ({string.Join(", ", job.Select(version => $"v{version.Number("Version")}"))})").ToList();
        return Output.Row(
            $"{image.Text("Namespace")}/{image.Text("Name")}{(tags.Length > 0 ? ":" : "")}{tags}",
            image.Text("Digest")["sha256:".Length..][..ShownDigest],
            image.Flag("Incomplete") ? "incomplete" : string.Create(CultureInfo.InvariantCulture, $"{image.Number("Size") / 1048576.0:0.0} MiB"),
            Times.Ago(image.Time("PushedAt"), time),
            string.Join(", ", users.Take(ShownJobs)) + (users.Count > ShownJobs ? $" and {users.Count - ShownJobs} more" : ""));
    }
}
