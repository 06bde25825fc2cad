using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace Actors.Api.Monitoring;

/// <summary>One entry of the agent's log. Its fields and their order are those of go-hclog, which Nomad's users parse.</summary>
/// <param name="Category">The class that logged it.</param>
/// <param name="Exception">The exception with its stack trace, or null.</param>
internal sealed record LogLine(DateTimeOffset Time, LogLevel Level, string Category, string Message, string? Exception)
{
    /// <summary>A level by its name in the API; null: there is no such level.</summary>
    public static LogLevel? ReadLevel(string name) => name.ToUpperInvariant() switch
    {
        "TRACE" => LogLevel.Trace,
        "DEBUG" => LogLevel.Debug,
        "" or "INFO" => LogLevel.Information,
        "WARN" => LogLevel.Warning,
        "ERROR" => LogLevel.Error,
        _ => null,
    };

    /// <param name="plain">The line alone. Otherwise it is the <c>Data</c> of a frame. Nomad's web page cannot read line breaks between frames.</param>
    public byte[] Write(bool json, bool plain)
    {
        var line = json ? ToJson() : ToText();
        return plain ? line : Encoding.ASCII.GetBytes($"{{\"Data\":\"{Convert.ToBase64String(line)}\"}}");
    }

    private string Stamp => Time.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);

    public string Word => Level switch
    {
        LogLevel.Trace => "TRACE",
        LogLevel.Debug => "DEBUG",
        LogLevel.Information => "INFO",
        LogLevel.Warning => "WARN",
        _ => "ERROR",
    };

    private byte[] ToText() => Encoding.UTF8.GetBytes($"{Stamp} {$"[{Word}]",-7} {Category}: {Message}{(Exception is null ? "" : $"\n{Exception}")}\n");

    private byte[] ToJson()
    {
        var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            writer.WriteStartObject();
            writer.WriteString("@level", Word.ToLowerInvariant());
            writer.WriteString("@message", Message);
            writer.WriteString("@module", Category);
            writer.WriteString("@timestamp", Stamp);
            if (Exception is not null)
                writer.WriteString("error", Exception);
            writer.WriteEndObject();
        }

        buffer.WriteByte((byte)'\n');
        return buffer.ToArray();
    }
}
