using Actors.Machine;
using Microsoft.Win32.SafeHandles;

namespace Actors.Client.Volumes.Copying;

/// <summary>The changes of a tree as bytes, on their way to another node.</summary>
/// <param name="disk">The directory in which the bytes are stored, or null. They do not take the reserve of its disk.</param>
internal sealed class TreeWire(BinaryWriter writer, string? disk = null) : ITreeSink
{
    private const int MaxAttributes = 256;
    private const long CheckSpaceEvery = 8 << 20;

    private long _unchecked;

    private enum Step : byte
    {
        Create = 1,
        Write,
        Finish,
        Remove,
        EndPass,
        EndCopy,
        Link,

        /// <summary>A name that is not UTF-8 follows.</summary>
        RawName,
    }

    /// <summary>Passes the changes of one pass to a sink.</summary>
    /// <returns>Whether the copy is complete.</returns>
    /// <exception cref="EndOfStreamException">The sender is gone.</exception>
    public static bool ReadPass(BinaryReader reader, ITreeSink sink)
    {
        var buffer = new byte[TreeCopy.BlockSize];
        while (true)
        {
            var step = (Step)reader.ReadByte();
            switch (step)
            {
                case Step.Create:
                    sink.Create(ReadText(), ReadInode(), ReadText());
                    break;
                case Step.Write:
                    sink.Write(reader.ReadInt64(), ReadBytes());
                    break;
                case Step.Finish:
                    sink.Finish(
                        ReadText(), ReadInode(), Enumerable.Range(0, ReadCount(MaxAttributes)).ToDictionary(_ => ReadText(), _ => ReadBytes().ToArray()));
                    break;
                case Step.Link:
                    sink.Link(ReadText(), ReadText());
                    break;
                case Step.RawName:
                    break;
                case Step.Remove:
                    sink.Remove(ReadText());
                    break;
                case Step.EndPass or Step.EndCopy:
                    return step == Step.EndCopy;
                default:
                    throw new InvalidDataException($"The other node sent the unknown step {step}. Upgrade this node");
            }
        }

        Inode ReadInode() => new(0, reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt64(), reader.ReadInt64(), 0);
        string ReadText() => FileNames.Decode(ReadBytes());

        int ReadCount(int most) =>
            reader.ReadInt32() is >= 0 and var count && count <= most ? count : throw new InvalidDataException($"The other node sent a length above {most}");

        Span<byte> ReadBytes()
        {
            var bytes = buffer.AsSpan(0, ReadCount(buffer.Length));
            reader.BaseStream.ReadExactly(bytes);
            return bytes;
        }
    }

    public void Create(string path, Inode inode, string target)
    {
        if (!FileNames.IsUtf8(path) || !FileNames.IsUtf8(target)) writer.Write((byte)Step.RawName);
        WriteEntry(Step.Create, path, inode);
        WriteText(target);
    }

    public bool TryClone(SafeFileHandle source) => false;

    public void Write(long offset, ReadOnlySpan<byte> block)
    {
        _unchecked += block.Length;
        if (disk is not null && _unchecked >= CheckSpaceEvery)
        {
            DiskReserve.Demand(disk, CheckSpaceEvery);
            _unchecked = 0;
        }

        writer.Write((byte)Step.Write);
        writer.Write(offset);
        WriteBytes(block);
    }

    public void Finish(string path, Inode inode, IReadOnlyDictionary<string, byte[]> attributes)
    {
        WriteEntry(Step.Finish, path, inode);
        writer.Write(attributes.Count);
        foreach (var (name, value) in attributes)
        {
            WriteText(name);
            WriteBytes(value);
        }
    }

    public void Link(string path, string existing)
    {
        writer.Write((byte)Step.Link);
        WriteText(path);
        WriteText(existing);
    }

    public void Remove(string path)
    {
        writer.Write((byte)Step.Remove);
        WriteText(path);
    }

    public void EndPass(bool isLast)
    {
        writer.Write((byte)(isLast ? Step.EndCopy : Step.EndPass));
        writer.Flush();
    }

    private void WriteEntry(Step step, string path, Inode inode)
    {
        writer.Write((byte)step);
        WriteText(path);
        writer.Write(inode.Mode);
        writer.Write(inode.Owner);
        writer.Write(inode.Group);
        writer.Write(inode.Size);
        writer.Write(inode.Modified);
    }

    private void WriteText(string text) => WriteBytes(FileNames.Encode(text));

    private void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        writer.Write(bytes.Length);
        writer.Write(bytes);
    }
}
