using System.Buffers;
using System.Text.Json;
using Actors.Contracts.Csi;
using Actors.Contracts.Text;
using Actors.Contracts.Volumes;
using Actors.JobSpec.Diagnostics;
using Actors.JobSpec.Syntax;
using Actors.JobSpec.Values;

namespace Actors.JobSpec.Decoding;

/// <summary>Translates the file of a CSI volume to the JSON of the HTTP API. Any block may also be an object, or a list of objects.</summary>
internal sealed class CsiVolumeDecoder(Utf8JsonWriter json, DiagnosticBag diagnostics)
{
    public const string Type = "csi";

    private static readonly (string Key, string Member)[] Texts =
    [
        ("id", "ID"), ("name", "Name"), ("namespace", "Namespace"), ("plugin_id", "PluginID"),
        ("external_id", "ExternalID"), ("snapshot_id", "SnapshotID"), ("clone_id", "CloneID"),
    ];

    private static readonly string[] Modes = ["access_mode", "attachment_mode"];

    private static readonly string[] Keys =
    [
        .. Texts.Select(text => text.Key), .. Modes,
        "type", "capacity_min", "capacity_max", "capability", "mount_options", "topology_request", "secrets", "parameters", "context",
    ];

    /// <summary>Whether a file has the type <c>csi</c>, or no type and a setting that no host volume has.</summary>
    public static bool Accepts(JsonObject root)
    {
        if (TypeOf(root) is { } type) return type == Type;
        var namesPlugin = ValuesOf(root, "plugin_id").Select(AsText).Any(plugin => plugin is not (null or "" or HostVolume.Mkdir or "default"));
        return namesPlugin || root.Members.Any(member => member.Name is "secrets" or "context" or "mount_options" or "topology_request");
    }

