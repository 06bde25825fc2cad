using System.Text.Json.Serialization;
using Actors.Contracts.Collections;

namespace Actors.Contracts.Access;

/// <summary>A named set of rules that tokens refer to.</summary>
public sealed record AccessPolicy
{
    /// <summary>The policy that applies to callers without a token.</summary>
    public const string Anonymous = "anonymous";

    /// <summary>Its unique name.</summary>
    public required string Name { get; init; }

    /// <summary>For people.</summary>
    public string Description { get; init; } = "";

    /// <summary>The text that it was written as: HCL or JSON.</summary>
    public string Text { get; init; } = "";

    /// <summary>What the text says.</summary>
    public AccessRules Rules { get; init => field = value ?? new AccessRules(); } = new();

    /// <summary>The workloads that it applies to without a token; null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PolicyWorkload? Workload { get; init; }

    /// <summary>The index that created it; set by applying.</summary>
    public ulong CreateIndex { get; init; }

    /// <summary>The index that last changed it; set by applying.</summary>
    public ulong ModifyIndex { get; init; }
}

/// <summary>The workloads that a policy applies to. An empty part matches all.</summary>
/// <param name="Namespace">The namespace of the job.</param>
/// <param name="JobId">The ID of the job.</param>
/// <param name="Group">The task group.</param>
/// <param name="Task">The task.</param>
public sealed record PolicyWorkload(string Namespace, string JobId, string Group, string Task);

/// <summary>A set of policies that tokens refer to by its ID.</summary>
public sealed record AccessRole
{
    /// <summary>Its UUID.</summary>
    public required string Id { get; init; }

    /// <summary>Its unique name.</summary>
    public required string Name { get; init; }

    /// <summary>For people.</summary>
    public string Description { get; init; } = "";

    /// <summary>The names of its policies.</summary>
    public EquatableList<string> Policies { get; init => field = value ?? []; } = [];

    /// <summary>The index that created it; set by applying.</summary>
    public ulong CreateIndex { get; init; }

    /// <summary>The index that last changed it; set by applying.</summary>
    public ulong ModifyIndex { get; init; }
}

/// <summary>A token. A region finds it by a hash of its secret.</summary>
public sealed record AccessToken
{
    /// <summary>The UUID by which it is managed.</summary>
    public required string AccessorId { get; init; }

    /// <summary>SHA-256 of the secret, in hexadecimal. Secrets are random UUIDs, so a fast hash is enough.</summary>
    public required string SecretHash { get; init; }

    /// <summary>The secret, encrypted with the region's master key; null: only its holder knows it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SealedSecret { get; init; }

    /// <summary>For people.</summary>
    public string Name { get; init; } = "";

    /// <summary>It may do everything.</summary>
    public bool IsManagement { get; init; }

    /// <summary>The names of its policies.</summary>
    public EquatableList<string> Policies { get; init => field = value ?? []; } = [];

    /// <summary>The IDs of its roles.</summary>
    public EquatableList<string> Roles { get; init => field = value ?? []; } = [];

    /// <summary>It is valid in all regions.</summary>
    public bool IsGlobal { get; init; }

    /// <summary>The time of its creation.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>It is invalid from this time on; null: never.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The index that created it; set by applying.</summary>
    public ulong CreateIndex { get; init; }

    /// <summary>The index that last changed it; set by applying.</summary>
    public ulong ModifyIndex { get; init; }
}

/// <summary>A secret that can be exchanged once for a token, for example to sign in a browser.</summary>
/// <param name="SecretHash">SHA-256 of the one-time secret, in hexadecimal.</param>
/// <param name="AccessorId">The token that it stands for.</param>
/// <param name="SealedSecret">The token's secret, encrypted with a key that only the one-time secret gives.</param>
/// <param name="ExpiresAt">It is invalid from this time on.</param>
public sealed record OneTimeToken(string SecretHash, string AccessorId, string SealedSecret, DateTimeOffset ExpiresAt);

/// <summary>An agent joined the region with a token.</summary>
/// <param name="Token">The ID of the join token.</param>
/// <param name="Agent">The hash of the agent's request, which the agent may repeat.</param>
/// <param name="ExpiresAt">When the token expires.</param>
public sealed record JoinTokenUse(string Token, string Agent, DateTimeOffset ExpiresAt);

/// <summary>The kinds of objects of the access control.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<AccessObjectKind>))]
public enum AccessObjectKind
{
    /// <summary>An <see cref="AccessPolicy"/>, by its name.</summary>
    Policy,

    /// <summary>An <see cref="AccessRole"/>, by its ID.</summary>
    Role,

    /// <summary>An <see cref="AccessToken"/>, by its accessor.</summary>
    Token,

    /// <summary>A <see cref="Access.OneTimeToken"/>, by the hash of its secret.</summary>
    OneTimeToken,

    /// <summary>An <see cref="Access.AuthMethod"/>, by its name.</summary>
    AuthMethod,

    /// <summary>A <see cref="Access.BindingRule"/>, by its ID.</summary>
    BindingRule,
}
