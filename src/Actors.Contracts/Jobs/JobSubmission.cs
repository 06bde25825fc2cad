using System.Text.Json.Serialization;
using Actors.Contracts.Collections;

namespace Actors.Contracts.Jobs;

/// <summary>The text that a version of a job was made from, with what its variables were.</summary>
public sealed record JobSubmission
{
    /// <summary>The most characters of <see cref="Source"/> that are kept: 1 MB, as Nomad.</summary>
    public const int MaxSource = 1_000_000;

    /// <summary>The text.</summary>
    public string Source { get; init; } = "";

    /// <summary>"hcl2", "json" or "hcl1".</summary>
    public string Format { get; init; } = "hcl2";

    /// <summary>Variables given as flags.</summary>
    public EquatableMap<string> VariableFlags { get; init; } = EquatableMap<string>.Empty;

    /// <summary>The texts of variable files.</summary>
    public string Variables { get; init; } = "";

    /// <summary>The commit of the source from which the job was built, and its subject; null when the caller did not say.</summary>
    public string? Commit { get; init; }

    /// <summary>The commits before <see cref="Commit"/> that gave the same job, the newest first; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public EquatableList<string>? EarlierCommits { get; init; }

    /// <summary>The person or CI system that submitted it, as the caller said; null when it did not. No proof: the job has the token's accessor.</summary>
    public string? SubmittedBy { get; init; }

    /// <summary>The environment whose release this version runs, or null if it was not promoted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? PromotedFrom { get; init; }
}
