using System.Text.Json;
using Actors.Api.Access;
using Actors.Api.Forwarding;
using Actors.Api.Hosting;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.Contracts.Images;
using Actors.Server;
using Actors.Server.Admission;
using Actors.Server.Images;
using Actors.State.Access;
using Actors.State.Images;
using Actors.State.Volumes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;

namespace Actors.Api.Images;

/// <summary>The OCI distribution API: <c>docker push</c> and <c>pull</c>, Podman, the .NET SDK and others use it.</summary>
internal sealed partial class RegistryEndpoints(
    IRegion region, ApiOptions options, JobAdmission admission, RequestAccess access, ImageStore store, FileTransfers transfers,
    ServerForwarder forwarder, TimeProvider time, ILogger<RegistryEndpoints> log)
{
    /// <summary>Names the server that has an upload, in the address of the upload.</summary>
    private const string ServerParameter = "server";

    public void Map(IEndpointRouteBuilder endpoints)
    {
        endpoints.Map("/v2/{**rest}", InvokeAsync).WithMetadata(new ExcludeFromDescriptionAttribute());
    }

    private async Task InvokeAsync(HttpContext context)
    {
        context.Response.Headers["Docker-Distribution-Api-Version"] = "registry/2.0";
        var request = new ApiRequest(context, region, options, admission, time);
        try
        {
            var credentials = ImagePass.Read(context.Request.Headers.Authorization.ToString());
            if (credentials is not null)
                context.Request.Headers[RequestAccess.TokenHeader] = credentials.Password;
            var rest = context.GetRouteValue("rest") as string ?? "";
            if (rest.Length == 0)
                await access.RunAsync(request, Need.Filtered, GreetAsync);
            else if (credentials is { IsServer: true })
                await AnswerServerAsync(request, RegistryPath.Parse(rest), credentials);
            else if (credentials is not null && credentials.TryReadNode(out var node))
                await AnswerNodeAsync(request, RegistryPath.Parse(rest), credentials, node);
            else
                await AnswerAsync(request, RegistryPath.Parse(rest));
        }
        catch (Exception e) when (context.RequestAborted.IsCancellationRequested && e is OperationCanceledException or IOException)
        {
            // The caller is gone.
        }
        catch (Exception e) when (!context.Response.HasStarted)
        {
            await AnswerErrorAsync(request, e);
        }
    }

    // A client without credentials learns from this answer that it needs some.
    private Task GreetAsync(ApiRequest request) => access.IsEnabled && !request.Caller.IsIdentified ? throw ApiException.Denied(null) : WriteJsonAsync(request, json => { });

    private Task AnswerAsync(ApiRequest request, RegistryPath path)
    {
        var isRead = HttpMethods.IsGet(request.Http.Request.Method) || HttpMethods.IsHead(request.Http.Request.Method);
        var need = new Need(_ => Requirement.InNamespace(path.Namespace, isRead && path.Kind != "uploads" ? Capabilities.ReadJob : Capabilities.SubmitJob));
        return access.RunAsync(request, need, _ => HandleAsync(request, path));
    }

    /// <summary>A node reads what its allocations need, and its work on volumes.</summary>
    private async Task AnswerNodeAsync(ApiRequest request, RegistryPath path, ImagePass pass, NodeId id)
    {
        if (!HttpMethods.IsGet(request.Http.Request.Method) && !HttpMethods.IsHead(request.Http.Request.Method))
            throw ApiException.Denied(null);
        if (!MayRead(region.State, path, pass, id) && !MayRead(await region.Replica.ReadConsistentAsync(request.Aborted), path, pass, id))
            throw ApiException.Denied(null);
        await HandleAsync(request, path);
    }

    private bool MayRead(State.RegionState state, RegistryPath path, ImagePass pass, NodeId id) =>
        state.FindNode(id) is { } node
        && pass.IsValid(node.SecretId, time.GetUtcNow())
        && state.AllocationsOfNode(id).Where(allocation => !allocation.ClientTerminal)
            .Select(allocation => state.FindJobVersion(allocation.JobId, allocation.JobVersion)).Concat(state.JobsWorkedFor(id))
            .Any(job => job is not null && ImageUse.NeedsRepository(job, path.Repository));

    /// <summary>Another server copies what this one has, or wants this one to copy.</summary>
    private async Task AnswerServerAsync(ApiRequest request, RegistryPath path, ImagePass pass)
    {
        if (!pass.IsValid(region.State.Operator.Images.Key, time.GetUtcNow()) && !pass.IsValid((await region.Replica.ReadConsistentAsync(request.Aborted)).Operator.Images.Key, time.GetUtcNow()))
            throw ApiException.Denied(null);
        if (path.Kind == FileTransfers.CopyPath && await transfers.FetchAsync(path.Namespace, path.Item, request.Aborted))
            request.Http.Response.StatusCode = 201;
        else if (path.Kind == "blobs" && store.Find(path.Item) is { } file && IsVisible(region.State, path.Namespace, path.Item))
            await SendAsync(request, file, path.Item, "application/octet-stream");
        else
            throw RegistryException.UnknownBlob(path.Namespace, path.Item);
    }

    /// <summary>The bytes of an upload are on the server that began it.</summary>
    private async Task PassOnAsync(ApiRequest request, string server)
    {
        if (region.Members.FirstOrDefault(member => member.Name == server) is not { } owner
            || await forwarder.TryForwardAsync(request.Http, [owner.RpcAddress], new KeyValuePair<string, string>("X-Actors-Forwarded-By", region.ServerName)) is not null)
            throw new RegistryException(404, "BLOB_UPLOAD_UNKNOWN", $"Server {server}, which has the upload, does not answer. Begin again");
    }

    private Task HandleAsync(ApiRequest request, RegistryPath path) => path is { Kind: "uploads", Item.Length: > 0 } && request.Parameter(ServerParameter) is { Length: > 0 } server && server != region.ServerName
        ? PassOnAsync(request, server)
        : HandleHereAsync(request, path);

    private Task HandleHereAsync(ApiRequest request, RegistryPath path) => (request.Http.Request.Method, path.Kind) switch
    {
        ("GET" or "HEAD", "manifests") => ReadManifestAsync(request, path),
        ("PUT", "manifests") => WriteManifestAsync(request, path),
        ("GET" or "HEAD", "blobs") => ReadBlobAsync(request, path),
        ("POST", "uploads") => StartUploadAsync(request, path),
        ("GET", "uploads") => DescribeUploadAsync(request, path),
        ("PATCH", "uploads") => ContinueUploadAsync(request, path),
        ("PUT", "uploads") => FinishUploadAsync(request, path),
        ("DELETE", "uploads") => CancelUploadAsync(request, path),
        ("GET", "tags") => ListTagsAsync(request, path),
        ("GET", "referrers") => ListReferrersAsync(request, path),
        _ => throw new RegistryException(405, "UNSUPPORTED", "The region deletes images by itself when no job needs them anymore. This operation is not supported"),
    };

    private async Task ListTagsAsync(ApiRequest request, RegistryPath path)
    {
        var images = (await request.ReadOnceAsync()).Operator.Images;
        var tags = images.TagsOf(path.Repository).ToList();
        if (tags.Count == 0 && !images.Images.Values.Any(image => image.Namespace == path.Namespace && image.Name == path.Name))
            throw new RegistryException(404, "NAME_UNKNOWN", $"Image {path.Repository} does not exist in this region");
        var after = request.Parameter("last");
        var rest = tags.Where(tag => string.CompareOrdinal(tag, after) > 0);
        if (int.TryParse(request.Parameter("n"), out var most) && most >= 0)
        {
            var page = rest.Take(most).ToList();
            if (page.Count > 0 && page[^1] != tags[^1])
                request.Http.Response.Headers.Link = $"</v2/{path.Repository}/tags/list?n={most}&last={page[^1]}>; rel=\"next\"";
            rest = page;
        }

        await WriteJsonAsync(request, json =>
        {
            json.WriteString("name", path.Repository);
            json.WriteStartArray("tags");
            foreach (var tag in rest)
                json.WriteStringValue(tag);
            json.WriteEndArray();
        });
    }

    private async Task AnswerErrorAsync(ApiRequest request, Exception error)
    {
        var (status, code, message) = Describe(request, error);
        var response = request.Http.Response;
        if (status >= 500 && error is not (ImageException or RegionUnavailableException or RegistryException))
            LogFailed(request.Http.Request.Method, request.Http.Request.Path, error);
        response.StatusCode = status;
        if (status == 401)
            response.Headers.WWWAuthenticate = $"Basic realm=\"{region.Name}\"";
        await WriteJsonAsync(request, json =>
        {
            json.WriteStartArray("errors");
            json.WriteStartObject();
            json.WriteString("code", code);
            json.WriteString("message", message);
            json.WriteEndObject();
            json.WriteEndArray();
        });
    }

    private (int Status, string Code, string Message) Describe(ApiRequest request, Exception error)
    {
        switch (error)
        {
            case RegistryException e:
                return (e.Status, e.Code, e.Message);
            case ImageException e:
                return e.Problem switch
                {
                    ImageProblem.UnknownUpload => (404, "BLOB_UPLOAD_UNKNOWN", e.Message),
                    ImageProblem.WrongRange => (416, "BLOB_UPLOAD_INVALID", e.Message),
                    ImageProblem.TooManyUploads => (429, "TOOMANYREQUESTS", e.Message),
                    ImageProblem.WrongDigest => (400, "DIGEST_INVALID", e.Message),
                    ImageProblem.TooFewServers or ImageProblem.BucketUnavailable => (409, "UNAVAILABLE", e.Message),

                    // Docker shows the reason only of errors below 500, and repeats the upload unless it is denied.
                    _ => (413, "DENIED", e.Message),
                };
            case ApiException { Status: 403 } when access.IsEnabled && !request.Caller.IsIdentified:
                return (401, "UNAUTHORIZED", "Log in with any user name and an access token as the password");
            default:
                var (status, message) = ApiRoutes.Describe(error, request.Http.TraceIdentifier);
                return (status, status switch { 403 => "DENIED", 429 => "TOOMANYREQUESTS", _ => "UNKNOWN" }, message);
        }
    }

    private static async Task WriteJsonAsync(ApiRequest request, Action<Utf8JsonWriter> write, string contentType = "application/json")
    {
        using var buffer = new MemoryStream();
        await using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        var response = request.Http.Response;
        response.ContentType = contentType;
        response.ContentLength = buffer.Length;
        if (!HttpMethods.IsHead(request.Http.Request.Method))
            await response.Body.WriteAsync(buffer.GetBuffer().AsMemory(0, (int)buffer.Length), request.Aborted);
    }

    private static void AllowBody(HttpContext context, long? most)
    {
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = most;
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Method} {Path} failed")]
    private partial void LogFailed(string method, PathString path, Exception error);
}
