using Actors.Machine;
using Microsoft.Win32.SafeHandles;

namespace Actors.Client.Volumes.Copying;

/// <summary>Takes the changes of a directory tree. Paths are relative, and "" is the top. A directory is created before its entries.</summary>
internal interface ITreeSink
{
    /// <summary>Creates an entry unless it exists. A file gets the inode's size, and takes the blocks that follow.</summary>
    /// <param name="target">Where a link points.</param>
    void Create(string path, Inode inode, string target);

    /// <summary>Fills the current file with a clone; false: its blocks must be written.</summary>
    bool TryClone(SafeFileHandle source);

    void Write(long offset, ReadOnlySpan<byte> block);

    /// <summary>Sets the metadata of an entry whose content is complete.</summary>
    void Finish(string path, Inode inode, IReadOnlyDictionary<string, byte[]> attributes);

    /// <summary>Gives a file a further name, in place of what has that name.</summary>
    void Link(string path, string existing);

    void Remove(string path);
}
