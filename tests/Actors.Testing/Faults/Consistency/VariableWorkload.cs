using System.Text.Json.Nodes;

namespace Actors.Testing.Faults.Consistency;

/// <param name="isSwitch">It has only two values, so that many writes seem to change nothing. Otherwise each value is new.</param>
internal sealed class VariableWorkload(Entrances entrances, string name, bool isSwitch) : RegisterWorkload(name)
{
    private string Path => $"/v1/var/{Name}";

    protected override TimeSpan Pause => isSwitch ? TimeSpan.FromMilliseconds(100) : base.Pause;

    protected override string NextValue() => isSwitch ? $"{Random.Shared.Next(2)}" : base.NextValue();

    protected override async Task<RegisterAccess> ReadAsync()
    {
        var (attempt, variable) = await entrances.GetAsync(Path);
        return new RegisterAccess(attempt, IsWrite: false, (string?)variable?["Items"]!["value"] ?? "", IndexOf(variable));
    }

    protected override async Task<RegisterAccess> WriteAsync(string value, ulong? expected)
    {
        var body = new JsonObject { ["Items"] = new JsonObject { ["value"] = value } };
        var (attempt, variable) = await entrances.PutAsync(expected is null ? Path : $"{Path}?cas={expected}", body);
        return new RegisterAccess(attempt, IsWrite: true, value, IndexOf(variable)) { Expected = expected };
    }

    private static ulong IndexOf(JsonNode? variable) => (ulong?)variable?["ModifyIndex"] ?? 0;
}
