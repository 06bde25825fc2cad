namespace Actors.Connection.Answers;

/// <summary>The body of an answer, as it arrives. If it breaks off, reading throws an <see cref="IOException"/> that names the agent.</summary>
public sealed class AnswerStream : Stream
{
    private readonly HttpResponseMessage _response;
    private readonly Stream _body;
    private readonly Uri _agent;

    private AnswerStream(HttpResponseMessage response, Stream body, Uri agent) => (_response, _body, _agent) = (response, body, agent);

    /// <summary>The hash that the agent announced, such as <c>sha-256=…</c>, or null.</summary>
    public string? Digest => _response.Headers.TryGetValues("Digest", out var values) ? values.FirstOrDefault() : null;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>The stream owns the response.</summary>
    public static async Task<AnswerStream> OpenAsync(HttpResponseMessage response, Uri agent, CancellationToken cancellation) =>
        new(response, await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false), agent);

    public async Task<byte[]> ReadToEndAsync(CancellationToken cancellation)
    {
        using var all = new MemoryStream();
        await CopyToAsync(all, cancellation).ConfigureAwait(false);
        return all.ToArray();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            return await _body.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            throw new IOException(DescribeBreak(_agent), e);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    internal static string DescribeBreak(Uri agent) => $"The answer of the agent at {agent} is incomplete, because the connection ended. Try again.";

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _body.Dispose();
            _response.Dispose();
        }

        base.Dispose(disposing);
    }
}