    public static JsonElement Decode(JsonObject root, bool registers, DiagnosticBag diagnostics)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            var decoder = new CsiVolumeDecoder(json, diagnostics);
            decoder.Check(root, registers);
            decoder.WriteVolume(root);
        }

        return JsonElement.Parse(buffer.WrittenSpan);
    }

    private static string? TypeOf(JsonObject root) => ValuesOf(root, "type").Select(AsText).LastOrDefault();

    private void Check(JsonObject root, bool registers)
    {
        // Nomad skips these without a word, so files that work there may have them.
        foreach (var member in root.Members.Where(member => !Keys.Contains(member.Name)))
        {
            var nearest = NearestName.Suggest(member.Name, Keys);
            diagnostics.Warning(DiagnosticCodes.Ignored, member.NameRange, $"a CSI volume has no \"{member.Name}\", so it is ignored", nearest);
        }

        if (TypeOf(root) is not (null or Type) and var type)
            diagnostics.Error(DiagnosticCodes.NotAllowed, RangeOf(root, "type"), $"type: expected \"{Type}\", found \"{type}\"");
        Require(root, "id", "jobs use it as the source of their volume block");
        Require(root, "plugin_id", "to list the plugins: pbm plugin status");
        if (registers && Text(root, "external_id").Length == 0)
        {
            const string Message = "without external_id, the provider must know the volume by its id";
            diagnostics.Warning(DiagnosticCodes.Doubtful, RangeOf(root, "id"), Message, "for a volume that does not exist yet, use pbm volume create");
        }

        if (!registers && Text(root, "external_id").Length > 0)
        {
            const string Message = "external_id is ignored: a new volume gets its ID from the provider";
            diagnostics.Warning(DiagnosticCodes.Doubtful, RangeOf(root, "external_id"), Message, "for a volume that exists already, use pbm volume register");
        }

        if (Text(root, "snapshot_id").Length > 0 && Text(root, "clone_id").Length > 0)
            diagnostics.Error(DiagnosticCodes.Conflict, RangeOf(root, "clone_id"), "only one of snapshot_id and clone_id is allowed");
    }

    private void WriteVolume(JsonObject root)
    {
        json.WriteStartObject();
        foreach (var (key, member) in Texts) json.WriteString(member, Text(root, key));
        WriteCapacity(root);
        WriteCapabilities(root);
        WriteMountOptions(root);
        WriteTopologies(root);
        WriteMap("Secrets", Blocks(root, "secrets"));
        WriteMap("Parameters", Blocks(root, "parameters"));
        WriteMap("Context", Blocks(root, "context"));
        json.WriteEndObject();
    }

    private void WriteCapacity(JsonObject root)
    {
        var least = Size(root, "capacity_min");
        var most = Size(root, "capacity_max");
        if (most > 0 && most < least)
            diagnostics.Error(DiagnosticCodes.RangeRule, RangeOf(root, "capacity_max"), "capacity_max must not be less than capacity_min");
        json.WriteNumber("RequestedCapacityMin", least);
        json.WriteNumber("RequestedCapacityMax", most);
    }

    private void WriteCapabilities(JsonObject root)
    {
        var capabilities = Blocks(root, "capability", Modes);

        // The documentation of several drivers still has the form of Nomad 1.0.
        if (root.Members.FirstOrDefault(member => Modes.Contains(member.Name)) is { } old)
        {
            var effect = capabilities.Count == 0 ? "is deprecated" : "is ignored";
            var message = $"{old.Name} outside of a capability block {effect}";
            diagnostics.Warning(DiagnosticCodes.Deprecated, old.NameRange, message, "move both modes into capability { … }");
            if (capabilities.Count == 0) capabilities.Add(root);
        }

        if (capabilities.Count == 0)
        {
            const string Example = "add capability { access_mode = \"single-node-writer\", attachment_mode = \"file-system\" }";
            diagnostics.Error(DiagnosticCodes.Required, default, "the volume needs at least one capability block", Example);
        }

        json.WriteStartArray("RequestedCapabilities");
        foreach (var capability in capabilities)
        {
            json.WriteStartObject();
            json.WriteString("AccessMode", OneOf(capability, "access_mode", CsiModes.Access));
            json.WriteString("AttachmentMode", OneOf(capability, "attachment_mode", VolumeModes.Attachment));
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private void WriteMountOptions(JsonObject root)
    {
        if (Blocks(root, "mount_options", ["fs_type", "mount_flags"]) is not [var options, .. var others]) return;
        foreach (var other in others) diagnostics.Warning(DiagnosticCodes.Ignored, other.Range, "only the first mount_options block is used");
        json.WriteStartObject("MountOptions");
        json.WriteString("FSType", Text(options, "fs_type"));
        json.WriteStartArray("MountFlags");
        foreach (var flag in ValuesOf(options, "mount_flags").SelectMany(ItemsOf)) json.WriteStringValue(Text(flag, "mount_flags"));
        json.WriteEndArray();
        json.WriteEndObject();
    }

    private void WriteTopologies(JsonObject root)
    {
        var requests = Blocks(root, "topology_request", ["required", "preferred"]);
        if (requests.Count == 0) return;
        json.WriteStartObject("RequestedTopologies");
        WriteTopologies("Required", requests.SelectMany(request => Blocks(request, "required", ["topology"])));
        WriteTopologies("Preferred", requests.SelectMany(request => Blocks(request, "preferred", ["topology"])));
        json.WriteEndObject();
    }

    private void WriteTopologies(string member, IEnumerable<JsonObject> lists)
    {
        var topologies = lists.SelectMany(list => Blocks(list, "topology", ["segments"]));
        json.WriteStartArray(member);
        foreach (var segments in topologies.SelectMany(topology => Blocks(topology, "segments")).Where(segments => segments.Members.Count > 0))
        {
            json.WriteStartObject();
            WriteMap("Segments", [segments]);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private void WriteMap(string member, List<JsonObject> blocks)
    {
        json.WriteStartObject(member);
        foreach (var entries in blocks.SelectMany(block => block.Members).GroupBy(entry => entry.Name))
            json.WriteString(entries.Key, Text(entries.Last().Value, entries.Key));
        json.WriteEndObject();
    }

    /// <param name="allowed">The keys that the blocks may have, or null for any.</param>
    private List<JsonObject> Blocks(JsonObject parent, string key, string[]? allowed = null)
    {
        var items = ValuesOf(parent, key).SelectMany(ItemsOf).ToList();
        foreach (var item in items.Where(item => item is not JsonObject))
            diagnostics.Error(DiagnosticCodes.WrongAttributeType, item.Range, $"{key} must be a block");

        var blocks = items.OfType<JsonObject>().ToList();
        if (allowed is null) return blocks;
        foreach (var member in blocks.SelectMany(block => block.Members).Where(member => !allowed.Contains(member.Name)))
            diagnostics.Error(DiagnosticCodes.UnknownAttribute, member.NameRange, $"{key} has no \"{member.Name}\"", $"expected {string.Join(" or ", allowed)}");
        return blocks;
    }

    private void Require(JsonObject root, string key, string advice)
    {
        if (Text(root, key).Length == 0) diagnostics.Error(DiagnosticCodes.Required, RangeOf(root, key), $"the volume needs the attribute {key}", advice);
    }

    private string OneOf(JsonObject parent, string key, IReadOnlyList<string> allowed)
    {
        var text = Text(parent, key);
        if (allowed.Contains(text)) return text;
        var expected = string.Join(", ", allowed.Select(mode => $"\"{mode}\""));
        diagnostics.Error(DiagnosticCodes.NotAllowed, RangeOf(parent, key), $"{key} must be {expected}; found \"{text}\"", NearestName.Suggest(text, allowed));
        return text;
    }

    private long Size(JsonObject parent, string key)
    {
        var text = Text(parent, key);
        if (text.Length == 0) return 0;
        if (!ByteSizes.TryParse(text, out var bytes)) diagnostics.Error(DiagnosticCodes.OutOfRange, RangeOf(parent, key), $"{key}: expected {ByteSizes.Expected}");
        return bytes;
    }

    private string Text(JsonObject parent, string key) => ValuesOf(parent, key).LastOrDefault() is { } value ? Text(value, key) : "";

    private string Text(JsonSyntax value, string key)
    {
        if (AsText(value) is { } text) return text;
        diagnostics.Error(DiagnosticCodes.WrongAttributeType, value.Range, $"{key}: expected a string");
        return "";
    }

    private static string? AsText(JsonSyntax value) => value switch
    {
        BareWord word => word.Text,
        JsonScalar { Value.IsNull: true } => "",
        JsonScalar scalar => Conversion.Convert(scalar.Value, HclType.String, out _)?.Text,
        _ => null,
    };

    private static IEnumerable<JsonSyntax> ValuesOf(JsonObject parent, string key) =>
        parent.Members.Where(member => member.Name == key && member.Value is not JsonScalar { Value.IsNull: true }).Select(member => member.Value);

    private static IReadOnlyList<JsonSyntax> ItemsOf(JsonSyntax value) => value is JsonArray list ? list.Items : [value];

    private static TextRange RangeOf(JsonObject parent, string key) => ValuesOf(parent, key).LastOrDefault()?.Range ?? new TextRange(parent.Range.Start, 0);
}
