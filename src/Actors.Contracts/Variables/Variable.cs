using System.Text.Json.Serialization;

namespace Actors.Contracts.Variables;

/// <summary>A variable as the region stores it: its items are encrypted.</summary>
public sealed record StoredVariable
{
    /// <summary>The namespace.</summary>
    public required string Namespace { get; init; }

    /// <summary>The path, unique in the namespace.</summary>
    public required string Path { get; init; }

    /// <summary>The ID of the <see cref="EncryptionKey"/> that encrypted the items.</summary>
    public string KeyId { get; init; } = "";

    /// <summary>The encrypted items in Base64.</summary>
    public string Data { get; init; } = "";

    /// <summary>The lock on the variable; null: it is not locked.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public VariableLock? Lock { get; init; }

    /// <summary>The time of its creation.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>The time of its last change.</summary>
    public DateTimeOffset ModifiedAt { get; init; }

    /// <summary>The index that created it; set by applying.</summary>
    public ulong CreateIndex { get; init; }

    /// <summary>The index that last changed it; set by applying.</summary>
    public ulong ModifyIndex { get; init; }
}

/// <summary>A lock on a variable. Only its holder may change the variable.</summary>
/// <param name="Id">The secret of its holder.</param>
/// <param name="Ttl">How often it must be renewed.</param>
/// <param name="Delay">How long it stays after it was not renewed in time.</param>
/// <param name="RenewedAt">When it was last renewed.</param>
public sealed record VariableLock(string Id, TimeSpan Ttl, TimeSpan Delay, DateTimeOffset RenewedAt)
{
    /// <summary>It is free from this time on unless it is renewed. Nomad waits twice the TTL.</summary>
    [JsonIgnore]
    public DateTimeOffset FreeAt => RenewedAt + (2 * Ttl) + Delay;
}

/// <summary>A key that encrypts variables. It is itself encrypted with the master key, which only the servers have.</summary>
/// <param name="Id">Its UUID.</param>
/// <param name="Wrapped">The encrypted key in Base64.</param>
/// <param name="CreatedAt">The time of its creation.</param>
public sealed record EncryptionKey(string Id, string Wrapped, DateTimeOffset CreatedAt)
{
    /// <summary>New variables are encrypted with it.</summary>
    public bool IsActive { get; init; }

    /// <summary>The private key that signs the identities of tasks (RSA), encrypted like <see cref="Wrapped"/>; null for keys that earlier releases have stored.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? WrappedSigningKey { get; init; }

    /// <summary>The public part of the signing key (SubjectPublicKeyInfo) in Base64.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PublicKey { get; init; }

    /// <summary>The index that created it; set by applying.</summary>
    public ulong CreateIndex { get; init; }

    /// <summary>The index that last changed it; set by applying.</summary>
    public ulong ModifyIndex { get; init; }
}
