using System.Text.Json;
using Actors.Templates;

namespace Actors.Client.Templates;

/// <summary>The template function <c>secret</c>, which reads from Vault with the task's token.</summary>
internal sealed class VaultFunctions(TemplateVariables variables)
{
    public bool IsUsed { get; private set; }

    /// <exception cref="MissingSecretException">The secret was not read yet.</exception>
    public object? Call(TemplateArguments given)
    {
        IsUsed = true;
        var secret = variables.FindSecret(given.Text(0).Trim('/'));
        return new Dictionary<string, object?>
        {
            ["Data"] = ToValue(secret.GetProperty("data")),
            ["LeaseID"] = secret.TryGetProperty("lease_id", out var lease) ? ToValue(lease) : "",
            ["LeaseDuration"] = secret.TryGetProperty("lease_duration", out var duration) ? ToValue(duration) : 0L,
            ["Renewable"] = secret.TryGetProperty("renewable", out var renewable) && renewable.GetBoolean(),
        };
    }

    private static object? ToValue(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => json.EnumerateObject().ToDictionary(member => member.Name, member => ToValue(member.Value)),
        JsonValueKind.Array => json.EnumerateArray().Select(ToValue).ToList(),
        JsonValueKind.String => json.GetString(),
        JsonValueKind.Number => json.TryGetInt64(out var whole) ? (object)whole : json.GetDouble(),
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        _ => null,
    };
}
