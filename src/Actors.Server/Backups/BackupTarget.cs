using System.Net;
using System.Net.Http.Headers;
using System.Xml;
using System.Xml.Linq;
using Actors.Machine;
using Actors.ObjectStore;

namespace Actors.Server.Backups;

internal abstract class BackupTarget
{
    /// <exception cref="ArgumentException">The target is neither an absolute path nor an address of S3.</exception>
    public static BackupTarget Of(BackupOptions options, TimeProvider time)
    {
        var target = options.Target ?? "";
        if (target.StartsWith("s3://", StringComparison.Ordinal))
            return new S3Target(target, options.S3, time);
        return Path.IsPathRooted(target) ? new DirectoryTarget(target) : throw new ArgumentException($"Backups cannot be stored in \"{target}\": expected an absolute path or s3://bucket/prefix");
    }

    /// <summary>The names and sizes of all files.</summary>
    public abstract Task<IReadOnlyList<(string Name, long Bytes)>> ListAsync(CancellationToken cancellationToken);

    /// <summary>Stores a file. It has its name only when it is complete.</summary>
    public abstract Task SaveAsync(string name, StateBackup backup, CancellationToken cancellationToken);

    public abstract Task DeleteAsync(string name, CancellationToken cancellationToken);
}

internal sealed class DirectoryTarget(string directory) : BackupTarget
{
    private const string Unfinished = ".part";

    public override Task<IReadOnlyList<(string Name, long Bytes)>> ListAsync(CancellationToken cancellationToken)
    {
        var folder = new DirectoryInfo(directory);
        return Task.FromResult<IReadOnlyList<(string, long)>>(folder.Exists ? [.. folder.EnumerateFiles().Select(file => (file.Name, file.Length))] : []);
    }

    public override async Task SaveAsync(string name, StateBackup backup, CancellationToken cancellationToken)
    {
        PrivateFiles.CreateDirectory(directory);
        var file = Path.Combine(directory, name);
        try
        {
            await using (var part = PrivateFiles.Create(file + Unfinished))
            {
                await backup.Content.CopyToAsync(part, cancellationToken).ConfigureAwait(false);
                part.Flush(flushToDisk: true);
            }

            File.Move(file + Unfinished, file, overwrite: true);
        }
        finally
        {
            // What does not fit would fill the disk with each attempt.
            File.Delete(file + Unfinished);
        }
    }

    public override Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        File.Delete(Path.Combine(directory, name));
        return Task.CompletedTask;
    }
}

/// <summary>A bucket of Amazon S3, MinIO and others.</summary>
internal sealed class S3Target : BackupTarget
{
    private const int MaxAnswerBytes = 8 << 20;
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    private static readonly HttpClient Http = new() { Timeout = Deadline, MaxResponseContentBufferSize = MaxAnswerBytes };
    private readonly S3Options _options;
    private readonly TimeProvider _time;
    private readonly string _prefix;

    internal Uri Bucket { get; }

    public S3Target(string target, S3Options options, TimeProvider time)
    {
        (_options, _time) = (options, time);
        var parts = target["s3://".Length..].Split('/', 2);
        if (parts[0].Length == 0)
            throw new ArgumentException($"\"{target}\" names no bucket: expected s3://bucket/prefix");

        // The certificate of *.s3.region.amazonaws.com does not cover a bucket with dots in its name.
        Bucket = options.Endpoint is { } endpoint ? new Uri($"{endpoint.TrimEnd('/')}/{parts[0]}/")
            : parts[0].Contains('.', StringComparison.Ordinal) ? new Uri($"https://s3.{options.Region}.amazonaws.com/{parts[0]}/")
            : new Uri($"https://{parts[0]}.s3.{options.Region}.amazonaws.com/");
        _prefix = parts.Length == 2 && parts[1].Trim('/') is { Length: > 0 } prefix ? prefix + "/" : "";
    }

    public override async Task<IReadOnlyList<(string Name, long Bytes)>> ListAsync(CancellationToken cancellationToken)
    {
        var found = new List<(string, long)>();
        string? next = null;
        do
        {
            var query = $"list-type=2&prefix={Uri.EscapeDataString(_prefix)}{(next is null ? "" : $"&continuation-token={Uri.EscapeDataString(next)}")}";
            using var response = await SendAsync(HttpMethod.Get, new Uri(Bucket, "?" + query), null, cancellationToken).ConfigureAwait(false);
            await using var body = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
            using var reader = XmlReader.Create(body, new XmlReaderSettings { Async = true, DtdProcessing = DtdProcessing.Prohibit, MaxCharactersInDocument = MaxAnswerBytes });
            var page = await XElement.LoadAsync(reader, LoadOptions.None, cancellationToken).ConfigureAwait(false);
            found.AddRange(page.Elements().Where(e => e.Name.LocalName == "Contents").Select(e => (Value(e, "Key")![_prefix.Length..], long.Parse(Value(e, "Size") ?? "0", System.Globalization.CultureInfo.InvariantCulture))));
            next = Value(page, "NextContinuationToken");
        }
        while (next is { Length: > 0 });
        return found;
    }

    public override async Task SaveAsync(string name, StateBackup backup, CancellationToken cancellationToken) =>
        (await SendAsync(HttpMethod.Put, AddressOf(name), backup, cancellationToken).ConfigureAwait(false)).Dispose();

    public override async Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        (await SendAsync(HttpMethod.Delete, AddressOf(name), null, cancellationToken).ConfigureAwait(false)).Dispose();

    private static string? Value(XElement parent, string name) => parent.Elements().FirstOrDefault(e => e.Name.LocalName == name)?.Value;

    private Uri AddressOf(string name) => new(Bucket, string.Join('/', (_prefix + name).Split('/').Select(Uri.EscapeDataString)));

    /// <exception cref="IOException">The store refused it.</exception>
    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, Uri address, StateBackup? body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, address);
        S3Signature.Sign(request, new S3Credentials(_options.AccessKeyId, _options.SecretAccessKey, ""), _options.Region, _time.GetUtcNow(), body?.Sha256 ?? S3Signature.EmptyHash);
        if (body is not null)
        {
            request.Content = new StreamContent(body.Content);
            request.Content.Headers.ContentLength = body.Content.Length;
            request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
        }

        var response = await Http.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (response.IsSuccessStatusCode || (method == HttpMethod.Delete && response.StatusCode == HttpStatusCode.NotFound))
            return response;
        using (response)
        {
            var answer = await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
            throw new IOException($"{address.Host} answered {(int)response.StatusCode} to {method} {address.AbsolutePath}: {(answer.Length > 300 ? answer[..300] : answer)}");
        }
    }
}
