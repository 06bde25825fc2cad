namespace Actors.Proxy;

/// <summary>A connection to an instance that takes turns with others.</summary>
internal sealed class FairStream(Stream inner) : Stream
{
    private ThreadShare _turn;

    public override bool CanRead => inner.CanRead;

    public override bool CanWrite => inner.CanWrite;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // HttpClient learns from a read that is done at once that the instance has closed the connection.
        var reading = inner.ReadAsync(buffer, cancellationToken);
        return _turn.IsOver(buffer.Length, waits: !reading.IsCompleted) ? LaterAsync(reading) : reading;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var writing = inner.WriteAsync(buffer, cancellationToken);
        return _turn.IsOver(buffer.Length, waits: !writing.IsCompleted) ? LaterAsync(writing) : writing;
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count) => inner.Write(buffer, offset, count);

    public override void Flush() => inner.Flush();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing) inner.Dispose();
        base.Dispose(disposing);
    }

    private static async ValueTask<int> LaterAsync(ValueTask<int> read)
    {
        await Task.Yield();
        return await read.ConfigureAwait(false);
    }

    private static async ValueTask LaterAsync(ValueTask written)
    {
        await Task.Yield();
        await written.ConfigureAwait(false);
    }
}
