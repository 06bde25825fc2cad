using System.IO.Pipelines;
using Actors.Client.Streams;

namespace Actors.Client.Volumes.Copying;

/// <summary>Runs work on files on a thread of its own, so that heartbeats never wait for a disk.</summary>
internal static class BlockingWork
{
    public const int BufferSize = 64 * 1024;

    public static Task RunAsync(Action work) => Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public static Task<T> RunAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Runs work that reads what the caller sends and writes the answer. Both streams end when the caller leaves.</summary>
    public static async Task AnswerAsync(Action<Stream, Stream> work, AnswerInput input, AnswerWriter write, CancellationToken cancellationToken)
    {
        var options = new PipeOptions(pauseWriterThreshold: 4 * BufferSize, resumeWriterThreshold: 2 * BufferSize, minimumSegmentSize: BufferSize);
        var (incoming, outgoing) = (new Pipe(options), new Pipe(options));
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var pumps = Task.WhenAll(FillAsync(input, incoming.Writer, ended.Token), DrainAsync(outgoing.Reader, write, cancellationToken));
        try
        {
            await RunAsync(() =>
            {
                using var from = new BufferedStream(incoming.Reader.AsStream(), BufferSize);
                using var to = new BufferedStream(outgoing.Writer.AsStream(), BufferSize);
                work(from, to);
            }).ConfigureAwait(false);
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await pumps.ConfigureAwait(false);
        }

        cancellationToken.ThrowIfCancellationRequested();
    }

    private static async Task FillAsync(AnswerInput input, PipeWriter pipe, CancellationToken cancellationToken)
    {
        try
        {
            await foreach (var piece in input.ReadAllAsync(cancellationToken).ConfigureAwait(false))
                await pipe.WriteAsync(piece, cancellationToken).ConfigureAwait(false);
            await pipe.CompleteAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException e)
        {
            await pipe.CompleteAsync(e).ConfigureAwait(false);
        }
    }

    private static async Task DrainAsync(PipeReader pipe, AnswerWriter write, CancellationToken cancellationToken)
    {
        try
        {
            ReadResult read;
            do
            {
                read = await pipe.ReadAsync(cancellationToken).ConfigureAwait(false);
                foreach (var piece in read.Buffer) await write(piece, cancellationToken).ConfigureAwait(false);
                pipe.AdvanceTo(read.Buffer.End);
            }
            while (!read.IsCompleted);
            await pipe.CompleteAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException e)
        {
            await pipe.CompleteAsync(e).ConfigureAwait(false);
        }
    }
}
