using System.Text;
using System.Text.Unicode;

namespace Actors.Machine;

/// <summary>Text files that people write. Letters in another encoding than UTF-8 are an error, because a guess would destroy them.</summary>
public static class TextFile
{
    private const int DefaultMegabytes = 64;

    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Reads a file in UTF-8, or in UTF-16 with a byte order mark.</summary>
    /// <param name="path">The full path.</param>
    /// <param name="shown">The path as the user wrote it.</param>
    /// <param name="hasComments">It is HCL or HOCON, whose comments may have any encoding.</param>
    /// <param name="maxMegabytes">Its limit. A device or a pipe may have no end.</param>
    /// <exception cref="IOException">It cannot be read, is too large, or has another encoding.</exception>
    public static string Read(string path, string shown, bool hasComments = false, int maxMegabytes = DefaultMegabytes)
    {
        using var file = File.OpenRead(path);
        using var content = new MemoryStream();
        var buffer = new byte[16 * 1024];
        for (int count; (count = file.Read(buffer)) > 0;)
        {
            if (content.Length + count > (long)maxMegabytes << 20) throw new IOException($"{shown} has more than {maxMegabytes} MB");
            content.Write(buffer, 0, count);
        }

        return Decode(content.ToArray(), shown, hasComments);
    }

    /// <summary>The text of a file that was read already.</summary>
    /// <param name="bytes">Its content.</param>
    /// <param name="shown">Its name in an error.</param>
    /// <param name="hasComments">It is HCL or HOCON, whose comments may have any encoding.</param>
    /// <exception cref="IOException">It has another encoding.</exception>
    public static string Decode(byte[] bytes, string shown, bool hasComments = false)
    {
        if (bytes is [0xFF, 0xFE, ..]) return Encoding.Unicode.GetString(bytes, 2, bytes.Length - 2);
        if (bytes is [0xFE, 0xFF, ..]) return Encoding.BigEndianUnicode.GetString(bytes, 2, bytes.Length - 2);
        var start = bytes is [0xEF, 0xBB, 0xBF, ..] ? 3 : 0;
        var text = bytes.AsSpan(start);
        try
        {
            if (!hasComments || Utf8.IsValid(text)) return Strict.GetString(text);
            _ = Strict.GetCharCount(Comments.Blank(text));
            return Encoding.UTF8.GetString(text);
        }
        catch (DecoderFallbackException e)
        {
            var line = 1 + bytes.AsSpan(0, Math.Clamp(start + e.Index, 0, bytes.Length)).Count((byte)'\n');
            throw new IOException($"{shown} is not in UTF-8: line {line} has the byte 0x{e.BytesUnknown?.FirstOrDefault():X2}, as files in Windows-1252 and Latin-1 do. Save it in UTF-8", e);
        }
    }
}
