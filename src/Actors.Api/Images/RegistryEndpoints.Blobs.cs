using System.Globalization;
using Actors.Api.Http;
using Actors.Contracts.Images;
using Actors.Server.Images;
using Actors.State;
using Actors.State.Access;
using Actors.State.Operators;
using Microsoft.AspNetCore.Http;

namespace Actors.Api.Images;

/// <summary>Layers and configurations: how they are read and uploaded.</summary>
internal sealed partial class RegistryEndpoints
{
    private async Task ReadBlobAsync(ApiRequest request, RegistryPath path)
    {
        // Who asks only whether it is there would upload it.
        var isUpload = HttpMethods.IsHead(request.Http.Request.Method);
        var file = await (isUpload ? FindForUploadAsync(request, path) : FindAsync(request, path.Namespace, path.Item))
            ?? throw (!isUpload && region.State.Operator.Images.HasPart(path.Namespace, path.Item) ? RegistryException.MissingPart(path.Repository, path.Item) : RegistryException.UnknownBlob(path.Repository, path.Item));

        // The caller relies on it from now on.
        if (isUpload)
            store.KeepRecent(path.Namespace, path.Item);
        await SendAsync(request, file, path.Item, "application/octet-stream");
    }

    // The answer to HEAD has no room for a reason. The push learns it when it stores its manifest.
    private async Task<FileInfo?> FindForUploadAsync(ApiRequest request, RegistryPath path)
    {
        try
        {
            return await FindAsync(request, path.Namespace, path.Item);
        }
        catch (ImageException e) when (e.Problem == ImageProblem.BucketUnavailable)
        {
            return null;
        }
    }

    /// <summary>Finds a part that the images of a namespace may use, here or on another server.</summary>
    private async Task<FileInfo?> FindAsync(ApiRequest request, string ofNamespace, string digest)
    {
        // What is not known here may have been uploaded to another server a moment ago.
        var isVisible = IsVisible(region.State, ofNamespace, digest) || IsVisible(await request.ReadOnceAsync(), ofNamespace, digest);
        return (isVisible || store.Find(digest) is null) && await transfers.FetchAsync(ofNamespace, digest, request.Aborted) ? store.Find(digest) : null;
    }

    private static Task SendAsync(ApiRequest request, FileInfo file, string digest, string contentType)
    {
        var headers = request.Http.Response.Headers;
        headers["Docker-Content-Digest"] = digest;
        headers.ETag = $"\"{digest}\"";
        return TypedResults.PhysicalFile(file.FullName, contentType, enableRangeProcessing: true).ExecuteAsync(request.Http);
    }

    private bool IsVisible(RegionState state, string ofNamespace, string digest) =>
        store.IsRecent(ofNamespace, digest) || state.Operator.Images.HasPart(ofNamespace, digest);

    private async Task StartUploadAsync(ApiRequest request, RegistryPath path)
    {
        await ThrowIfHomelessAsync(request, path);
        var (mount, digest) = (request.Parameter("mount"), request.Parameter("digest"));
        if (RegionImage.IsDigest(mount) && MayMount(request, path, mount))
        {
            store.KeepRecent(path.Namespace, mount);
            AnswerCreated(request, path, mount);
            return;
        }

        var id = store.StartUpload(path.Namespace, region.State.Operator.Images).Id;
        if (digest.Length > 0)
        {
            await FinishAsync(request, path, id, digest);
            return;
        }

        AnswerProgress(request, path, id, 0, 202);
    }

    // The namespace may have been created on another server a moment ago.
    private async Task ThrowIfHomelessAsync(ApiRequest request, RegistryPath path)
    {
        if (region.State.Operator.FindNamespace(path.Namespace) is null && (await request.ReadOnceAsync()).Operator.FindNamespace(path.Namespace) is null)
            throw new RegistryException(404, "NAME_UNKNOWN", OperatorState.MissingNamespace(path.Namespace));
    }

    /// <summary>A layer of another image need not be uploaded again if the caller may read that image.</summary>
    private bool MayMount(ApiRequest request, RegistryPath path, string digest)
    {
        var other = request.Parameter("from") is { Length: > 0 } from ? from.Split('/')[0] : path.Namespace;
        return store.Find(digest) is not null && IsVisible(region.State, other, digest) && Requirement.InNamespace(other, Capabilities.ReadJob).IsMetBy(request.Caller.Rights);
    }

    private Task DescribeUploadAsync(ApiRequest request, RegistryPath path)
    {
        AnswerProgress(request, path, path.Item, store.LengthOf(new Upload(path.Namespace, path.Item)), 204);
        return Task.CompletedTask;
    }

    private async Task ContinueUploadAsync(ApiRequest request, RegistryPath path) =>
        AnswerProgress(request, path, path.Item, await AppendAsync(request, new Upload(path.Namespace, path.Item)), 202);

    private async Task FinishUploadAsync(ApiRequest request, RegistryPath path)
    {
        if (!RegionImage.IsDigest(request.Parameter("digest")))
            throw new RegistryException(400, "DIGEST_INVALID", $"The upload ends with \"{request.Parameter("digest")}\". Expected ?digest=sha256:…");
        await FinishAsync(request, path, path.Item, request.Parameter("digest"));
    }

    private Task CancelUploadAsync(ApiRequest request, RegistryPath path)
    {
        store.CancelUpload(new Upload(path.Namespace, path.Item));
        request.Http.Response.StatusCode = 204;
        return Task.CompletedTask;
    }

    private async Task FinishAsync(ApiRequest request, RegistryPath path, string id, string digest)
    {
        var upload = new Upload(path.Namespace, id);
        await AppendAsync(request, upload);
        await store.FinishAsync(upload, digest, request.Aborted);
        AnswerCreated(request, path, digest);
    }

    private Task<long> AppendAsync(ApiRequest request, Upload upload)
    {
        AllowBody(request.Http, store.Options.MaxImageBytes);
        var range = request.Http.Request.Headers.ContentRange.ToString();
        long? start = null;
        if (range.Length > 0)
        {
            start = long.TryParse(range.Replace("bytes ", "", StringComparison.Ordinal).Split('-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var from)
                ? from
                : throw new RegistryException(416, "BLOB_UPLOAD_INVALID", $"Content-Range: expected <first>-<last>, found \"{range}\"");
        }

        return store.AppendAsync(upload, request.Http.Request.Body, start, request.Http.Request.ContentLength, region.State.Operator.Images, request.Aborted);
    }

    private void AnswerProgress(ApiRequest request, RegistryPath path, string id, long length, int status)
    {
        var response = request.Http.Response;
        response.StatusCode = status;
        response.Headers.Location = $"/v2/{path.Repository}/blobs/uploads/{id}{(region.Members.Count > 1 ? $"?{ServerParameter}={Uri.EscapeDataString(region.ServerName)}" : "")}";
        response.Headers["Docker-Upload-Uuid"] = id;
        response.Headers.Range = $"0-{Math.Max(0, length - 1)}";
    }

    private static void AnswerCreated(ApiRequest request, RegistryPath path, string digest, string kind = "blobs")
    {
        var response = request.Http.Response;
        response.StatusCode = 201;
        response.Headers.Location = $"/v2/{path.Repository}/{kind}/{digest}";
        response.Headers["Docker-Content-Digest"] = digest;
    }
}
