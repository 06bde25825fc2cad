using System.Text.Json;
using Actors.Commands.CommandLine;
using Actors.Contracts.Text;
using Actors.Hocon;

namespace Actors.Commands;

/// <summary>
/// The keys of a block in the file of a command. A mistyped or misplaced key is an error, because its limit or restriction would be missing.
/// Any other unknown key is ignored with a warning.
/// </summary>
internal sealed record KnownKeys(params string[] Keys)
{
    /// <summary>Keys of Nomad that have no effect here.</summary>
    public string[] OfNomad { get; init; } = [];

    /// <summary>The keys of the blocks inside this one.</summary>
    public string[] Inner { get; init; } = [];

    /// <summary>The block has only limits or restrictions, so every unknown key is an error.</summary>
    public bool IsClosed { get; init; }

    /// <summary>Warns of keys that <see cref="FindIgnored(HoconObject?)"/> found.</summary>
    public static async Task WarnAsync(Invocation invocation, string file, IEnumerable<string> ignored)
    {
        foreach (var key in ignored)
            await invocation.Cli.Error.WriteLineAsync($"Warning: {key} in {file} has no effect").ConfigureAwait(false);
    }

    /// <exception cref="HoconException">A key is an error.</exception>
    public IReadOnlyList<string> FindIgnored(HoconObject? block)
    {
        var others = (block?.Members ?? []).Where(member => !Keys.Contains(member.Key)).ToList();
        foreach (var (key, member) in others)
        {
            if (FindProblem(key) is { } problem) throw new HoconException(member.KeyPlace, problem);
        }

        return [.. others.Select(member => member.Key)];
    }

    /// <summary>Ignores the case of names, as the API does, and members without a value, which Nomad's tools write for all that is unset.</summary>
    /// <exception cref="JsonException">A member is an error.</exception>
    public IReadOnlyList<string> FindIgnored(JsonElement? json)
    {
        if (json is not { ValueKind: JsonValueKind.Object } members) return [];
        List<string> others = [.. members.EnumerateObject()
            .Where(member => member.Value.ValueKind != JsonValueKind.Null && !Keys.Contains(member.Name, StringComparer.OrdinalIgnoreCase))
            .Select(member => member.Name)];
        return others.Select(FindProblem).OfType<string>().FirstOrDefault() is { } problem ? throw new JsonException(problem) : others;
    }

    private string? FindProblem(string key)
    {
        if (OfNomad.Contains(key, StringComparer.OrdinalIgnoreCase)) return null;
        if (Inner.Contains(key, StringComparer.OrdinalIgnoreCase)) return $"\"{key}\" belongs in an inner block; here there are {string.Join(", ", Keys)}";
        if (NearestName.Suggest(key, Keys) is { } suggestion) return $"unknown key \"{key}\"; {suggestion}";
        return IsClosed ? $"unknown key \"{key}\"; there are {string.Join(", ", Keys)}" : null;
    }
}
