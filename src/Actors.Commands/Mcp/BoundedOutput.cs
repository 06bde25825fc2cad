using System.Text;

namespace Actors.Commands.Mcp;

/// <summary>Keeps the beginning and the end of what a command prints. An assistant has room for a limited amount of text.</summary>
/// <remarks>In a derived class, <see cref="MemoryStream"/> sends spans and asynchronous writes to the one method that is overridden here.</remarks>
internal sealed class BoundedOutput : MemoryStream
{
    public const int MaxBytes = 32 * 1024;

    private const int Half = MaxBytes / 2;

    private readonly Lock _lock = new();
    private long _omitted;

    public override void Write(byte[] buffer, int offset, int count)
    {
        lock (_lock)
        {
            base.Write(buffer, offset, count);
            if (Length <= MaxBytes)
                return;
            _omitted += Length - MaxBytes;
            Array.Copy(GetBuffer(), Length - Half, GetBuffer(), Half, Half);
            SetLength(MaxBytes);
        }
    }

    public override string ToString()
    {
        lock (_lock)
        {
            var bytes = ToArray();
            return _omitted == 0
                ? Encoding.UTF8.GetString(bytes)
                : $"{Encoding.UTF8.GetString(bytes, 0, Half)}\n[{_omitted} bytes are omitted here. Ask for less, such as one object or fewer lines.]\n{Encoding.UTF8.GetString(bytes, Half, Half)}";
        }
    }

    /// <summary>Stays open: commands close their standard output, and may print an error after that.</summary>
    protected override void Dispose(bool disposing)
    {
    }
}
