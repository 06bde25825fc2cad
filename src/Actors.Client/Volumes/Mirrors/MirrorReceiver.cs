using System.Globalization;
using Actors.Client.Volumes.Copying;
using Actors.Client.Volumes.Databases;
using Actors.Machine;

namespace Actors.Client.Volumes.Mirrors;

/// <summary>
/// The standby's side of <see cref="MirrorSender"/>. Once the copy is whole, passes wait in a journal until their state is complete. A pass names each
/// path once, so it can be applied again after a crash. All methods block.
/// </summary>
/// <param name="copies">One for each volume. The first one has the journal of all.</param>
internal sealed class MirrorReceiver(IReadOnlyList<StandbyFiles> copies, TimeProvider time)
{
    /// <summary>It names the state, and has its time.</summary>
    private const string StateFile = "state";
    private const string Committed = "committed";

    private string Incoming => Path.Combine(copies[0].Folder, "incoming");

    public static Guid ReadId(Stream input)
    {
        Span<byte> bytes = stackalloc byte[16];
        input.ReadExactly(bytes);
        return new Guid(bytes);
    }

    /// <returns>The time of a copy's state, or null if the copy is that of a PostgreSQL.</returns>
    public static DateTime? FindTime(StandbyFiles copy) => new FileInfo(Path.Combine(copy.Folder, StateFile)) is { Exists: true } state
        ? new DateTime(long.Parse(File.ReadAllText(state.FullName).Split(' ')[1], CultureInfo.InvariantCulture), DateTimeKind.Utc)
        : null;

    /// <summary>Applies the journal in the folder of a standby, if that is complete.</summary>
    public static void Recover(string folder)
    {
        var journal = Path.Combine(folder, Committed);
        if (!Directory.Exists(journal)) return;
        foreach (var file in Directory.GetFiles(journal).Order(StringComparer.Ordinal))
        {
            var name = Path.GetFileName(file).Split(' ');
            var copy = new StandbyFiles(Path.Combine(Path.GetDirectoryName(folder)!, name[1]));
            if (Directory.Exists(copy.Content) && name[0] == StateFile)
            {
                AtomicFile.Move(file, Path.Combine(copy.Folder, StateFile));
            }
            else if (Directory.Exists(copy.Content))
            {
                using var pass = new BinaryReader(new BufferedStream(File.OpenRead(file), BlockingWork.BufferSize));
                Apply(pass, copy);
            }

            File.Delete(file);
            Inodes.FlushDirectory(journal);
        }

        Directory.Delete(journal);
    }

    public void Receive(Stream changes, Stream answers, CancellationToken cancellationToken)
    {
        var reader = new BinaryReader(changes);
        Recover(copies[0].Folder);
        var isWhole = copies.All(copy => copy.IsWhole);
        Introduce(reader, new BinaryWriter(answers), isWhole, cancellationToken);
        try
        {
            FileTrees.Delete(Incoming);
            Directory.CreateDirectory(Incoming);
            for (var pass = 0; reader.ReadBoolean(); pass++)
            {
                foreach (var copy in copies)
                {
                    if (isWhole) Record(reader, JournalFile($"{pass:D3}", copy));
                    else Apply(reader, copy);
                }
            }

            Commit(FormattableString.Invariant($"{ReadId(changes)} {reader.ReadInt64()}"));
        }
        finally
        {
            FileTrees.Delete(Incoming);
        }

        foreach (var copy in copies.Where(copy => !copy.IsWhole)) copy.MarkWhole();
        answers.WriteByte(1);
    }

    private static void Apply(BinaryReader pass, StandbyFiles copy)
    {
        using var writer = new TreeWriter(copy.Content) { MayUseReserve = copy.IsWhole };
        TreeWire.ReadPass(pass, writer);
        writer.Flush();
    }

    private void Introduce(BinaryReader reader, BinaryWriter writer, bool isWhole, CancellationToken cancellationToken)
    {
        var state = isWhole ? Guid.Parse(File.ReadAllText(Path.Combine(copies[0].Folder, StateFile)).Split(' ')[0]) : Guid.Empty;
        writer.Write(state.ToByteArray());
        writer.Flush();
        if (reader.ReadBoolean()) return;
        foreach (var copy in copies) CopiedTree.Describe(copy.Content, writer, time, cancellationToken);
        writer.Flush();
    }

    private string JournalFile(string step, StandbyFiles copy) => Path.Combine(Incoming, $"{step} {Path.GetFileName(copy.Folder)}");

    private void Record(BinaryReader pass, string path)
    {
        using var file = File.Create(path, BlockingWork.BufferSize);
        var wire = new TreeWire(new BinaryWriter(file), Incoming);
        wire.EndPass(TreeWire.ReadPass(pass, wire));
        if (file.Length > 1) file.Flush(flushToDisk: true);
        else File.Delete(path);
    }

    // A journal that could not be applied would leave half of a state.
    private void Commit(string state)
    {
        DiskReserve.Demand(Incoming, new DirectoryInfo(Incoming).EnumerateFiles().Sum(file => file.Length));
        foreach (var copy in copies) AtomicFile.Write(JournalFile(StateFile, copy), state);
        Directory.Move(Incoming, Path.Combine(copies[0].Folder, Committed));
        Inodes.FlushDirectory(copies[0].Folder);
        Recover(copies[0].Folder);
    }
}
