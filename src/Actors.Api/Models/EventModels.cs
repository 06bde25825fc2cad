using System.Text.Json.Serialization;

namespace Actors.Api.Models;

/// <summary>The events of one index: a line of the event stream.</summary>
internal sealed record EventsModel
{
    public required ulong Index { get; init; }

    public required IReadOnlyList<EventModel> Events { get; init; }
}

/// <summary>Something that happened.</summary>
internal sealed record EventModel
{
    public required string Topic { get; init; }

    public required string Type { get; init; }

    public required string Key { get; init; }

    public required string Namespace { get; init; }

    public required IReadOnlyList<string>? FilterKeys { get; init; }

    public required ulong Index { get; init; }

    public required EventPayloadModel Payload { get; init; }
}

/// <summary>What an event is about, as it is after the event: one of these.</summary>
internal sealed record EventPayloadModel
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobModel? Job { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public EvaluationModel? Evaluation { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AllocModel? Allocation { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DeploymentModel? Deployment { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NodeModel? Node { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NodePoolModel? NodePool { get; init; }

    /// <summary>A <see cref="VolumeModel"/> or a <see cref="Csi.CsiVolumeModel"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public object? Volume { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Csi.CsiPluginModel? Plugin { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ServiceRegistrationModel? Service { get; init; }

    /// <summary>Without its secret, which the region does not know.</summary>
    [JsonPropertyName("ACLToken"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AclTokenModel? AclToken { get; init; }

    [JsonPropertyName("ACLPolicy"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AclPolicyModel? AclPolicy { get; init; }

    [JsonPropertyName("ACLRole"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AclRoleModel? AclRole { get; init; }

    [JsonPropertyName("ACLAuthMethod"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AuthMethodModel? AclAuthMethod { get; init; }

    [JsonPropertyName("ACLBindingRule"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BindingRuleModel? AclBindingRule { get; init; }

    /// <summary>A variable without its items.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public VariableModel? Metadata { get; init; }

    /// <summary>The variable of <see cref="Metadata"/> was deleted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Deleted { get; init; }
}
