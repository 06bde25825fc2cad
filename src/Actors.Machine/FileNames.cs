using System.Buffers;
using System.Runtime.InteropServices;
using System.Runtime.InteropServices.Marshalling;
using System.Text;
using System.Text.Unicode;

namespace Actors.Machine;

/// <summary>
/// Names on Linux are bytes, and .NET replaces those that are not UTF-8. Here each such byte becomes a lone surrogate from U+DC80 to U+DCFF,
/// as in Python (PEP 383), and turns into the same byte again in a system call.
/// </summary>
public static class FileNames
{
    private const char FirstEscape = '\uDC00';

    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes)) return Encoding.UTF8.GetString(bytes);
        var name = new StringBuilder();
        while (!bytes.IsEmpty)
        {
            var isLetter = Rune.DecodeFromUtf8(bytes, out var letter, out var length) == OperationStatus.Done;
            name.Append(isLetter ? letter.ToString() : $"{(char)(FirstEscape + bytes[0])}");
            bytes = bytes[(isLetter ? length : 1)..];
        }

        return name.ToString();
    }

    public static byte[] Encode(string name)
    {
        if (!MayHaveEscapes(name)) return Encoding.UTF8.GetBytes(name);
        var bytes = new List<byte>();
        for (var rest = name.AsSpan(); !rest.IsEmpty;)
        {
            Rune.DecodeFromUtf16(rest, out var letter, out var length);
            if (rest[0] is >= '\uDC80' and <= '\uDCFF') bytes.Add((byte)(rest[0] - FirstEscape));
            else bytes.AddRange(Encoding.UTF8.GetBytes(letter.ToString()));
            rest = rest[length..];
        }

        return [.. bytes];
    }

    public static bool IsUtf8(string name) => Utf8.IsValid(Encode(name));

    /// <summary>A name for a message. If it has control characters or is not UTF-8, those bytes are octal, as <c>ls -b</c> shows them.</summary>
    public static string Display(string name)
    {
        if (IsUtf8(name) && !name.Any(char.IsControl)) return name;
        return string.Concat(Encode(name).Select(code => code is >= 0x20 and < 0x7F ? $"{(char)code}" : $"\\{Convert.ToString(code, 8).PadLeft(3, '0')}"));
    }

    internal static bool MayHaveEscapes(string name) => name.AsSpan().ContainsAnyInRange('\uDC80', '\uDCFF');
}

[CustomMarshaller(typeof(string), MarshalMode.ManagedToUnmanagedIn, typeof(FileNameMarshaller))]
internal static class FileNameMarshaller
{
    public static nint ConvertToUnmanaged(string name)
    {
        if (!FileNames.MayHaveEscapes(name)) return Marshal.StringToCoTaskMemUTF8(name);
        var bytes = FileNames.Encode(name);
        var memory = Marshal.AllocCoTaskMem(bytes.Length + 1);
        Marshal.Copy(bytes, 0, memory, bytes.Length);
        Marshal.WriteByte(memory, bytes.Length, 0);
        return memory;
    }

    public static void Free(nint memory) => Marshal.FreeCoTaskMem(memory);
}
