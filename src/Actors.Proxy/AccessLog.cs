using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Unicode;
using Actors.Ingress;
using Microsoft.AspNetCore.Http;

namespace Actors.Proxy;

/// <summary>Writes a line for each HTTP request to a job, without its query and headers. A request never waits for the disk.</summary>
internal sealed class AccessLog : IAsyncDisposable
{
    private const int MaxPath = 1000;
    private const int MaxLineBytes = 4096;

    /// <summary>Of one job. Further lines are dropped until the disk has caught up.</summary>
    private const int MaxPendingBytes = 8 * 1024 * 1024;

    private static readonly TimeSpan WriteEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>A file is deleted as a whole, so it covers a limited time.</summary>
    private static readonly TimeSpan FileSpan = TimeSpan.FromHours(12);

    private static readonly TimeSpan PruneEvery = TimeSpan.FromHours(1);

    private readonly AccessLogFiles _files;
    private readonly Dictionary<(string Namespace, string Job), JobLog> _jobs = [];
    private readonly Lock _lock = new();
    private readonly PeriodicTimer _timer = new(WriteEvery);
    private readonly Task _writing;

    public AccessLog(string directory)
    {
        _files = new AccessLogFiles(directory);
        _writing = WriteAsync();
    }

    /// <param name="target">Null: the proxy has answered itself.</param>
    /// <param name="begun">The timestamp of its arrival.</param>
    public void Add(HttpContext context, IPAddress? caller, string host, JobService service, Target? target, long begun)
    {
        var whole = context.Request.Path.ToUriComponent();
        var path = whole.AsSpan(0, Math.Min(whole.Length, MaxPath));
        var duration = (long)Stopwatch.GetElapsedTime(begun).TotalMilliseconds;
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        lock (_lock)
        {
            if (!_jobs.TryGetValue((service.Namespace, service.Job), out var log)) _jobs[(service.Namespace, service.Job)] = log = new JobLog();
            if (log.Pending.WrittenCount > MaxPendingBytes) return;
            var isWritten = Utf8.TryWrite(
                log.Pending.GetSpan(MaxLineBytes + host.Length + context.Request.Method.Length),
                CultureInfo.InvariantCulture,
                $"{now}\t{target?.Allocation}\t{service.Name}\t{caller} {context.Request.Method} {host}{path} {context.Response.StatusCode} {duration}ms\n",
                out var length);
            if (isWritten) log.Pending.Advance(length);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _writing.ConfigureAwait(false);
    }

    private async Task WriteAsync()
    {
        var pruned = DateTimeOffset.MinValue;
        for (var isRunning = true; isRunning;)
        {
            isRunning = await _timer.WaitForNextTickAsync().ConfigureAwait(false);
            var now = DateTimeOffset.UtcNow;
            try
            {
                foreach (var (job, log) in TakePending()) Append(job, log, now);
                if (now - pruned < PruneEvery) continue;
                pruned = now;
                _files.Prune(now);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // With a full disk, the requests matter more than their lines.
            }
        }
    }

    private List<KeyValuePair<(string Namespace, string Job), JobLog>> TakePending()
    {
        lock (_lock)
        {
            foreach (var log in _jobs.Values)
            {
                log.Taken.ResetWrittenCount();
                (log.Pending, log.Taken) = (log.Taken, log.Pending);
            }

            return [.. _jobs.Where(job => job.Value.Taken.WrittenCount > 0)];
        }
    }

    private void Append((string Namespace, string Job) job, JobLog log, DateTimeOffset now)
    {
        // A write that fails may leave half a line, so the next one begins another file.
        var file = log.File is { } current && now - current.Begun < FileSpan ? current : (Path: _files.Begin(job.Namespace, job.Job, now), Begun: now);
        log.File = null;
        using var stream = new FileStream(file.Path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        stream.Write(log.Taken.WrittenSpan);
        if (stream.Length < AccessLogFiles.MaxFileBytes) log.File = file;
    }

    private sealed class JobLog
    {
        public ArrayBufferWriter<byte> Pending { get; set; } = new();

        public ArrayBufferWriter<byte> Taken { get; set; } = new();

        public (string Path, DateTimeOffset Begun)? File { get; set; }
    }
}
