using Actors.Client.Volumes.Copying;

namespace Actors.Client.Volumes.Mirrors;

/// <summary>The primary's side of a standby of files. It remembers what the standby has. All methods block.</summary>
/// <param name="roots">The directories of the volumes.</param>
/// <param name="scratch">A directory for the last pass, so that frozen tasks never wait for the network.</param>
internal sealed class MirrorSender(IReadOnlyList<string> roots, string scratch, TimeProvider time)
{
    private const int MostPasses = 4;

    private static readonly TimeSpan ShortPass = TimeSpan.FromSeconds(1);

    private List<CopiedTree> _trees = [];
    private Guid? _state;

    /// <summary>Gives the standby one whole state. Tasks are frozen only if they have written during every pass.</summary>
    /// <param name="freeze">Runs work of an expected length while nothing writes.</param>
    /// <returns>The timestamp of that state.</returns>
    public long Send(Stream answers, Stream output, Action<TimeSpan, Action> freeze, CancellationToken cancellationToken)
    {
        var reader = new BinaryReader(answers);
        var writer = new BinaryWriter(output);
        var isKnown = MirrorReceiver.ReadId(answers) == _state;
        writer.Write(isKnown);
        writer.Flush();
        _state = null;
        if (!isKnown) _trees = [.. roots.Select(_ => CopiedTree.Read(reader))];

        var at = SendUntilWhole(writer, freeze, cancellationToken);
        var state = Guid.NewGuid();
        _state = state;
        writer.Write(false);
        writer.Write(state.ToByteArray());
        writer.Write((time.GetUtcNow() - time.GetElapsedTime(at)).UtcTicks);
        writer.Flush();
        reader.ReadByte();
        return at;
    }

    private long SendUntilWhole(BinaryWriter writer, Action<TimeSpan, Action> freeze, CancellationToken cancellationToken)
    {
        var took = TimeSpan.Zero;
        for (var pass = 0; pass < 2 || (pass < MostPasses && took > ShortPass); pass++)
        {
            var began = time.GetTimestamp();
            if (!SendPass(writer, isFrozen: false, cancellationToken)) return began;
            took = time.GetElapsedTime(began);
        }

        var path = Path.Combine(scratch, "last-pass");
        using var last = new FileStream(path, FileMode.Create, FileAccess.ReadWrite, FileShare.None, BlockingWork.BufferSize, FileOptions.DeleteOnClose);
        var at = time.GetTimestamp();
        freeze(took, () => SendPass(new BinaryWriter(last), isFrozen: true, cancellationToken));
        last.Position = 0;
        last.CopyTo(writer.BaseStream);
        return at;
    }

    /// <returns>Whether anything has changed since the pass before.</returns>
    private bool SendPass(BinaryWriter writer, bool isFrozen, CancellationToken cancellationToken)
    {
        var wire = new TreeWire(writer, isFrozen ? scratch : null);
        var changes = 0L;
        writer.Write(true);
        foreach (var (root, tree) in roots.Zip(_trees))
        {
            var copy = new TreeCopy(root, wire, time, cancellationToken) { Known = tree, IsContinuous = true };
            if (isFrozen) copy.LastPass();
            else copy.Pass();
            wire.EndPass(isLast: false);
            changes += copy.Changes;
        }

        return changes > 0;
    }
}
