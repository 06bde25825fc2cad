using System.Text.Json;
using Actors.Agent.Hocon;
using Actors.Contracts.Text;

namespace Actors.Cli.Commands;

/// <summary>Rejects unknown keys in the files of commands: a limit or a restriction with a mistyped name would silently be missing.</summary>
internal static class KnownKeys
{
    /// <exception cref="HoconException">The block has another key.</exception>
    public static void Check(HoconObject? block, params string[] keys)
    {
        foreach (var (key, member) in block?.Members ?? [])
        {
            if (!keys.Contains(key)) throw new HoconException(member.KeyPlace, Describe(key, keys));
        }
    }

    /// <summary>Ignores the case of names, as the API does.</summary>
    /// <exception cref="JsonException">The object has another member.</exception>
    public static void Check(JsonElement? json, params string[] keys)
    {
        if (json is not { ValueKind: JsonValueKind.Object } members) return;
        foreach (var member in members.EnumerateObject())
        {
            if (!keys.Contains(member.Name, StringComparer.OrdinalIgnoreCase)) throw new JsonException(Describe(member.Name, keys));
        }
    }

    private static string Describe(string key, string[] keys) =>
        $"unknown key \"{key}\"; {(NearestName.Find(key, keys) is { } nearest ? $"did you mean \"{nearest}\"?" : $"there are {string.Join(", ", keys)}")}";
}
