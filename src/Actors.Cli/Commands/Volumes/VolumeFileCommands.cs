using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Machine;

namespace Actors.Cli.Commands.Volumes;

/// <summary><c>pbm volume export</c> and <c>pbm volume import</c>.</summary>
internal static class VolumeFileCommands
{
    /// <summary>The answer begins only after a whole capture or upload.</summary>
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromHours(24);

    public static Command MakeExport() => VolumeSession.Make(
        "export", "<volume> <file>", "Save the files of a volume in a new tar archive. Its tasks are frozen for a moment, as for a backup.", [], ExportAsync);

    public static Command MakeImport() => VolumeSession.Make(
        "import",
        "<volume> <file>",
        "Replace the files of a volume by those of a tar archive, and restart the groups that use it. The replaced files are kept for 7 days.",
        [Confirmation.Yes, VolumeSession.Detach],
        ImportAsync,
        replacesData: true);

    private static async Task ExportAsync(VolumeSession session)
    {
        var invocation = session.Invocation;
        var file = invocation.Cli.FullPath(invocation.Arguments[1]);
        if (Path.Exists(file)) throw new CommandFailedException($"{file} exists already. Choose another name.");
        var part = file + ".part";
        try
        {
            await using (var target = PrivateFiles.Create(part))
            {
                using var response = await SendAsync(session, HttpMethod.Get, null).ConfigureAwait(false);
                await response.Content.CopyToAsync(target, invocation.Cancellation).ConfigureAwait(false);
                target.Flush(flushToDisk: true);
            }

            File.Move(part, file);
        }
        catch (Exception e) when (e is IOException or HttpRequestException or UnauthorizedAccessException)
        {
            throw new CommandFailedException($"Cannot export volume {session.Name} to {file}: {e.GetBaseException().Message}", 1, e);
        }
        finally
        {
            if (File.Exists(part)) File.Delete(part);
        }

        invocation.Cli.Out.WriteLine($"Exported volume {session.Name} to {file}");
    }

    private static async Task ImportAsync(VolumeSession session)
    {
        var invocation = session.Invocation;
        var file = invocation.Cli.FullPath(invocation.Arguments[1]);
        if (!File.Exists(file)) throw new CommandFailedException($"{file} is not a file. To make an archive of a folder: tar -cf files.tar -C <folder> .");
        Confirmation.Demand(invocation, $"Replace all files of volume {session.Name}?");
        using var content = new StreamContent(File.OpenRead(file));
        using var response = await SendAsync(session, HttpMethod.Put, content).ConfigureAwait(false);
        using var begun = JsonDocument.Parse(await response.Content.ReadAsStringAsync(invocation.Cancellation).ConfigureAwait(false));
        await session.FollowAsync(new ApiVolumePlan { Json = begun.RootElement }).ConfigureAwait(false);
    }

    private static async Task<HttpResponseMessage> SendAsync(VolumeSession session, HttpMethod method, HttpContent? content)
    {
        var cancellation = session.Invocation.Cancellation;
        using var request = new HttpRequestMessage(method, session.Api.Url(session.PathOf("files"), session.Namespace)) { Content = content };
        request.Headers.ExpectContinue = content is not null;
        var response = await session.Api.SendRawAsync(request, cancellation, AnswerWithin).ConfigureAwait(false);
        if (response.IsSuccessStatusCode) return response;
        using (response)
            throw new ApiException(response.StatusCode, (await response.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false)).Trim());
    }
}
