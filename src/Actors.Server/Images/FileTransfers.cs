using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using Actors.Contracts;
using Actors.Contracts.Images;
using Actors.ObjectStore;
using Actors.Server.Hosting;
using Actors.Tls;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Images;

/// <summary>Transfers files between the servers of a region: backups, and parts of images, which may also be in a bucket.</summary>
public sealed partial class FileTransfers(ServerOptions options, IRegion region, ImageStore store, TimeProvider time, ILoggerFactory loggers) : IDisposable
{
    /// <summary>Marks a request of a server: it is answered with what is there, and not passed on.</summary>
    public const string CopyPath = "copies";

    private const int MaxTransfers = 8;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A server that sends nothing for so long is away.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(30);

    /// <summary>How long the other servers may take for a whole image.</summary>
    private static readonly TimeSpan SpreadWithin = TimeSpan.FromMinutes(30);

    private static readonly TimeSpan CommandWithin = TimeSpan.FromSeconds(10);

    // Operators filter logs by category, so it stays as it was released.
    private readonly ILogger _log = loggers.CreateLogger("Actors.Server.Images.ImageTransfers");
    private readonly SemaphoreSlim _turns = new(MaxTransfers);
    private readonly ConcurrentDictionary<string, Lazy<Task<bool>>> _running = new();
    private readonly HttpMessageInvoker _http = new(new AgentHttpHandler(options.Tls, PeerRoles.Server, tls => new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        ConnectTimeout = ConnectTimeout,
        EnableMultipleHttp2Connections = true,
        KeepAlivePingDelay = TimeSpan.FromSeconds(5),
        KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
        SslOptions = tls,
    }));

    /// <summary>Null: the region has none.</summary>
    internal ImageBucket? Bucket { get; } = options.Images.Bucket is { } target ? new ImageBucket(new S3Bucket(target, options.Images.S3, time), store, time) : null;

    private IReadOnlyList<ServerMember> Others => [.. region.Members.Where(member => member.Name != region.ServerName && member.Status != "stopped")];

    /// <summary>Makes sure that this server has a part, which it may have to copy from another one or from the bucket.</summary>
    /// <param name="ofNamespace">The namespace whose images have it.</param>
    /// <returns>False: no server that answers has it.</returns>
    /// <exception cref="ImageException">This server has no space for it, or the bucket is unavailable.</exception>
    public async Task<bool> FetchAsync(string ofNamespace, string digest, CancellationToken cancellationToken)
    {
        if (await store.IsDamagedAsync(digest, cancellationToken).ConfigureAwait(false) && store.Find(digest) is { } damaged)
        {
            // It counts as missing, so that it is copied or pushed again.
            LogDamaged(damaged.FullName);
            damaged.Delete();
        }

        if (Bucket is null ? store.Find(digest) is not null : store.TryUse(digest))
            return true;
        if (Others.Count == 0 && Bucket is null)
            return false;
        var key = $"{ofNamespace}/{digest}";
        var copy = _running.GetOrAdd(key, _ => new Lazy<Task<bool>>(() => CopyAsync(ofNamespace, digest)));
        try
        {
            return await copy.Value.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            if (copy.Value.IsCompleted)
                _running.TryRemove(KeyValuePair.Create(key, copy));
        }
    }

    /// <summary>Lets the other servers copy parts, and waits until a majority of all servers has them. With a bucket, stores them there instead.</summary>
    /// <exception cref="ImageException">Too few servers could copy them, or the bucket is unavailable.</exception>
    public async Task SpreadAsync(string ofNamespace, IReadOnlyCollection<string> digests, CancellationToken cancellationToken)
    {
        if (Bucket is not null)
        {
            await StoreInBucketAsync(Bucket, ofNamespace, digests, cancellationToken).ConfigureAwait(false);
            return;
        }

        var others = Others;
        var missing = (others.Count + 1) / 2;
        var copies = others.Select(server => AskAsync(server, ofNamespace, digests)).ToList();
        var problems = new List<string>();
        while (missing > 0 && copies.Count > 0)
        {
            var done = await Task.WhenAny(copies).WaitAsync(cancellationToken).ConfigureAwait(false);
            copies.Remove(done);
            if (await done.ConfigureAwait(false) is { } problem)
                problems.Add(problem);
            else
                missing--;
        }

        if (missing > 0)
            throw new ImageException(ImageProblem.TooFewServers, $"A majority of the region's servers must store an image. {string.Join(". ", problems)}. Try again when they are back");
    }

    public void Dispose()
    {
        _http.Dispose();
        _turns.Dispose();
    }

    private async Task StoreInBucketAsync(ImageBucket bucket, string ofNamespace, IEnumerable<string> digests, CancellationToken cancellationToken)
    {
        try
        {
            await GetKeyAsync(cancellationToken).ConfigureAwait(false);
            var images = region.State.Operator.Images;
            foreach (var digest in digests)
            {
                // A part that no image has is stored again even if it is there: its new time keeps it from being deleted meanwhile.
                if (images.HasPart(ofNamespace, digest) && await bucket.HasAsync(images, digest, cancellationToken).ConfigureAwait(false))
                    continue;
                await FetchAsync(ofNamespace, digest, cancellationToken).ConfigureAwait(false);
                await bucket.PutAsync(images, digest, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (IsOutage(e) && !cancellationToken.IsCancellationRequested)
        {
            throw new ImageException(ImageProblem.BucketUnavailable, $"Cannot store the image in the region's bucket: {e.Message}");
        }
    }

    /// <summary>Has another server copy parts.</summary>
    /// <returns>Why it does not have them; null: it has.</returns>
    private async Task<string?> AskAsync(ServerMember server, string ofNamespace, IReadOnlyCollection<string> digests)
    {
        using var deadline = new CancellationTokenSource(SpreadWithin, time);
        try
        {
            foreach (var digest in digests)
            {
                using var response = await SendAsync(HttpMethod.Put, server, $"/v2/{ofNamespace}/any/{CopyPath}/{digest}", deadline.Token).ConfigureAwait(false);
                if (!response.IsSuccessStatusCode)
                    return $"Server {server.Name} could not copy {digest}: {await response.Content.ReadAsStringAsync(deadline.Token).ConfigureAwait(false)}";
            }

            return null;
        }
        catch (Exception e) when (IsOutage(e))
        {
            return $"Server {server.Name} does not answer: {e.GetBaseException().Message}";
        }
    }

    private async Task<bool> CopyAsync(string ofNamespace, string digest)
    {
        await _turns.WaitAsync().ConfigureAwait(false);
        try
        {
            Exception? failure = null;
            try
            {
                // The bucket does not know to which namespace a part belongs.
                var images = region.State.Operator.Images;
                if (Bucket is not null && images.HasPart(ofNamespace, digest) && await Bucket.FetchAsync(images, ofNamespace, digest).ConfigureAwait(false))
                    return store.TryUse(digest);
            }
            catch (Exception e) when (IsOutage(e))
            {
                failure = e;
            }
            catch (ImageException e) when (e.Problem == ImageProblem.WrongDigest)
            {
                // It counts as missing, so that the next push uploads it again.
                await Bucket!.RemoveAsync(region.State.Operator.Images, digest, CancellationToken.None).ConfigureAwait(false);
            }

            foreach (var server in Others.OrderBy(server => server.Status != "alive").ThenBy(_ => Random.Shared.Next()))
            {
                if (await TryCopyAsync(server, ofNamespace, digest).ConfigureAwait(false))
                    return true;
            }

            return failure is null ? false : throw new ImageException(ImageProblem.BucketUnavailable, $"Cannot read {digest} from the region's bucket: {failure.Message}");
        }
        finally
        {
            _turns.Release();
        }
    }

    private async Task<bool> TryCopyAsync(ServerMember server, string ofNamespace, string digest)
    {
        using var silence = new CancellationTokenSource(Silence, time);
        try
        {
            using var response = await SendAsync(HttpMethod.Get, server, $"/v2/{ofNamespace}/any/blobs/{digest}", silence.Token).ConfigureAwait(false);
            if (response.StatusCode != HttpStatusCode.OK)
                return false;
            await using var body = await response.Content.ReadAsStreamAsync(silence.Token).ConfigureAwait(false);
            await store.AddAsync(ofNamespace, digest, new WatchedStream(body, () => silence.CancelAfter(Silence)), silence.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (IsOutage(e) || e is ImageException { Problem: ImageProblem.WrongDigest })
        {
            LogFailed(digest, server.Name, e.GetBaseException().Message);
            return false;
        }
    }

    /// <summary>Sends a request to another server, with the pass of this one.</summary>
    internal async Task<HttpResponseMessage> SendAsync(
        HttpMethod method, ServerMember server, string path, CancellationToken cancellationToken, HttpContent? content = null)
    {
        var scheme = options.Tls is { Options.Rpc: true } ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        using var request = new HttpRequestMessage(method, $"{scheme}://{server.RpcAddress}{path}") { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };
        request.Content = content;
        var pass = ImagePass.OfServer(region.ServerName, await GetKeyAsync(cancellationToken).ConfigureAwait(false), time.GetUtcNow() + SpreadWithin);
        request.Headers.TryAddWithoutValidation("Authorization", pass.ToHeader());
        return await _http.SendAsync(request, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The key with which servers prove to each other who they are. The first one that needs it makes it.</summary>
    private async Task<string> GetKeyAsync(CancellationToken cancellationToken)
    {
        if (region.State.Operator.Images.Key is { Length: > 0 } known)
            return known;
        var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        var reply = await region.SendAsync(new ShareImageKey(new CommandContext(Guid.NewGuid().ToString("D"), time.GetUtcNow() + CommandWithin), key), cancellationToken).ConfigureAwait(false);
        return reply is CommandRefused refused ? throw new HttpRequestException(refused.Message) : region.State.Operator.Images.Key;
    }

    internal static bool IsOutage(Exception e) => e is HttpRequestException or IOException or OperationCanceledException or RegionUnavailableException;

    [LoggerMessage(Level = LogLevel.Warning, Message = "File {File} is damaged, and is replaced if another copy is intact. Check the disk of this server")]
    internal partial void LogDamaged(string file);

    [LoggerMessage(Level = LogLevel.Information, Message = "Part {Digest} of an image could not be copied from server {Server}: {Reason}")]
    private partial void LogFailed(string digest, string server, string reason);
}
