using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Text;
using Actors.Contracts.Images;
using Docker.DotNet.Models;

namespace Actors.Drivers.Docker;

/// <summary>
/// Keeps tasks from running the region's images of other namespaces. The engine has what the node pulled for any task, and gives it to whoever knows
/// its name, its mark or a few digits of its ID, without asking the registry.
/// </summary>
internal static class CachedImageGuard
{
    private static readonly HttpClient Agent = new(new SocketsHttpHandler
    {
        UseProxy = false,
        AllowAutoRedirect = false,

        // The address is one of this machine, and the agent's certificate names another host.
        SslOptions = new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, _, _, _) => true },
    })
    {
        Timeout = TimeSpan.FromSeconds(10),
    };

    /// <summary>Refuses an image that the task could not have pulled itself.</summary>
    /// <param name="local">What the engine has under the name; null: nothing.</param>
    /// <param name="findCredentials">Finds the task's own credentials for an image.</param>
    /// <exception cref="DriverException">The task may not run it, or the agent does not answer.</exception>
    public static async Task CheckAsync(
        TaskConfig task,
        RegionImageAccess access,
        ImageReference asked,
        ImageInspectResponse? local,
        Func<ImageReference, AuthConfig?> findCredentials,
        CancellationToken cancellationToken)
    {
        var names = NamesOf(task, asked, local);
        var address = ImageReference.HostOf(access.Root);
        if (names.Exists(name => name.Registry != address || name.Repository.Split('/') is not [_, var home, _, ..] || access.Namespaces.Contains(home)))
            return;
        foreach (var name in names.DistinctBy(name => name.Repository))
        {
            var credentials = await Task.Run(() => findCredentials(name), cancellationToken).ConfigureAwait(false);
            if (await MayPullAsync(access, name, credentials, cancellationToken).ConfigureAwait(false))
                return;
        }

        // Whoever guessed an ID does not learn the namespace.
        throw new DriverException($"Image {asked} belongs to another namespace of the region. {RegionImageAccess.Advice("<namespace>")}", recoverable: false);
    }

    /// <summary>The name that was asked for if the image has it, so that a public image stays public when a namespace has a copy. Otherwise all its names.</summary>
    private static List<ImageReference> NamesOf(TaskConfig task, ImageReference asked, ImageInspectResponse? local)
    {
        var known = (local?.RepoTags ?? []).Concat(local?.RepoDigests ?? []).Select(ImageReference.Parse).ToList();
        var names = known.Count == 0 || known.Exists(name => name.FamiliarName == asked.FamiliarName) ? [asked] : known;
        return [.. names.Select(name => ImageMark.Unmark(name, task.NodeId))];
    }

    private static async Task<bool> MayPullAsync(RegionImageAccess access, ImageReference image, AuthConfig? credentials, CancellationToken cancellationToken)
    {
        var path = string.Join('/', image.Repository.Split('/').Skip(1).Select(Uri.EscapeDataString));
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{access.Root}v2/{path}/tags/list?n=0");
        if (credentials is not null)
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{credentials.Username}:{credentials.Password}")));
        try
        {
            using var answer = await Agent.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);

            // Only those who may read a namespace learn that it has no such image.
            return (int)answer.StatusCode < 500
                ? answer.StatusCode is HttpStatusCode.OK or HttpStatusCode.NotFound
                : throw new HttpRequestException($"it answered {(int)answer.StatusCode}");
        }
        catch (Exception e) when (e is HttpRequestException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw new DriverException($"Cannot ask the region whether the task may run an image of another namespace: {e.Message}", recoverable: true, e);
        }
    }
}
