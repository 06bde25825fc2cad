using System.Text.Json.Serialization;

namespace Actors.Server.Variables;

/// <summary>Somebody has shown a copy of the master key that is outside the region.</summary>
public sealed record RecoveryKeyCopy(DateTimeOffset ConfirmedAt)
{
    public static RecordKey<RecoveryKeyCopy> Key { get; } = new("recovery-key-copy", RecoveryKeyJson.Default.RecoveryKeyCopy);
}

[JsonSerializable(typeof(RecoveryKeyCopy))]
internal sealed partial class RecoveryKeyJson : JsonSerializerContext;
