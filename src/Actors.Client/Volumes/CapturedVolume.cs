using Actors.Client.Volumes.Copying;
using Actors.Contracts.Volumes;

namespace Actors.Client.Volumes;

/// <summary>One volume of a <see cref="VolumeCapture"/>, which calls the methods in their order. This class copies all files.</summary>
internal class CapturedVolume(ClientContext context, HostVolume volume) : IAsyncDisposable
{
    private TreeWriter? _writer;

    public HostVolume Volume => volume;

    public bool IsDumped => volume.Backup is { Dump.Count: > 0 };

    /// <summary>The directory that has the <see cref="Content"/>.</summary>
    public string Folder => Path.Combine(context.Volumes.Directories.Captures, volume.Id);

    public string Content => Path.Combine(Folder, VolumeDirectories.Content);

    public TreeCopy Copy { get; private set; } = null!;

    /// <summary>False if the copy is consistent after <see cref="CopyWhileRunningAsync"/>.</summary>
    public virtual bool NeedsFreeze => true;

    protected ClientContext Context => context;

    /// <summary>Does what need not wait for the volume's hook.</summary>
    public virtual Task PrepareAsync(CancellationToken cancellationToken)
    {
        BeginCopy(isSkipped: null, cancellationToken);
        return Task.CompletedTask;
    }

    public virtual Task CopyWhileRunningAsync() => BlockingWork.RunAsync(() => Copy.Pass());

    public virtual void PrepareFreeze()
    {
    }

    public virtual Task CompleteAsync() => Task.CompletedTask;

    /// <summary>Ends the copying. The files stay.</summary>
    public virtual ValueTask DisposeAsync()
    {
        _writer?.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <param name="isSkipped">See <see cref="TreeCopy.IsSkipped"/>. Such a copy may have no last pass.</param>
    protected void BeginCopy(Func<string, bool>? isSkipped, CancellationToken cancellationToken)
    {
        _writer = new TreeWriter(Content);
        Copy = new TreeCopy(context.Volumes.CurrentPathOf(volume), _writer, context.Time, cancellationToken)
        {
            IsSkipped = isSkipped,
            IsContinuous = isSkipped is not null,
        };
    }
}
