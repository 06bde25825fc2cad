using System.Text.Json;
using Actors.Commands.CommandLine;
using Actors.Hocon;

namespace Actors.Commands.Operators;

/// <summary>A file that describes a namespace or a node pool, in HCL or JSON, as Nomad's commands take it.</summary>
/// <param name="Body">For the API.</param>
/// <param name="WithoutEffect">Keys that Actors does not have.</param>
internal sealed record NamedThingFile(string Name, byte[] Body, IReadOnlyList<string> WithoutEffect)
{
    private static readonly (string Key, string Field)[] Texts = [("description", "Description"), ("quota", "Quota")];

    private static readonly (string Key, string Field)[] Capabilities =
    [
        ("enabled_task_drivers", "EnabledTaskDrivers"), ("disabled_task_drivers", "DisabledTaskDrivers"),
        ("enabled_network_modes", "EnabledNetworkModes"), ("disabled_network_modes", "DisabledNetworkModes"),
    ];

    private static readonly KnownKeys CapabilityKeys = new([.. Capabilities.Select(c => c.Key)]) { IsClosed = true };
    private static readonly KnownKeys CapabilityFields = new([.. Capabilities.Select(c => c.Field)]) { IsClosed = true };

    private static readonly KnownKeys Keys = new(["name", "capabilities", "confined", "meta", .. Texts.Select(t => t.Key)])
    {
        OfNomad = ["node_pool_config", "vault", "consul", "scheduler_config", "node_identity_ttl"],
        Inner = CapabilityKeys.Keys,
    };

    private static readonly KnownKeys Fields = new("Name", "Description", "Quota", "Capabilities", "Confined", "Meta", "Hash", "CreateIndex", "ModifyIndex")
    {
        OfNomad = ["NodePoolConfiguration", "VaultConfiguration", "ConsulConfiguration", "SchedulerConfiguration", "NodeIdentityTTL"],
        Inner = CapabilityFields.Keys,
    };

    public bool IsConfined
    {
        get
        {
            using var document = JsonDocument.Parse(Body);
            return document.RootElement.Flag("Confined");
        }
    }

    /// <summary>Reads a file. That of a node pool has its content in a block <c>node_pool "name"</c>.</summary>
    /// <exception cref="CommandFailedException">It describes nothing of the kind.</exception>
    public static NamedThingFile Read(string text, string file)
    {
        try
        {
            if (text.AsSpan().TrimStart().StartsWith("{"))
            {
                using var document = JsonDocument.Parse(text);
                var thing = document.RootElement;
                List<string> fields = [.. Fields.FindIgnored(thing), .. CapabilityFields.FindIgnored(thing.Child("Capabilities"))];
                return WithName(thing.Text("Name"), JsonText.Write(thing.WriteTo), fields);
            }

            var root = HclSettings.ReadText(text, file);
            var (name, content) = root.Members.GetValueOrDefault("node_pool")?.Value is HoconObject pools && pools.Members.FirstOrDefault() is { Value.Value: HoconObject pool } labeled
                ? (labeled.Key, pool)
                : (TextOf(root, "name"), root);
            var capabilities = content.Members.GetValueOrDefault("capabilities")?.Value as HoconObject;
            List<string> keys = [.. Keys.FindIgnored(content), .. CapabilityKeys.FindIgnored(capabilities)];
            return WithName(name, JsonText.Write(json => Write(json, name, content)), keys);
        }
        catch (Exception e) when (e is HoconException or JsonException)
        {
            throw new CommandFailedException($"{file} cannot be read: {e.Message}", 1, e);
        }

        NamedThingFile WithName(string name, byte[] body, IReadOnlyList<string> withoutEffect) =>
            name.Length > 0 ? new NamedThingFile(name, body, withoutEffect) : throw new CommandFailedException($"{file} has no name");
    }

    private static void Write(Utf8JsonWriter json, string name, HoconObject content)
    {
        json.WriteStartObject();
        json.WriteString("Name", name);
        foreach (var (key, field) in Texts)
            if (TextOf(content, key) is { Length: > 0 } text) json.WriteString(field, text);
        if (TextOf(content, "confined") is { Length: > 0 } confined)
            json.WriteBoolean("Confined", bool.TryParse(confined, out var isOn) ? isOn : throw new JsonException("confined must be true or false"));
        if (content.Members.GetValueOrDefault("capabilities")?.Value is HoconObject capabilities)
        {
            json.WriteStartObject("Capabilities");
            foreach (var (key, field) in Capabilities)
            {
                if (capabilities.Members.GetValueOrDefault(key)?.Value is not HoconArray list) continue;
                json.WriteStartArray(field);
                foreach (var item in list.Items.OfType<HoconScalar>()) json.WriteStringValue(item.Text);
                json.WriteEndArray();
            }

            json.WriteEndObject();
        }

        json.WriteStartObject("Meta");
        if (content.Members.GetValueOrDefault("meta")?.Value is HoconObject meta)
            foreach (var (key, member) in meta.Members)
                if (member.Value is HoconScalar value) json.WriteString(key, value.Text);
        json.WriteEndObject();
        json.WriteEndObject();
    }

    private static string TextOf(HoconObject from, string name) => from.Members.GetValueOrDefault(name)?.Value is HoconScalar scalar ? scalar.Text : "";
}
